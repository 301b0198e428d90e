import { inspect } from 'node:util'
import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { either } from 'fp-ts'
import { applyPatches, enablePatches, freeze, type Patch } from 'immer'
import { patchesBetween } from '../../src/scan/patches.js'
import type { Replica } from '../../src/scan/replica.js'
import { comparable } from '../../src/scan/comparable.js'
import { diff } from '../../src/values/diff.js'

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

type Rows = Readonly<Record<string, object>>

const rowOf = (id: number, n: number): object => ({ id, n, at: new Date(n % 2), note: 'x'.repeat(40) })

it('the changed rows alone give the patches that a conversion of all rows gives', async () => {
  const keyOf = fc.constantFrom((id: number) => `row${id}`, String)
  const writes = fc.array(fc.tuple(fc.nat(70), fc.option(fc.nat(3))), { maxLength: 60, size: 'max' })
  await fc.assert(
    fc.property(keyOf, fc.nat(60), writes, fc.nat(), (key, size, all, count) => {
      const before: Rows = Object.fromEntries(Array.from({ length: size }, (_, id) => [key(id), rowOf(id, 0)]))
      const after: Record<string, object> = { ...before }
      for (const [id, n] of all.slice(count % 61))
        if (n === null) Reflect.deleteProperty(after, key(id))
        else after[key(id)] = rowOf(id, n)
      const [previous, state] = [before, after].map((rows) => ({ rows }))
      const plain = diff(comparable(previous), comparable(state), [])
      const outline = ({ op, path }: Patch): string => `${op} ${path.join()}`
      expect(decoded(previous, state).map(outline)).toEqual(plain.map(outline))
    }),
    { numRuns: 500 },
  )
})

it('reads no row that a command has left alone', () => {
  let reads = 0
  const kept: object = Object.defineProperty({}, 'at', { enumerable: true, get: () => ++reads && new Date(0) })
  const [previous, state] = [0, 2].map((n) => replicaOf({ rows: { kept, changed: rowOf(1, n) } }))
  reads = 0
  expect(patchesBetween({ isJson: false }, previous!, state!)).toEqual([{ op: 'replace', path: ['rows', 'changed', 'n'], value: 2 }])
  expect(reads).toBe(0)
})

it('the former list changes nothing in the conversion of a list', async () => {
  const list = fc.sparseArray(fc.constantFrom(undefined, null, 0, -0, NaN, 1n, rowOf(1, 0), rowOf(2, 1)), { maxLength: 5 })
  await fc.assert(
    fc.property(list, list, (previous, next) => {
      comparable(previous)
      expect(comparable(next, previous)).toStrictEqual(next.map((item) => comparable(item)))
    }),
    { numRuns: 500 },
  )
})
