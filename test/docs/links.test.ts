import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join, normalize } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from '@jest/globals'
import { linesOutsideCode, type Page, pages } from './pages.js'

const root = fileURLToPath(new URL('../..', import.meta.url))

/** The anchor that a page of Markdown gives a heading. */
const anchorOf = (heading: string): string =>
  heading
    .replaceAll(/[`*]/g, '')
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N} -]/gu, '')
    .replaceAll(' ', '-')

const anchorsIn = (path: string): ReadonlyArray<string> =>
  linesOutsideCode({ path, text: readFileSync(join(root, path), 'utf8') }).flatMap(({ line }) =>
    [...line.matchAll(/^#+ (.*)$/g)].map(([, heading = '']) => anchorOf(heading)),
  )

/** `path:line target` of each link to a file or heading that does not exist. */
const brokenLinks = (page: Page): ReadonlyArray<string> =>
  linesOutsideCode(page).flatMap(({ line, number }) =>
    [...line.matchAll(/\]\(([^)]+)\)/g)]
      .map(([, target = '']) => target)
      .filter((target) => !/^https?:/.test(target))
      .filter((target) => {
        const [file = '', anchor] = target.split('#')
        const path = file === '' ? page.path : normalize(join(dirname(page.path), file))
        return !existsSync(join(root, path)) || (anchor !== undefined && !anchorsIn(path).includes(anchor))
      })
      .map((target) => `${page.path}:${number} ${target}`),
  )

describe('links between pages', () => {
  it('lead to files and headings that exist', () => {
    expect(pages().flatMap(brokenLinks)).toEqual([])
  })

  it('a broken link is noticed', () => {
    const text = '[a](storage.md) [b](storage.md#the-directory) [c](none.md) [d](storage.md#none)\n\n[e](#none) [f](https://none.example)'
    expect(brokenLinks({ path: 'docs/a.md', text })).toEqual(['docs/a.md:1 none.md', 'docs/a.md:1 storage.md#none', 'docs/a.md:3 #none'])
  })

  it('reach every page from the table of contents', () => {
    const contents = pages().find(({ path }) => path === 'docs/README.md')!.text
    const pagesOfDocs = pages().flatMap(({ path }) => [...path.matchAll(/^docs\/([\w-]+\.md)$/g)].map(([, name]) => name!))
    expect(pagesOfDocs.filter((name) => name !== 'README.md' && !contents.includes(`(${name})`))).toEqual([])
  })

  it('reach every page about the inside from its own table', () => {
    const contents = pages().find(({ path }) => path === 'docs/inside/README.md')!.text
    const inside = readdirSync(join(root, 'docs/inside')).filter((name) => name.endsWith('.md') && name !== 'README.md')
    expect(inside.filter((name) => !contents.includes(`(${name})`))).toEqual([])
  })

  it('do not lead from the manual to the inside, which is not in the package', () => {
    const packed = pages().filter(({ path }) => /^(README|CHANGELOG|docs\/[\w-]+)\.md$/.test(path))
    expect(packed.filter(({ text }) => /\]\((docs\/)?inside\//.test(text)).map(({ path }) => path)).toEqual([])
  })

  it('every page that a comment or a message names exists', () => {
    const files = ['src', 'streams', 'cli', 'web', 'bench', 'tools', 'examples'].flatMap((folder) =>
      readdirSync(join(root, folder), { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile()),
    )
    const named = files.flatMap(({ parentPath, name }) =>
      [...readFileSync(join(parentPath, name), 'utf8').matchAll(/\bdocs\/(?:decisions|[\w/-]+\.md)/g)].map(([page]) => ({ name, page })),
    )
    expect(named.length).toBeGreaterThan(50)
    expect(named.filter(({ page }) => !existsSync(join(root, page)))).toEqual([])
  })

  it('every file that a page names exists', () => {
    const named = pages().flatMap(({ path, text }) =>
      [...text.matchAll(/`((?:src|streams|cli|test|marbles|bench|tools|examples)\/[\w./-]+\.(?:ts|js|txt))`/g)].map(([, file = '']) => ({
        path,
        file,
      })),
    )
    expect(named.length).toBeGreaterThan(50)
    expect(named.filter(({ file }) => !existsSync(join(root, file))).map(({ path, file }) => `${path} ${file}`)).toEqual([])
  })
})
