import { describe, expect, it } from '@jest/globals'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const root = fileURLToPath(new URL('../..', import.meta.url))
const page = readFileSync(join(root, 'docs/inside/figure-2.md'), 'utf8')
const rows = page.split('\n').filter((line) => line.startsWith('| '))

/** The page shortens the names of rules and of their tests. */
const pathOf = (name: string): string =>
  name.startsWith('rules/') ? `src/raft/${name}` : /^(section|thesis)-/.test(name) ? `test/raft/rules/${name}.test.ts` : name

const named = rows.flatMap((row) =>
  [...row.matchAll(/`((?:[\w.-]+\/[\w./-]*)|(?:(?:section|thesis)-[\w.-]+))`/g)].map(([, name = '']) => pathOf(name)),
)

describe('docs/inside/figure-2.md', () => {
  it('names files and folders that exist', () => {
    expect(named.length).toBeGreaterThan(90)
    expect(named.filter((path) => !/^rxraft\//.test(path) && !existsSync(join(root, path)))).toEqual([])
  })

  it('names functions that are in their files', () => {
    const functions = rows.flatMap((row) => [...row.matchAll(/`(\w+)` in `([^`]+)`/g)])
    expect(functions.length).toBeGreaterThan(15)
    expect(
      functions.filter(([, name = '', file = '']) => !readFileSync(join(root, pathOf(file)), 'utf8').includes(`const ${name}`)),
    ).toEqual([])
  })

  it('names every rule', () => {
    const rules = readdirSync(join(root, 'src/raft/rules')).map((file) => `src/raft/rules/${file}`)
    expect(rules.filter((rule) => !named.includes(rule))).toEqual([])
  })
})
