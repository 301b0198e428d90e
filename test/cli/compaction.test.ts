import { describe, expect, it } from '@jest/globals'
import { either } from 'fp-ts'
import { configOf } from '../../cli/config/config.js'
import { compactionOf } from '../../cli/server/compaction.js'
import { right } from '../products/kv/right.js'

const policyOf = (...flags: ReadonlyArray<readonly [string, string]>) =>
  compactionOf(right(configOf({ file: null, env: {}, flags: Object.fromEntries(flags) })))
const mode = (text: string) => ['autoCompactionMode', text] as const
const retention = (text: string) => ['autoCompactionRetention', text] as const

describe('how much history a server keeps', () => {
  it.each([
    { flags: [], policy: null },
    { flags: [retention('0')], policy: null },
    ...['0s', '0h', '0ms', '0h0m', '0.0s', '00'].map((zero) => ({ flags: [retention(zero)], policy: null })),
    { flags: [mode('revision'), retention('0')], policy: null },
    { flags: [mode('revision'), retention('0s')], policy: null },
    { flags: [retention('0.5ms')], policy: { keepRevisions: 0, keepMs: 1, everyMs: 1 } },
    { flags: [retention('999999999999')], policy: { keepRevisions: 0, keepMs: 1e13, everyMs: 1e9 } },
    { flags: [retention('1')], policy: { keepRevisions: 0, keepMs: 3_600_000, everyMs: 60_000 } },
    { flags: [retention('1h30m')], policy: { keepRevisions: 0, keepMs: 5_400_000, everyMs: 60_000 } },
    { flags: [retention('5m')], policy: { keepRevisions: 0, keepMs: 300_000, everyMs: 30_000 } },
    { flags: [retention('720h')], policy: { keepRevisions: 0, keepMs: 2_592_000_000, everyMs: 259_200 } },
    { flags: [mode('revision'), retention('1000')], policy: { keepRevisions: 1_000, keepMs: 0, everyMs: 60_000 } },
    { flags: [['historyMs', '60000'] as const, retention('10m')], policy: { keepRevisions: 0, keepMs: 600_000, everyMs: 60_000 } },
  ])('$flags', ({ flags, policy }) => {
    expect(right(policyOf(...flags))).toEqual(policy)
  })

  it('is a number where revisions are counted', () => {
    expect(either.isLeft(policyOf(mode('revision'), retention('10h')))).toBe(true)
  })
})
