import { describe, expect, it } from '@jest/globals'
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { type Mutation, mutationsIn } from './mutation.js'
import { putBack } from './putBack.js'
import { isGood, type Report, runAll, shortfall } from './runAll.js'

const root = fileURLToPath(new URL('../../..', import.meta.url))
const mutations = mutationsIn(join(root, 'test/harnesses/mutations'))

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
      const { caught } = await putBack(mutations.get(name) as Mutation, { root, seconds: Infinity, seeds: 60, check, timeoutMs: 110_000 })
      expect(caught.map((it) => it.check)).toContain(check)
    },
    120_000,
  )
})

describe('the report of a run', () => {
  /** The control runs their scenarios, on a machine that may be busy. */
  const aControl = 120_000
  const quick = { root, seconds: Infinity, seeds: 2, timeoutMs: 60_000 }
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

  it(
    'has the histories without a mistake, also if their time limit is longer than a timer can wait',
    async () => {
      const report = await runAll(new Map([['nothing', nothing]]), { ...quick, timeoutMs: 2 ** 30 }, () => undefined)
      expect(report.control).toEqual({ store: 2 })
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
        'test/harnesses/mutations/main.ts',
        'checksum-not-checked',
        'older-slot',
        '--seeds',
        '2',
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
