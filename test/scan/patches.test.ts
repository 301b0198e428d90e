import { inspect } from 'node:util'
import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { either } from 'fp-ts'
import { applyPatches, enablePatches, freeze } from 'immer'
import { patchesBetween } from '../../src/scan/patches.js'
import type { Replica } from '../../src/scan/replica.js'
import { comparable } from '../../src/scan/comparable.js'

const replicaOf = (state: unknown) => ({ value: either.right(freeze(state, true)) }) as Replica

enablePatches()

const name = fc.constantFrom('a', '0', '-', 'length', '__proto__', '__proto__', 'constructor', 'prototype', 'toString', 'hasOwnProperty')
const { value } = fc.letrec((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom(null, 0, 'x'),
    fc.array(tie('value'), { maxLength: 3 }),
    fc.array(fc.tuple(name, tie('value')), { maxLength: 4 }).map((fields) => Object.fromEntries(fields)),
  ),
}))

it('immer makes a state from the former one and the patches, whatever their fields are named', async () => {
  await fc.assert(
    fc.property(value, value, (previous, state) => {
      const patches = patchesBetween({ isJson: true }, replicaOf(previous), replicaOf(state))!
      expect(JSON.stringify(applyPatches(previous as object, [...patches]))).toBe(JSON.stringify(state))
    }),
    { numRuns: 5_000 },
  )
})

const decoded = (previous: unknown, state: unknown) => patchesBetween({ isJson: false }, replicaOf(previous), replicaOf(state))!

class Money {
  readonly #cents: number
  constructor(cents: number) {
    this.#cents = cents
  }
  cents(): number {
    return this.#cents
  }
}

const oddities: ReadonlyArray<readonly [string, (n: number) => unknown]> = [
  ['a Date', (n) => new Date(n)],
  ['a bigint', (n) => BigInt(n)],
  ['an Instant', (n) => Temporal.Instant.fromEpochMilliseconds(n)],
  ['undefined', (n) => (n === 0 ? undefined : '\0undefined undefined')],
  ['NaN', (n) => (n === 0 ? NaN : Infinity)],
  ['a Map', (n) => new Map([['a', { at: new Date(n) }]])],
  ['a Set', (n) => new Set([BigInt(n)])],
]

it.each(oddities)('a patch names the smallest part that has changed, beside %s', (_, odd) => {
  const stateOf = (count: number, n: number) => ({ rows: [{ odd: odd(0) }, { count, odd: odd(n) }] })
  expect(decoded(stateOf(0, 0), stateOf(1, 0))).toEqual([{ op: 'replace', path: ['rows', 1, 'count'], value: 1 }])
  expect(decoded(stateOf(0, 1), stateOf(0, 0))).toStrictEqual([{ op: 'replace', path: ['rows', 1, 'odd'], value: odd(0) }])
})

it('an instance is replaced unless it is the same, because it may hide its fields', () => {
  const [kept, raised] = [new Money(1), new Money(2)]
  const patches = decoded({ kept, price: new Money(1) }, { kept, price: raised })
  expect(patches.map(({ path, value }) => [path, value === raised])).toEqual([[['price'], true]])
})

it('immer makes a state with such parts from the former one and the patches', async () => {
  const leaf = fc.tuple(fc.constantFrom(...oddities.slice(0, 5)), fc.nat(1)).map(([[, odd], n]) => odd(n))
  const { state } = fc.letrec((tie) => ({
    state: fc.oneof(
      { maxDepth: 3 },
      leaf,
      fc.array(tie('state'), { maxLength: 5 }),
      fc.dictionary(fc.constantFrom('a', 'b'), tie('state'), { noNullPrototype: true }),
    ),
  }))
  await fc.assert(
    fc.property(state, state, (a, b) => {
      expect(inspect(applyPatches({ part: a }, [...decoded({ part: a }, { part: b })]), { depth: 9 })).toBe(
        inspect({ part: b }, { depth: 9 }),
      )
    }),
    { numRuns: 2_000 },
  )
})

it('converts a part that two states share only once', () => {
  let reads = 0
  const rows = [Object.defineProperty({ at: new Date(0) }, 'id', { enumerable: true, get: () => ++reads && 1 })]
  comparable({ rows, n: 1 })
  reads = 0
  expect([comparable({ rows, n: 2 }), reads]).toMatchObject([{ n: 2 }, 0])
})
