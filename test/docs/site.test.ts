import { afterAll, describe, expect, it } from '@jest/globals'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { manualPages } from './pages.js'

// The gate builds the whole site, and tries it in a browser. These are the parts that need no generator.
const root = fileURLToPath(new URL('../..', import.meta.url))
const scratch = mkdtempSync(join(tmpdir(), 'rxraft-site-'))
afterAll(() => rmSync(scratch, { recursive: true, force: true }))

const folderWith = (files: Readonly<Record<string, string>>): string => {
  const folder = mkdtempSync(join(scratch, 'files-'))
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), text)
  }
  return folder
}

interface Group {
  readonly text: string
  readonly items: ReadonlyArray<{ readonly text: string; readonly link: string }>
}

const { brokenLinks } = (await import(join(root, 'tools/site/links.js'))) as { brokenLinks: (folder: string) => string[] }
const { sidebarOf } = (await import(join(root, 'tools/site/sidebar.js'))) as { sidebarOf: (contents: string, folder: string) => Group[] }
const { copyPages } = (await import(join(root, 'tools/site/pages.js'))) as {
  copyPages: (from: string, first: string[], to: string) => void
}

describe('the site', () => {
  it('has a group in its sidebar for each heading with a table of pages', () => {
    const contents = '# Manual\n[x](x.md)\n## Start\n| page | contents |\n|---|---|\n| [`a`](a.md), [B](../b.md) | also [c](c.md) |'
    const items = [
      { text: 'a', link: '/docs/a.md' },
      { text: 'B', link: '/b.md' },
    ]
    expect(sidebarOf(contents, 'docs')).toEqual([{ text: 'Start', items }])
  })

  it('has every page of the manual in its sidebar', () => {
    const groups = ['docs', 'docs/kv'].flatMap((folder) => sidebarOf(readFileSync(join(root, folder, 'README.md'), 'utf8'), folder))
    const links = groups.flatMap(({ items }) => items.map(({ link }) => link))
    const pages = manualPages().map(({ path }) => `/${path}`)
    expect(pages.filter((page) => !links.includes(page))).toEqual(['/docs/README.md'])
  })

  it('has what links reach, and a README as the index of its folder', () => {
    const from = folderWith({
      'README.md': '[a](docs/README.md#a) `[code](README.md)` [away](https://none.example/README.md)',
      'docs/README.md': '![picture](a.svg) [back](../README.md)',
      'docs/a.svg': '<svg/>',
      'docs/unlinked.md': '',
    })
    const to = folderWith({})
    copyPages(from, ['README.md'], to)
    const files = readdirSync(to, { recursive: true, encoding: 'utf8' }).filter((name) => name.includes('.'))
    expect(files.sort()).toEqual(['docs/index.md', 'index.md', 'public/docs/a.svg'])
    expect(readFileSync(join(to, 'index.md'), 'utf8')).toBe(
      '[a](docs/index.md#a) `[code](README.md)` [away](https://none.example/README.md)',
    )
  })

  it('notices a link to a missing page, and one to a missing heading', () => {
    const targets = ['index.html#first', 'index.html#none', 'none.html', 'https://none.example']
    const folder = folderWith({ 'index.html': ['<h1 id="first">', ...targets.map((target) => `<a href="${target}">`)].join('\n') })
    expect(brokenLinks(folder)).toEqual(['index.html → index.html#none', 'index.html → none.html'])
  })
})
