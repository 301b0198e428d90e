import { describe, expect, it } from '@jest/globals'
import { parser } from 'typescript-eslint'
import { Linter } from 'eslint'
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { mutationsIn, patched } from './mutation.js'
import { scenarios } from './scenarios/index.js'

const root = fileURLToPath(new URL('../../..', import.meta.url))
const mutations = mutationsIn(join(root, 'test/harnesses/mutations'))
const table = [...mutations].map(([name, mutation]) => ({ name, mutation }))
const read = (file: string): string => readFileSync(join(root, file), 'utf8')

const linter = new Linter()
/** What the linter says of names that nothing in a text declares. Those of the platform are among them. */
const undeclared = (text: string): ReadonlyArray<string> => {
  const config = [{ files: ['**/*.ts'], languageOptions: { parser }, rules: { 'no-undef': 'error' } } as Linter.Config]
  return linter.verify(text, config, 'a.ts').map(({ message }) => message)
}

const known = new Map<string, ReadonlyArray<string>>()
const undeclaredIn = (file: string): ReadonlyArray<string> => {
  if (!known.has(file)) known.set(file, undeclared(read(file)))
  return known.get(file)!
}

describe('a patch', () => {
  const change = { file: 'a.ts', find: 'a < b', replace: 'a <= b' }

  it('is applied if it fits', () => {
    expect(patched('if (a < b) return', change)).toBe('if (a <= b) return')
    expect(patched('x', { file: 'a.ts', find: 'x', replace: '$& $1' })).toBe('$& $1')
  })

  it.each([
    { text: 'if (b > a) return', times: 0 },
    { text: 'a < b || a < b', times: 2 },
  ])('must fit exactly once, not $times times', ({ text, times }) => {
    expect(() => patched(text, change)).toThrow(`a.ts holds ${times} times what the patch wants to replace: a < b`)
  })

  it.each(table)('fits into the present source: $name', ({ mutation }) => {
    const texts = new Map<string, string>()
    for (const it of mutation.patch) {
      const before = texts.get(it.file) ?? read(it.file)
      const after = patched(before, it)
      expect(after).not.toBe(before)
      texts.set(it.file, after)
    }
    expect(texts.size).toBeGreaterThan(0)
    for (const [file, text] of texts) for (const name of undeclared(text)) expect(undeclaredIn(file)).toContain(name)
  })

  it.each(table)('names its origin: $name', ({ name, mutation }) => {
    const number = /^(\d\d)-/.exec(name)?.[1]
    expect(mutation.number).toBe(number === undefined ? null : Number(number))
    expect(scenarios.map((scenario) => scenario.name)).toEqual(expect.arrayContaining([...mutation.scenarios]))
  })
})

describe('npm run mutations -- --list', () => {
  it('has a line for each of them, with its origin', () => {
    const listed = execFileSync(process.execPath, ['tools/unbuilt.js', 'test/harnesses/mutations/main.ts', '--list'], {
      cwd: root,
      encoding: 'utf8',
    })
    const lines = listed.trimEnd().split('\n')
    expect(lines.map((line) => line.split(':')[0])).toEqual([...mutations.keys()])
    expect(lines).toContainEqual(expect.stringMatching(/^07-double-vote: a second vote in one term \(camunda#1068\)/))
  })
})
