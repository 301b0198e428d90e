import { describe, expect, it } from '@jest/globals'
import type { Verdict } from '../../../src/scan/annotation.js'
import { admit, defaultKeyLimits } from '../../../src/scan/keys/admit.js'
import { fingerprintOf, isSameCommand } from '../../../src/scan/keys/fingerprint.js'
import { firstTry, type Retry, type Setback, stepRetry } from '../../../src/scan/keys/retry.js'
import { outlineOf, readTable, writeLines } from '../../../src/scan/keys/stored.js'
import { bytesOf, countOf, type KeyTable, noKeys, recall, tableAfter } from '../../../src/scan/keys/table.js'
import { atOnce } from '../../../src/service/timeSlices.js'
import { seededRandom } from '../../virtualTime.js'

const throughSnapshot = (table: KeyTable) => {
  const stored = new Uint8Array(bytesOf(table))
  atOnce(writeLines(table, stored))
  return readTable(outlineOf(table), stored)
}

describe('the table of idempotency keys', () => {
  it.each([1, 2, 3])('agrees with a Map, also through snapshots: seed %d', (seed) => {
    const random = seededRandom(seed)
    const limits = { keepMs: 1_000, maxBytes: Infinity }
    const model = new Map<string, { at: number; verdict: Verdict }>()
    let table = noKeys
    for (let at = 0; at < 6_000; at += Math.floor(2 * random())) {
      const key = `${['', '"\t\n', 'ü🗝', '\ud800'][Math.floor(4 * random())]}${Math.floor(1_000 * random())}`
      const admission = admit(table, { key, fingerprint: 'f', since: table.at }, at, limits)
      const known = model.get(key)
      const ageMs = at - (known?.at ?? -Infinity)
      const isRepeat = admission._tag === 'Answered'
      const fresh = random() < 0.5 ? { answer: { value: `${key}\t${at}` } } : { declined: { reason: { $bytes: at } } }
      const verdict = isRepeat ? admission.verdict : { ...fresh, keys: admission.keys }
      expect(isRepeat ? ageMs < 1_102 : ageMs >= 1_000).toBe(true)
      expect(verdict).toMatchObject(isRepeat ? { ...known!.verdict, isRepeat, keys: { at } } : { keys: { at } })
      if (!isRepeat) model.set(key, { at, verdict: fresh })
      table = tableAfter(table, verdict)
      if (random() < 0.005) table = throughSnapshot(table)
      expect(table.generations.length).toBeLessThanOrEqual(11)
    }
  })

  it('has room for 300,000 UUIDs with answers of 100 bytes', () => {
    const key = '123e4567-e89b-12d3-a456-426614174000'
    const table = tableAfter(noKeys, { answer: { value: 'x'.repeat(100) }, keys: { at: 0, add: [key, '1z141z3.1z141z3', 1] } })
    expect([countOf(table), recall(table, key)?.fingerprint]).toEqual([1, '1z141z3.1z141z3'])
    expect(300_000 * bytesOf(table)).toBeLessThan(defaultKeyLimits.maxBytes)
  })
})

describe('the fingerprints of two commands with different bytes', () => {
  class Deposit {
    constructor(readonly cents: number) {}
  }
  class Withdrawal extends Deposit {}
  const cycle: Record<string, unknown> = {}
  cycle['self'] = cycle

  it.each<[string, unknown, unknown, boolean]>([
    ['the order of fields', { a: 1, b: [{ c: 2, d: 3 }] }, { b: [{ d: 3, c: 2 }], a: 1, e: undefined }, true],
    ['an object without a prototype', Object.assign(Object.create(null), { cents: 5 }), { cents: 5 }, true],
    ['equal dates, maps and bytes', [new Date(1), new Map([[1n, Uint8Array.of(1)]])], [new Date(1), new Map([[1n, Buffer.of(1)]])], true],
    ['a number and its text', 1, '1', false],
    ['the order of items', [1, 2], [2, 1], false],
    ['other dates', new Date(1), new Date(2), false],
    ['other sets', new Set([1]), new Set([2]), false],
    ['other bytes', Uint8Array.of(1), Uint8Array.of(2), false],
    ['instances of two classes', { a: new Deposit(5) }, { a: new Withdrawal(5) }, false],
    ['cycles', cycle, cycle, false],
  ])('%s', (_, a, b, isSame) => {
    expect(isSameCommand(fingerprintOf(a, Uint8Array.of(1)), fingerprintOf(b, Uint8Array.of(2)))).toBe(isSame)
  })
})

describe('the retries of a call', () => {
  const inDoubt: Retry = { _tag: 'InDoubt', since: 5 }
  const suspect: Retry = { _tag: 'Suspect', since: 5, term: 2 }

  it.each<[Retry, Setback, number, Retry, boolean]>([
    [firstTry, 'Deferred', 3, firstTry, true],
    [firstTry, 'Refused', 2, firstTry, false],
    [firstTry, 'Late', 2, firstTry, true],
    [firstTry, 'Appended', 3, inDoubt, true],
    [firstTry, 'Unanswered', 3, suspect, true],
    [inDoubt, 'Unanswered', 3, suspect, true],
    [inDoubt, 'Late', 2, inDoubt, false],
    [suspect, 'Appended', 3, suspect, true],
    [{ ...suspect, term: 1 }, 'Unanswered', 2, { ...suspect, term: 1 }, true],
    [suspect, 'UnknownKey', 2, inDoubt, true],
    [suspect, 'UnknownKey', 3, suspect, false],
  ])('%j, then %s in term %d', (retry, setback, term, next, goesOn) => {
    expect(stepRetry(retry, { since: 5, term: 2 }, setback, term)).toEqual([next, goesOn])
  })
})
