/* eslint-disable @typescript-eslint/no-explicit-any, no-prototype-builtins -- JavaScript as programs have it */
/* oxlint-disable -- likewise */
import { types } from 'node:util'
import { describe, expect, it } from '@jest/globals'
import { current, freeze } from 'immer'
import * as t from 'io-ts'
import { newestRules, RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'
import { toJson } from '../../../../src/values/json.js'
import { json, scanMachine, utf8 } from '../../../../streams/index.js'
import { answer, readSlice, slice, tableFrom } from '../../../../streams/store.js'
import { scanCluster } from '../../../scan/cluster.js'
import { ids } from '../cluster.js'
import { ordinaryReducers, type Reducer } from './ordinaryReducers.js'

const names = Object.getOwnPropertyNames(Object.prototype).filter((name) => name !== '__proto__')
const prices = slice({ name: 'prices', initial: { byName: { tea: { cents: 3 } }, rows: tableFrom([['a', { counts: {} }]]) }, reducers: {} })

const inStore = (
  initial: unknown,
  recipe: (...args: any[]) => unknown,
  payload: unknown,
  { user = null as string | null, logFormat = newestRules.logFormat } = {},
) => {
  const one = slice({ name: 'one', initial, reducers: (reducer) => ({ run: reducer(t.unknown, recipe) }) })
  const root = new RootReducer({ one, prices })
  const { state, problem } = root.reduce(root.initial, { type: 'one/run', payload, ...(user !== null && { user }) }, 1, {
    ...newestRules,
    logFormat,
  })
  return problem ?? state['one']
}

const inScan = (seed: unknown, reducer: Reducer, command: unknown): unknown => {
  try {
    return scanMachine(reducer, seed).reduce(freeze(structuredClone(seed), true), command).state
  } catch (error) {
    return (error as Error).message
  }
}

/** True if a value has a proxy in it, or a record with a prototype of ours. */
const hasTrace = (value: unknown): boolean =>
  typeof value === 'object' &&
  value !== null &&
  (types.isProxy(value) || types.isProxy(Object.getPrototypeOf(value)) || Object.values(value).some(hasTrace))

const count = (counts: any, name: string) => void (counts[name] = (counts[name] ?? 0) + 1)
const counted = (counts: any, name: string) => ({ ...counts, [name]: (counts[name] ?? 0) + 1 })
const deepFreeze = (value: any): unknown => (
  Object.values(value).forEach((part) => typeof part === 'object' && deepFreeze(part)),
  Object.freeze(value)
)

/** Each reducer with its seed. It must treat a name as it treats `ann`. */
const reducers: Record<string, readonly [unknown, Reducer]> = {
  'a record': [{ counts: {} }, ({ counts }, name) => count(counts, name)],
  'the whole state': [{}, (counts, name) => (count(counts, name), count(counts, name))],
  'a spread': [{ counts: {}, other: { a: [1] } }, (state, name) => ({ ...state, counts: counted(state.counts, name) })],
  'a frozen result': [{ counts: {}, other: { a: [1] } }, (state, name) => deepFreeze({ ...state, counts: counted(state.counts, name) })],
  'an answer': [{ counts: {}, other: {} }, (state, name) => answer(state.other, { ...state, counts: counted(state.counts, name) })],
  'the test `in`': [{ has: null, counts: {} }, (draft, name) => void (draft.has = name in draft.counts)],
  'an item of a list': [[{ counts: {} }], (list, name) => count(list.find(() => true).counts, name)],
  'a new record': [{ groups: {} }, ({ groups }, name) => count((groups[name] ??= { counts: {} }).counts, name)],
  'a new item, which keeps its identity': [
    { list: [], at: null },
    (draft, name) => {
      const item = { counts: {} }
      draft.list.push(item)
      count(draft.list[0].counts, name)
      draft.at = draft.list.indexOf(item)
    },
  ],
  'a part that moves': [
    { from: { counts: {} }, to: null, copy: null },
    (draft, name) => {
      draft.to = { moved: draft.from }
      count(draft.to.moved.counts, name)
      draft.copy = current(draft).to
    },
  ],
}

describe.each(Object.entries(reducers))('an inherited name is a key like any other in %s', (_, [seed, reducer]) => {
  it.each([inScan, inStore])('%p', (run) => {
    const ordinary = JSON.stringify(run(seed, reducer, 'ann'))
    expect(ordinary).toMatch(/^[[{]/)
    const states = names.map((name) => run(seed, reducer, name))
    expect(states.map((state) => JSON.stringify(state))).toEqual(names.map((name) => ordinary.replaceAll('ann', name)))
    expect(states.some(hasTrace)).toBe(false)
  })
})

describe('in a store', () => {
  const rows = () => tableFrom<any>([['a', { owner: 'x', counts: {} }]]).index('owner', ['owner'])

  it.each<[string, (rows: any, name: string) => unknown]>([
    ['get', (all, name) => count(all.get('a').counts, name)],
    ['get, on the row itself', (all, name) => count(all.get('a'), name)],
    ['a walk', (all, name) => [...all].forEach(([, row]) => count(row.counts, name))],
    ['forEach', (all, name) => all.forEach((row: any) => count(row.counts, name))],
    [
      'a search',
      (all, name) =>
        all
          .by('owner', 'x', { limit: 5 })
          .values()
          .forEach((row: any) => count(row.counts, name)),
    ],
    ['set', (all, name) => all.set(name, { ...all.get('a'), counts: counted(all.get('a').counts, name) })],
    ['set and get', (all, name) => (all.set('b', { counts: {} }), all.by('owner', 'x').size, count(all.get('b').counts, name))],
  ])('that holds for a row through %s', (_, change) => {
    const ends = (name: string) => [
      toJson(inStore(rows(), (all) => void change(all, name), name)),
      toJson(inStore({ all: rows(), n: 0 }, (draft) => (change(draft.all, name), { ...draft, n: 1 }), name)),
    ]
    expect(ends('zed').join()).toMatch(/^\{.*"zed":1.*,\{.*"zed":1/)
    expect(names.filter((name) => name > 'b').map(ends)).toEqual(
      names.filter((name) => name > 'b').map((name) => ends('zed').map((end) => end.replaceAll('zed', name))),
    )
  })

  it('that holds for another slice, whose parts may be stored', () => {
    const state = inStore(
      {},
      (draft, name, context) => {
        const { byName, rows: others } = readSlice(context, prices) as any
        draft.found = [name in byName, byName[name] ?? null, others.get('a').counts[name] ?? null]
        draft.frozen = Object.freeze({ price: byName.tea })
        draft.later = []
        draft.later.push(byName.tea)
      },
      'toString',
    )
    expect(state).toEqual({ found: [false, null, null], frozen: { price: { cents: 3 } }, later: [{ cents: 3 }] })
    expect(hasTrace(state)).toBe(false)
  })

  it('that holds for the name of the user, and beside bytes', () => {
    const initial = { counts: {}, key: new Uint8Array(1) }
    const state = inStore(initial, (draft, _, { user }) => (draft.key[0]++, count(draft.counts, user)), null, { user: 'valueOf' })
    expect(toJson(state)).toBe('{"counts":{"valueOf":1},"key":{"$bytes":"AQ=="}}')
  })

  it('that holds for a name that the codec makes', () => {
    const lowerCase = new t.Type('lowerCase', t.string.is, (text) => t.success(String(text).toLowerCase()), t.identity)
    const one = slice({ name: 'one', initial: {}, reducers: (reducer) => ({ run: reducer(lowerCase, count) }) })
    const root = new RootReducer({ one })
    expect(toJson(root.reduce(root.initial, one.run('Constructor'), 1).state)).toBe('{"one":{"constructor":1}}')
  })

  it('an entry that each replica reduces applies as in former releases', () => {
    expect(inStore({ has: false }, (draft, name) => void (draft.has = name in draft), 'toString', { logFormat: 3 })).toEqual({ has: true })
  })
})

describe.each([inScan, inStore])('%p', (run) => {
  it('finds the name as a key of the command, and leaves the command as it is', () => {
    const merge: Reducer = (counts, { added }) => Object.keys(added).forEach((name) => count(counts, name))
    expect(JSON.stringify(run({}, merge, { added: { valueOf: 1 } }))).toBe('{"valueOf":1}')
    const stored = run([], (list, command) => void list.push(Object.freeze(command)), { job: 'constructor' })
    expect([stored, hasTrace(stored)]).toEqual([[{ job: 'constructor' }], false])
  })

  it.each<Reducer>([
    ({ counts }, name) => count(counts, name),
    ({ counts }, name) => void (counts[name] ??= {}),
    (draft, name) => count((draft.fresh = {}), name),
  ])('fails a write to __proto__ (%#)', (reducer) => {
    expect(run({ counts: {} }, reducer, '__proto__')).toMatch(/^A record cannot have the key __proto__/)
  })

  it('hides only the names of the command', () => {
    expect(run({ a: 1 }, (draft) => void (draft.a = draft.hasOwnProperty('a')), ['constructor', 'use hasOwnProperty'])).toEqual({ a: true })
  })

  it('gives each ordinary reducer the same result beside such a name', () => {
    const ends = (beside: string) =>
      ordinaryReducers.map(({ name, state, reducer, command }) => {
        const next = run(state, (draft, [given]) => answer(undefined, reducer(draft, given)), [structuredClone(command), beside])
        return [name, next, hasTrace(next)]
      })
    expect(ends('constructor')).toEqual(ends('ann'))
  })
})

describe('in a scan', () => {
  const counting = scanMachine(count, {})

  it('each server gets the key', () => {
    const { deploy, send, values } = scanCluster()
    deploy({ stateMachine: counting })
    send(1, ['constructor', 'constructor', '__proto__'])
    expect(values().map((value) => JSON.stringify(value))).toEqual(ids.map(() => '{"constructor":2}'))
  })

  it('that holds for a name that only the codec can read', () => {
    const { deploy, send, values } = scanCluster()
    const codec = { encode: (name: string) => utf8.encode(name).reverse(), decode: (data: Uint8Array) => utf8.decode(data.toReversed()) }
    deploy({ stateMachine: counting, codec })
    send(0, ['valueOf'])
    expect(JSON.stringify(values()[0])).toBe('{"valueOf":1}')
  })

  it('an entry that each server reduces applies as in former releases', () => {
    const { deploy, send, values } = scanCluster()
    deploy({ codec: json() })
    send(0, ['toString'])
    deploy({ stateMachine: scanMachine((draft: any, name: string) => void (draft.has = name in draft), { has: false }) })
    expect(values()).toEqual(ids.map(() => ({ has: true })))
  })

  it('that holds for the records in a Map', () => {
    const codec = {
      encode: (map: Map<string, object>) => json().encode([...map]),
      decode: (data: Uint8Array) => new Map(json<any>().decode(data)),
    }
    const machine = scanMachine((map: any, name: string) => count(map.get('a'), name), new Map([['a', {}]]), { codec } as never)
    expect(JSON.stringify([...machine.reduce(machine.seed(), 'valueOf').state])).toBe('[["a",{"valueOf":1}]]')
  })
})
