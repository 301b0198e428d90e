import { describe, expect, it } from '@jest/globals'
import { parser } from 'typescript-eslint'
import { Linter } from 'eslint'
import { execFile, execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { type Mutation, mutationsIn, patched } from './mutation.js'
import { putBack } from './putBack.js'
import { isGood, type Report, runAll, shortfall } from './runAll.js'
import { scenarios } from './scenarios/index.js'

const root = fileURLToPath(new URL('../..', import.meta.url))
const mutations = mutationsIn(join(root, 'test/mutations'))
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
    const listed = execFileSync(process.execPath, ['tools/unbuilt.js', 'test/mutations/main.ts', '--list'], { cwd: root, encoding: 'utf8' })
    const lines = listed.trimEnd().split('\n')
    expect(lines.map((line) => line.split(':')[0])).toEqual([...mutations.keys()])
    expect(lines).toContainEqual(expect.stringMatching(/^07-double-vote: a second vote in one term \(camunda#1068\)/))
  })
})

describe('without a mistake', () => {
  /** Their histories are long, and other tests run them too. */
  const fewerSeeds: Readonly<Record<string, number>> = {
    shardRouter: 1,
    dividing: 1,
    dueRows: 4,
    activation: 4,
    application: 2,
    'application with two versions': 1,
    'application with pages': 1,
    'application with clocks': 1,
    'application with an operator': 1,
    shardMoves: 2,
    service: 4,
    'replicated store': 4,
    simulator: 4,
  }

  it.each(scenarios.map((scenario) => ({ name: scenario.name, scenario })))('$name: no check finds anything', async ({ scenario }) => {
    for (let seed = 0; seed < (fewerSeeds[scenario.name] ?? 12); seed++)
      expect({ seed, found: await scenario.run(seed) }).toEqual({ seed, found: [] })
  })

  it.each(scenarios.map((scenario) => ({ name: scenario.name, scenario })))(
    '$name: the same seed gives the same history',
    async ({ scenario }) => {
      expect(await scenario.run(5)).toEqual(await scenario.run(5))
    },
  )
})

describe('a few mistakes that are seen at once (all of them: npm run mutations)', () => {
  const slice: Readonly<Record<string, string>> = {
    '01-figure-8': 'invariants',
    '07-vote-before-the-disk': 'trace',
    '08-acknowledged-before-fsync': 'properties',
    '08-released-before-fsync': 'trace of streams',
    '19-segments-before-the-pointer': 'reopened',
    '21-retry-applied-twice': 'store',
    '22-empty-disk-counted': 'counted',
    'applied-before-durable': 'stopped',
    'checksum-not-checked': 'decay',
  }
  it.each(Object.entries(slice).map(([name, check]) => ({ name, check })))(
    '$name is seen by $check',
    async ({ name, check }) => {
      const { patch } = mutations.get(name) as Mutation
      const seeing = scenarios.filter(({ checks }) => checks.includes(check)).map((scenario) => scenario.name)
      const { caught } = await putBack({ patch, scenarios: seeing }, { root, seconds: 5, seeds: 60, timeoutMs: 50_000 })
      expect(caught.map((it) => it.check)).toContain(check)
    },
    60_000,
  )
})

describe('the report of a run', () => {
  /** The control runs their scenarios, on a machine that may be busy. */
  const aControl = 120_000
  const quick = { root, seconds: 1, seeds: 2, timeoutMs: 30_000 }
  const seen = mutations.get('checksum-not-checked') as Mutation
  const nothing = { ...seen, patch: [], scenarios: ['store'] }

  it(
    'names mutations that no check saw or that do not fit; neither is good',
    async () => {
      const misfit = { ...seen, patch: [{ file: 'src/raft/step.ts', find: 'no such text', replace: '' }] }
      const lines: string[] = []
      const report = await runAll(new Map(Object.entries({ misfit, nothing })), quick, (line) => lines.push(line))
      expect(report).toMatchObject({ total: 2, caught: 0, falseAlarms: 0, error: null })
      expect(report.mutations).toEqual([
        { name: 'misfit', number: null, caught: [], error: 'src/raft/step.ts holds 0 times what the patch wants to replace: no such text' },
        { name: 'nothing', number: null, caught: [], error: null },
      ])
      expect(isGood(report)).toBe(false)
      expect(lines[3]).toMatch(/^0 of 2 caught; by check: {/)
    },
    aControl,
  )

  it(
    'has an error if no mutation was chosen',
    async () => {
      const report = await runAll(new Map(), quick, () => undefined)
      expect(report).toMatchObject({ total: 0, caught: 0, error: 'no mutation has such a name' })
      expect(isGood(report)).toBe(false)
    },
    aControl,
  )

  it('has an error if fewer histories ran without a mistake than with one', () => {
    expect(shortfall({ store: 7, disk: 3 }, { store: 7, disk: 3 })).toBeNull()
    expect(shortfall({ store: 6 }, { store: 7, disk: 3 })).toBe(
      'with nothing put back, only 6 of 7 histories of store, 0 of 3 histories of disk ran: give them more with --seconds',
    )
  })

  it(
    'is the last line of stdout, one object',
    async () => {
      const arguments_ = [
        'tools/unbuilt.js',
        'test/mutations/main.ts',
        'checksum-not-checked',
        'older-slot',
        '--seeds',
        '2',
        '--seconds',
        '1',
        '--json',
      ]
      const stdout = await new Promise<string>((resolve) => execFile(process.execPath, arguments_, { cwd: root }, (_, out) => resolve(out)))
      const lines = stdout.trimEnd().split('\n')
      const report = JSON.parse(lines[lines.length - 1]!) as Report
      expect(Object.keys(report)).toEqual(['total', 'caught', 'control', 'falseAlarms', 'by', 'mutations', 'error'])
      expect(report).toMatchObject({ total: 2, falseAlarms: 0, error: null })
      expect(report.mutations.map(({ name }) => name)).toEqual(['checksum-not-checked', 'older-slot'])
    },
    aControl,
  )
})
