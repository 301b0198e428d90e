import { afterAll, describe, expect, it } from '@jest/globals'
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const root = fileURLToPath(new URL('../..', import.meta.url))
const folder = mkdtempSync(join(tmpdir(), 'rxraft-site-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

describe('npm run harness -- site', () => {
  it('makes pages whose links lead somewhere', () => {
    const told = execFileSync(process.execPath, ['tools/site.js', '--pages', folder], { cwd: root, encoding: 'utf8' })
    expect(told).toMatch(/^\d+ pages in .*, 0 broken links\n$/)
    const page = readFileSync(join(folder, 'docs/cli.html'), 'utf8')
    expect(page).toContain('<title>The command line · rxraft</title>')
    expect(page).toContain('<a href="simulation.html#on-the-command-line">')
  })

  it('has a search that finds the section with the answer', async () => {
    interface Section {
      readonly to: string
    }
    const { find } = (await import(join(root, 'tools/site/search.js'))) as {
      find: (sections: ReadonlyArray<Section>, query: string) => Section[]
    }
    const sections = JSON.parse(readFileSync(join(folder, 'search.json'), 'utf8')) as ReadonlyArray<Section>
    const first = (query: string): string | undefined => find(sections, query)[0]?.to
    expect(first('lost major')).toBe('docs/operations.html#a-majority-is-lost')
    expect(first('practise restore')).toBe('docs/operations.html#practise-a-restore')
    expect(first('Kubernetes')).toBe('docs/service.html#kubernetes')
    expect(find(sections, 'xylophone')).toEqual([])
  })

  it('notices a link to a missing page, and one to a missing heading', async () => {
    const { brokenLinks } = (await import(join(root, 'tools/site/links.js'))) as { brokenLinks: (folder: string) => ReadonlyArray<string> }
    const targets = ['index.html#first', 'index.html#none', 'none.html', 'https://none.example']
    writeFileSync(join(folder, 'index.html'), ['<h1 id="first">', ...targets.map((target) => `<a href="${target}">`)].join('\n'))
    expect(brokenLinks(folder).filter((link) => link.startsWith('index.html'))).toEqual([
      'index.html → index.html#none',
      'index.html → none.html',
    ])
  })
})
