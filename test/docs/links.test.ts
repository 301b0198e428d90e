import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { basename, dirname, join, normalize, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from '@jest/globals'
import { linesOutsideCode, manualPages, type Page, pages } from './pages.js'

const root = fileURLToPath(new URL('../..', import.meta.url))

/** The anchor that a page of Markdown gives a heading. */
const anchorOf = (heading: string): string =>
  heading
    .replaceAll(/[`*]/g, '')
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}_ -]/gu, '')
    .replaceAll(' ', '-')

const anchorsIn = (page: Page): ReadonlySet<string> =>
  new Set(linesOutsideCode(page).flatMap(({ line }) => [...line.matchAll(/^#+ (.*)$/g)].map(([, heading = '']) => anchorOf(heading))))

const anchors = new Map(pages().map((page) => [page.path, anchorsIn(page)]))

/** A page, or a section of it. */
interface Place {
  readonly path: string
  readonly anchor: string | undefined
}

const exists = ({ path, anchor }: Place): boolean =>
  existsSync(join(root, path)) &&
  (anchor === undefined || (anchors.get(path) ?? anchorsIn({ path, text: readFileSync(join(root, path), 'utf8') })).has(anchor))

/**
 * The places that code names: `docs/a.md`, `docs/a.md#b`, `docs/a.md, "B"`, `"B" in docs/a.md`, and the links of the
 * playground.
 */
const placesIn = (code: string): ReadonlyArray<Place> => [
  ...[...code.matchAll(/(?:"([^"\n]+)" in )?\b(docs\/(?:decisions|[\w/-]+\.md))(?:#([\w-]+)|, "([^"\n]+)")?/g)].map(
    ([, before, path = '', anchor, heading = before]) => ({ path, anchor: heading === undefined ? anchor : anchorOf(heading) }),
  ),
  ...[...code.matchAll(/<Page\s+name="([^"]+)"(?:\s+anchor="([^"]+)")?/g)].map(([, name = '', anchor]) => ({
    path: `docs/${name}.md`,
    anchor,
  })),
]

/** `path:line target` of each link to a file or heading that does not exist. */
const brokenLinks = (page: Page): ReadonlyArray<string> =>
  linesOutsideCode(page).flatMap(({ line, number }) =>
    [...line.matchAll(/\]\(([^)]+)\)/g)]
      .map(([, target = '']) => target)
      .filter((target) => !/^https?:/.test(target))
      .filter((target) => {
        const [file = '', anchor] = target.split('#')
        const path = file === '' ? page.path : normalize(join(dirname(page.path), file))
        return !exists({ path, anchor })
      })
      .map((target) => `${page.path}:${number} ${target}`),
  )

describe('links between pages', () => {
  it('lead to files and headings that exist', () => {
    expect(pages().flatMap(brokenLinks)).toEqual([])
  })

  it('a broken link is noticed', () => {
    const text = '[a](sinks.md) [b](sinks.md#the-lock) [c](none.md) [d](sinks.md#none)\n\n[e](#none) [f](https://none.example)'
    expect(brokenLinks({ path: 'docs/a.md', text })).toEqual(['docs/a.md:1 none.md', 'docs/a.md:1 sinks.md#none', 'docs/a.md:3 #none'])
  })

  it('reach every page from the table of contents of its folder, and that table from the one above', () => {
    const isListed = (path: string): boolean => {
      const folder = basename(path) === 'README.md' ? dirname(dirname(path)) : dirname(path)
      return readFileSync(join(root, folder, 'README.md'), 'utf8').includes(`(${relative(folder, path)})`)
    }
    expect(
      manualPages()
        .map(({ path }) => path)
        .filter((path) => !isListed(path)),
    ).toEqual([])
  })

  it('reach every page about the inside from its own table', () => {
    const contents = pages().find(({ path }) => path === 'docs/inside/README.md')!.text
    const inside = readdirSync(join(root, 'docs/inside')).filter((name) => name.endsWith('.md') && name !== 'README.md')
    expect(inside.filter((name) => !contents.includes(`(${name})`))).toEqual([])
  })

  it('do not lead from the manual to the inside, which is not in the package', () => {
    const packed = [...pages().filter(({ path }) => /^(README|CHANGELOG)\.md$/.test(path)), ...manualPages()]
    expect(packed.filter(({ text }) => /\]\((docs\/|\.\.\/)?inside\//.test(text)).map(({ path }) => path)).toEqual([])
  })

  it('every page and section that a comment, a message or an alert names exists', () => {
    const files = ['src', 'streams', 'cli', 'web', 'bench', 'tools', 'examples']
      .flatMap((folder) => readdirSync(join(root, folder), { recursive: true, withFileTypes: true }))
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => join(parentPath, name))
    const named = [...files, join(root, 'docs/openapi.json')].flatMap((file) =>
      placesIn(readFileSync(file, 'utf8')).map((place) => ({ file: relative(root, file), ...place })),
    )
    expect(named.length).toBeGreaterThan(50)
    expect(named.filter((place) => !exists(place))).toEqual([])
  })

  it('a wrong name of a page or a section is noticed', () => {
    const textWith = (page: string, anchor: string, heading: string): string =>
      `(docs/${page}.md), docs/sinks.md#${anchor}. See docs/sinks.md, "${heading}", or "${heading}" in docs/sinks.md.
      <Page name="${page}"> <Page name="sinks" anchor="${anchor}">`
    expect(placesIn(textWith('kv/cli', 'the-lock', 'The lock')).filter(exists)).toHaveLength(6)
    expect(placesIn(textWith('cli', 'the-key', 'The key')).filter((place) => !exists(place))).toHaveLength(6)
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
