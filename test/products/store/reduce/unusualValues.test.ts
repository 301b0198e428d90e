import { describe, expect, it } from '@jest/globals'
import * as t from 'io-ts'
import { slice } from '../../../../streams/store.js'
import { newestRules, RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'
import { emptyReplica } from '../../../../src/products/store/log/replica.js'
import { record } from '../../kv/server/cluster.js'
import { restored } from '../table/box.js'
import { counter, running } from '../cluster.js'

const initial: { users: Record<string, { name?: string }>; nested: unknown } = { users: {}, nested: null }
const odd = slice({
  name: 'odd',
  initial,
  reducers: (reducer) => ({
    named: reducer(t.string, (draft, id) => void ((draft.users[id.toLowerCase()] ??= {}).name = id)),
    emptied: reducer(t.null, (draft) => void (draft.users = Object.create(null) as typeof initial.users)),
  }),
})
const rootReducer = new RootReducer({ odd })
const rules = { rootReducer, version: 1, migrations: {} }
const throughSnapshot = (state: RootReducer['initial'], logFormat: number) =>
  restored(rules, { ...emptyReplica(rootReducer), version: 1, logFormat, state }).state['odd'] as typeof initial

it.each<[string, (sum: number) => unknown]>([
  ['Set', (sum) => new Set([sum])],
  ['Map', (sum) => new Map([['sum', sum]])],
  ['Date', (sum) => new Date(sum)],
])('select emits a %s when its contents change, and only then', (_, make) => {
  const { store, endOf } = running({ counter, odd })
  const { values } = record(store('n2').select((state) => make(state.counter)))
  for (const command of [counter.added(1), odd.named('ann'), counter.added(1)]) endOf(command)
  expect(values).toEqual([0, 1, 2].map(make))
})

it('a reducer that computes the id __proto__ leaves the prototype of all objects as it was', () => {
  const { problem } = rootReducer.reduce(rootReducer.initial, odd.named('__PROTO__'), 1)
  const isPolluted = 'name' in {}
  Reflect.deleteProperty(Object.prototype, 'name')
  expect([isPolluted, problem]).toEqual([false, expect.stringContaining('wrote to a prototype')])
})

describe('an object without a prototype', () => {
  const emptied = (logFormat: number) => rootReducer.reduce(rootReducer.initial, odd.emptied(null), 1, { ...newestRules, logFormat }).state

  it('gets one only in format 2 of the log, as in the release that wrote it', () => {
    expect([1, 2, 3].map((format) => 'constructor' in (emptied(format)['odd'] as typeof initial).users)).toEqual([false, true, false])
  })

  it('has none after a snapshot', () => {
    expect('constructor' in throughSnapshot(emptied(3), 3).users).toBe(false)
  })
})

it.each([2, 3])('a state that has grown deeper than the stack opens from a snapshot of format %d', (logFormat) => {
  let nested: unknown = null
  for (let i = 0; i < 20_000; i++) nested = [nested]
  let depth = 0
  for (let part = throughSnapshot({ odd: { ...initial, nested } }, logFormat).nested; Array.isArray(part); part = part[0]) depth++
  expect(depth).toBe(20_000)
})

it('a payload that is too large is refused before it is copied', () => {
  expect(rootReducer.validate(odd.named('x'.repeat(2_000)), 1_000)).toEqual({ command: { type: 'odd/named' }, sent: null })
})
