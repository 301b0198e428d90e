import { describe, expect, it } from '@jest/globals'
import type { Verdict } from '../../../src/scan/annotation.js'
import { admit, defaultKeyLimits } from '../../../src/scan/keys/admit.js'
import { fingerprintOf, isSameCommand } from '../../../src/scan/keys/fingerprint.js'
import { refusalWithKey } from '../../../src/scan/keys/refusal.js'
import { outlineOf, readTable, writeLines } from '../../../src/scan/keys/stored.js'
import { sizeOf, countOf, type KeyTable, noKeys, recall, tableAfter } from '../../../src/scan/keys/table.js'
import { atOnce } from '../../../src/service/timeSlices.js'
import { seededRandom } from '../../virtualTime.js'

const throughSnapshot = (table: KeyTable) => {
  const stored = new Uint8Array(sizeOf(table))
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
    expect(300_000 * sizeOf(table)).toBeLessThan(defaultKeyLimits.maxBytes)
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

describe('a long refusal', () => {
  const keys = { at: 0, add: ['a', 'f', 1] } as const
  const long = '\x01ä'.repeat(30_000)
  const refusals = [{ declined: { reason: { long } } }, { threw: { text: long, place: long, words: { name: 'Error', message: long } } }]

  it.each(refusals)('takes little room, and stays a refusal: %#', (refusal) => {
    const table = tableAfter(noKeys, refusalWithKey(refusal, keys))
    expect(sizeOf(table)).toBeLessThan(4_096)
    expect(Object.keys(recall(table, 'a')!.verdict)).toEqual(Object.keys(refusal))
  })

  it('is remembered whole if a leader of 0.8.0 has logged it', () => {
    expect(recall(tableAfter(noKeys, { ...refusals[0], keys }), 'a')?.verdict).toEqual(refusals[0])
  })
})

it('a key that another command has taken is `Late` for an attempt whose own key may have expired', () => {
  const table = tableAfter(noKeys, { answer: { value: 'secret' }, keys: { at: 1_000, add: ['a', 'f', 2_000] } })
  const verdictAt = (since: number) => admit(table, { key: 'a', fingerprint: 'g', since }, 1_000, { keepMs: 1_000, maxBytes: Infinity })
  expect([0, 1].map(verdictAt)).toEqual(
    ['Late', 'DifferentCommand'].map((refused) => ({ _tag: 'Answered', verdict: { refused, keys: { at: 1_000 } } })),
  )
})
