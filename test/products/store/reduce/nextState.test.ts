import { describe, expect, it } from '@jest/globals'
import { either } from 'fp-ts'
import { freeze, produce } from 'immer'
import * as t from 'io-ts'
import { frozenCopy, newestRules, RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'
import { json, scanMachine } from '../../../../streams/index.js'
import { answer, slice, table } from '../../../../streams/store.js'
import { scanCluster } from '../../../scan/cluster.js'
import { ids, running } from '../cluster.js'
import { ordinaryReducers, type Reducer } from './ordinaryReducers.js'

interface Case {
  readonly seed: unknown
  readonly state: unknown
  readonly reducer: Reducer
  readonly command?: unknown
}

const sliceOf = ({ seed, reducer: recipe }: Omit<Case, 'state'>) =>
  slice({ name: 'one', initial: seed, reducers: (reducer) => ({ run: reducer(t.unknown, recipe) }) })

const inStore = (one: Case, logFormat = newestRules.logFormat) => {
  const command = { type: 'one/run', payload: one.command }
  const { state, problem } = new RootReducer({ one: sliceOf(one) }).reduce(frozenCopy({ one: one.state }), command, 1, {
    ...newestRules,
    logFormat,
  })
  return problem ?? state['one']
}

const inScan = ({ seed, state, reducer, command }: Case): unknown => {
  try {
    return scanMachine(reducer, seed).reduce(freeze(state, true), command).state
  } catch (error) {
    return (error as Error).message
  }
}

/** The next state or the problem, in a scan and in a store. */
const endsOf = (one: Case) => [inScan(one), inStore(one)]
const twice = (end: unknown) => [end, end]
const refusalOf = (what: string) =>
  expect.stringMatching(new RegExp(`^The reducer has returned ${RegExp.escape(what)}, .*answer\\(undefined, nextState\\)`))

const explicit =
  (reducer: Reducer): Reducer =>
  (state, command) =>
    answer(undefined, reducer(state, command))

const withoutSpread = 'an object without the other fields of the state (is `...state` missing?)'

const bank = { seed: { accounts: {} }, state: { accounts: { ann: { cents: 1 } } } }
type Bank = typeof bank.state

describe('a command fails if its reducer returns', () => {
  it.each<[string, Case]>([
    ['null', { ...bank, reducer: () => null }],
    ['false', { ...bank, reducer: () => false }],
    ['a string', { ...bank, reducer: () => 'a secret' }],
    ['an Array', { ...bank, reducer: () => [] }],
    ['an Object', { seed: [], state: [1], reducer: () => ({ error: 'exists' }) }],
    ['an Array', { seed: null, state: { a: 1 }, reducer: () => [1] }],
    ['an object without any field of the state', { ...bank, reducer: () => ({ error: 'exists' }) }],
    ['null', { seed: 0, state: 100, reducer: () => null }],
    ['an Object', { seed: 0, state: 100, reducer: () => ({ error: 'overdrawn' }) }],
    ['an Array', { seed: 0, state: 0, reducer: () => [1] }],
    ['an Either', { seed: 0, state: 100, reducer: () => either.left('overdrawn') }],
    ['an Either', { seed: 'idle', state: 'idle', reducer: () => either.right('busy') }],
    ['an Either', { seed: {}, state: {}, reducer: () => either.left('exists') }],
    ['an Either', { seed: { _tag: 'Open' }, state: { _tag: 'Open', bids: [1] }, reducer: () => either.left('too low') }],
    ['an object without any field of the state', { seed: {}, state: { ann: 5 }, reducer: () => ({ error: 'negative' }) }],
    [withoutSpread, { seed: { users: [], visits: 0 }, state: { users: ['ann'], visits: 0 }, reducer: () => ({ visits: 1 }) }],
    [withoutSpread, { seed: { type: 'A', n: 0 }, state: { type: 'A', n: 1 }, reducer: () => ({ type: 'A' }) }],
    ['a part of its draft', { ...bank, reducer: ({ accounts }: Bank) => accounts.ann }],
    ['a part of its draft', { seed: {}, state: bank.state.accounts, reducer: ({ ann }: Bank['accounts']) => ann }],
    ['a part of its draft', { seed: [], state: [[1]], reducer: ([first]: unknown[]) => first }],
    [
      'a part of its draft',
      { seed: { id: 0, rows: [] }, state: { id: 0, rows: [{ id: 1 }] }, reducer: ({ rows }: { rows: unknown[] }) => rows[0] },
    ],
  ])('%s, unless it says so with `answer` (%#)', (what, one) => {
    expect(endsOf(one)).toEqual(twice(refusalOf(what)))
    expect(endsOf({ ...one, reducer: explicit(one.reducer) })).toEqual(twice(one.reducer(one.state, null)))
  })

  it('a part of a slice with bytes', () => {
    const state = { key: new Uint8Array(1), row: { key: 1 }, count: 0 }
    expect(inStore({ seed: state, state, reducer: ({ row }: typeof state) => row })).toEqual(refusalOf('a part of its draft'))
  })

  it('a slice with its table, but without another field', () => {
    const initial = { rows: table(), count: 0 }
    const root = new RootReducer({ one: sliceOf({ seed: initial, reducer: ({ rows }: typeof initial) => ({ rows }) }) })
    const state = { one: { ...(root.initial['one'] as object), count: 1 } }
    expect(root.reduce(state, { type: 'one/run' }, 1).problem).toEqual(refusalOf(withoutSpread))
  })

  it('a value beside a change of its draft', () => {
    expect(endsOf({ seed: [], state: [], reducer: (list: number[]) => list.push(1) })).toEqual(twice(refusalOf('a number')))
  })
})

it.each<[string, unknown, unknown, unknown]>([
  ['share its fields only with the former state', { a: 0 }, { b: 1 }, { b: 2 }],
  ['be an Either, as its seed is', either.right(0), either.right(1), either.left('broken')],
  ['be a dictionary with other keys', {}, { ann: 5 }, { ben: 7 }],
  ['be the first entry of a dictionary', {}, {}, { ann: 'text' }],
  ['lack a field that is as in the seed', { users: [], visits: 0 }, { users: [], visits: 1 }, { visits: 2 }],
  ['be another case of a union', { kind: 'A', n: 0 }, { kind: 'A', n: 1 }, { kind: 'B' }],
  ['be empty', { user: null }, { user: 'ann' }, {}],
  ['be null, if only the state is a number', null, 5, null],
])('a next state may %s', (_, seed, state, next) => {
  expect(endsOf({ seed, state, reducer: () => next })).toEqual(twice(next))
})

describe('only the leader judges', () => {
  const reducer = () => null

  it('so the caller at a follower of a scan gets the error, and no state changes', () => {
    const { deploy, send, values } = scanCluster()
    deploy({ stateMachine: scanMachine(reducer as Reducer, bank.state) })
    expect(send(1, [1])).toMatchObject([{ _tag: 'Threw', error: { message: refusalOf('null') } }])
    expect(values()).toEqual(ids.map(() => bank.state))
  })

  it('so the caller of a store gets the problem, and no state changes', () => {
    const one = sliceOf({ seed: bank.state, reducer })
    const { endOf, store, warnings } = running({ one })
    expect(JSON.stringify(endOf(one.run(1)))).toMatch(/"Threw".*has returned null/)
    expect([ids.map((id) => store(id).getState().one), warnings]).toEqual([ids.map(() => bank.state), []])
  })

  it('so an entry that each replica reduces applies as in former releases', () => {
    const { deploy, send, values } = scanCluster()
    // Plain servers log no outcomes.
    deploy({ codec: json() })
    send(0, [1])
    deploy({ stateMachine: scanMachine(reducer as Reducer, bank.state) })
    expect([values(), inStore({ ...bank, reducer }, 3)]).toEqual([[null, null, null], null])
  })
})

describe('of a hundred ordinary reducers', () => {
  const refused: Record<string, string> = {
    'Redux, a request: fail': withoutSpread,
    'Redux, a user or a guest: login': withoutSpread,
    'Redux, a user or a guest: logout': 'null',
    'scan, a linked stack: pop': 'a part of its draft',
    'XState, a nested initial value: leave': 'a string',
    'XState, a nested initial value: sibling': 'an object without any field of the state',
  }
  const byImmer = ({ state, reducer, command }: Case): unknown => produce(state, (draft) => reducer(draft, command) as never)

  it('all but six give the state that immer gives', () => {
    const expected = (one: Case & { name: string }) => (one.name in refused ? refusalOf(refused[one.name]!) : byImmer(one))
    expect(ordinaryReducers).toHaveLength(100)
    expect(ordinaryReducers.map((one) => [one.name, endsOf(one)])).toEqual(ordinaryReducers.map((one) => [one.name, twice(expected(one))]))
  })

  it.each(ordinaryReducers.filter(({ name }) => name in refused))('$name does so with `answer`', (one) => {
    expect(endsOf({ ...one, reducer: explicit(one.reducer) })).toEqual(twice(byImmer(one)))
  })
})
