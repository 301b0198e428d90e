import { describe, expect, it } from '@jest/globals'
import type { CommandVerdict } from '../../src/scan/annotation.js'
import { admit } from '../../src/idempotency/admit.js'
import { defaultKeyLimits, type KeyLimits, keyLimitsOf } from '../../src/idempotency/limits.js'
import { fingerprintOf, isSameCommand } from '../../src/idempotency/fingerprint.js'
import { outcomeWithKey } from '../../src/idempotency/refusal.js'
import { readTable, writeLines } from '../../src/scan/keys/stored.js'
import { sizeOf, countOf, expire, type KeyTable, noKeys, outlineOf, recall, tableAfter } from '../../src/idempotency/table.js'
import { atOnce } from '../../src/timeSlices.js'
import { seededRandom } from '../virtualTime.js'

const exact = keyLimitsOf({ keepMs: 1_000 }, defaultKeyLimits)

const throughSnapshot = (table: KeyTable) => {
  const stored = new Uint8Array(sizeOf(table))
  atOnce(writeLines(table, stored))
  return readTable(outlineOf(table), stored)
}

describe('the table of idempotency keys', () => {
  it.each([1, 2, 3])('agrees with a Map, also through snapshots: seed %d', (seed) => {
    const random = seededRandom(seed)
    const limits = exact
    const model = new Map<string, { at: number; verdict: CommandVerdict }>()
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

describe('by default a key stays for a day', () => {
  const [minute, hour, day] = [60_000, 3_600_000, 86_400_000]
  /** About 1,000 keys fit. */
  const small = keyLimitsOf({ maxBytes: 16_000 }, defaultKeyLimits)
  const tableWith = (limits: KeyLimits, table = noKeys) => {
    const addedAt = new Map<string, number>()
    const offer = (at: number) => {
      const key = String(100_000 + addedAt.size)
      const admission = admit(table, { key, fingerprint: 'ffff', since: at }, at, limits)
      if (admission._tag === 'Answered') return false
      table = tableAfter(table, { keys: admission.keys })
      addedAt.set(key, at)
      return true
    }
    /** Returns the number of refused keys. */
    const spread = (count: number, from: number, forMs: number) =>
      Array.from({ length: count }, (_, i) => offer(from + Math.floor((i * forMs) / count))).filter((isTaken) => !isTaken).length
    /** The age of the youngest key that has gone. */
    const shortest = () => table.at - Math.max(...[...addedAt].flatMap(([key, at]) => (recall(table, key) ? [] : [at])))
    return { spread, shortest, table: () => table }
  }

  it('while the table has room, also after a burst, and at most a tenth longer', () => {
    const { spread, shortest, table } = tableWith(small)
    expect([spread(300, 0, minute), spread(1_500, hour, 3 * day)]).toEqual([0, 0])
    expect(shortest()).toBeGreaterThanOrEqual(day)
    expect(expire(table(), table().at + 1.1 * day + 20).generations).toEqual([])
  })

  it.each([
    ['two tables a day', 2 * day, 11 * hour],
    ['a table an hour', 4 * hour, 50 * minute],
    ['0.85 tables in ten minutes', 47 * minute, 10 * minute],
  ])('but the oldest go first, and a long burst is not refused: %s', (_, forMs, leastMs) => {
    const { spread, shortest, table } = tableWith(small)
    expect(spread(4_000, 0, forMs)).toBe(0)
    expect(shortest()).toBeGreaterThanOrEqual(leastMs)
    expect(sizeOf(table())).toBeLessThan(small.maxBytes + 100)
    expect(table().generations.length).toBeLessThan(30)
  })

  it('and none goes within ten minutes, so a full table of young keys refuses new ones', () => {
    const { spread, shortest } = tableWith(small)
    expect(spread(4_000, 0, 20 * minute)).toBeGreaterThan(1_000)
    expect(shortest()).toBeGreaterThanOrEqual(10 * minute)
  })

  it('and a small heap bounds only the older keys, with few generations', () => {
    const { spread, shortest, table } = tableWith({ ...small, longBytes: 1_000 })
    expect(spread(900, 0, minute)).toBe(0)
    expect(table().generations.length).toBeLessThan(64)
    expect(spread(10, 12 * minute, minute)).toBe(0)
    expect(sizeOf(table())).toBeLessThan(1_100)
    expect(shortest()).toBeGreaterThanOrEqual(10 * minute)
  })

  it('and its keys make room after a program has set keepMs', () => {
    const former = tableWith(small)
    former.spread(2_000, 0, 4 * hour)
    const request = (i: number) => ({ key: `new ${i}`, fingerprint: 'f', since: 5 * hour })
    let table = former.table()
    for (let i = 0; i < 500; i++) {
      const admission = admit(table, request(i), 5 * hour, { ...small, longMs: small.keepMs })
      table = tableAfter(table, admission._tag === 'Admitted' ? admission : {})
    }
    expect(recall(table, 'new 499')).toBeDefined()
  })
})

it('the log time never goes back, though the entry of a slow batch follows a later one', () => {
  expect(tableAfter({ at: 900, generations: [] }, { keys: { at: 500, add: ['a', 'f', 2_000] } })).toMatchObject({
    at: 900,
    generations: [{ lastAt: 500 }],
  })
})

it('a long answer is left out if a leader of 0.9.0 has logged it, as it is there', () => {
  const remembered = (length: number, isWhole?: true) =>
    recall(
      tableAfter(noKeys, { answer: { value: 'x'.repeat(length) }, keys: { at: 0, add: ['a', 'f', 1], ...(isWhole && { isWhole }) } }),
      'a',
    )!.outcome
  expect([remembered(4_094), remembered(4_095), remembered(4_095, true)].map(Object.keys)).toEqual([['answer'], [], ['answer']])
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
    const table = tableAfter(noKeys, outcomeWithKey(refusal, keys))
    expect(sizeOf(table)).toBeLessThan(4_096)
    expect(Object.keys(recall(table, 'a')!.outcome)).toEqual(Object.keys(refusal))
  })

  it('is remembered whole if a leader of 0.8.0 has logged it', () => {
    expect(recall(tableAfter(noKeys, { ...refusals[0], keys }), 'a')?.outcome).toEqual(refusals[0])
  })
})

it('a key that another command has taken is `Late` for an attempt whose own key may have expired', () => {
  const table = tableAfter(noKeys, { answer: { value: 'secret' }, keys: { at: 1_000, add: ['a', 'f', 2_000] } })
  const verdictAt = (since: number) => admit(table, { key: 'a', fingerprint: 'g', since }, 1_000, exact)
  expect([0, 1].map(verdictAt)).toEqual(
    ['Late', 'DifferentCommand'].map((refused) => ({ _tag: 'Answered', verdict: { refused, keys: { at: 1_000 } } })),
  )
})
