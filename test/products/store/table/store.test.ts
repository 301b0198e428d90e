import { describe, expect, it } from '@jest/globals'
import * as t from 'io-ts'
import { noop } from 'rxjs'
import {
  applyPatches,
  devTools,
  type DevToolsMessage,
  filterRows,
  mapRows,
  type Migration,
  slice,
  type Table,
  table,
  tableFrom,
} from '../../../../streams/store.js'
import { checkSlices } from '../../../../streams/products/store/testing/checkSlices.js'
import { last, record } from '../../kv/server/cluster.js'
import { ids, running } from '../cluster.js'
import { type Booking, booking, box } from './box.js'

/* Tables wherever a server has a state. */

/** Ann has the even ones of 200 rows, which take several leaves. */
const filled = (options: Parameters<typeof running<{ box: typeof box }>>[1] = {}) => {
  const cluster = running({ box }, options)
  cluster.endOf(box.put(Array.from({ length: 200 }, (_, i) => [`b${i}`, booking(i % 2 === 0 ? 'ann' : 'ben', i)])))
  return cluster
}

describe('select', () => {
  it('emits a selection when one of its rows changes, and the other rows stay the same objects', () => {
    const { store, endOf } = filled()
    const { values } = record(store('n2').select((state) => ({ hers: state.box.bookings.by('owner', 'ann') })))
    const before = new Map(values[0]!.hers)
    for (const command of [box.noted(['b51', 'his']), box.removed('b53'), box.given(['b50', 'ann'])]) endOf(command)
    expect(values).toHaveLength(1)
    endOf(box.noted(['b50', 'hers']))
    expect([...values[1]!.hers].filter(([id, row]) => row !== before.get(id)).map(([id]) => id)).toEqual(['b50'])
    expect(Object.isFrozen(before.get('b50')!.tags)).toBe(true)
  })

  it('does not emit when a snapshot brings the same rows', () => {
    const { followers, leader, network, run } = filled({ snapshots: { everyEntries: 1 } })
    const behind = followers()[0]!
    const selected = record(behind.select(({ box: { bookings } }) => [bookings.get('b0'), bookings.by('owner', 'ann')]))
    const changes = record(behind.patches$)
    network.isolate(behind.id)
    for (let i = 0; i < 20; i++) {
      leader().dispatch(box.noted(['b1', `${i}`]))
      run(1_000)
    }
    network.heal()
    run(3_000)
    expect(changes.values[0]).toMatchObject({ command: null })
    expect(selected.values).toHaveLength(1)
  })
})

it('optimistic$ has a pending row in the indexes, and loses it if its command is declined', () => {
  const { followers, leader, run } = filled()
  const store = followers()[0]!
  const { values } = record(store.optimistic$)
  leader().dispatch(box.removed('b1'))
  const ends = record(store.dispatch(box.given(['b1', 'cleo'])))
  const hers = (state = values.at(-1)!) => [...state.box.bookings.by('owner', 'cleo').keys()]
  expect([hers(), hers(store.getState())]).toEqual([['b1'], []])
  run(300)
  expect([ends.values[0]!._tag, hers()]).toEqual(['Declined', []])
})

describe('changes', () => {
  it.each(['b1', '__proto__', 'constructor'])('has one patch for the row %s, and a table after each command of a batch', (id) => {
    const { store, run, endOf } = filled()
    endOf(box.put([[id, booking('cleo')]]))
    const live = record(store('n2').changes())
    run(100)
    const { state, position } = live.values.at(-1)!
    for (const command of [box.noted([id, 'x']), box.removed(id), box.put([[id, booking('cleo')]])]) store('n1').dispatch(command)
    run(300)
    const replayed = record(store('n3').changes({ after: position }))
    run(100)
    for (const changes of [live.values.slice(-3), replayed.values]) {
      const patches = changes.flatMap((change) => (change._tag === 'Command' ? change.patches : []))
      expect(patches.map(({ path }) => path.slice(0, 3))).toEqual(Array(3).fill(['box', 'bookings', id]))
      expect(changes.map((change) => change.state.box.bookings.by('owner', 'cleo').size)).toEqual([1, 0, 1])
      expect(applyPatches(state, patches.slice(0, 1)).box.bookings.get(id)).toEqual(booking('cleo', 1, { note: 'x' }))
    }
  })

  it('shares the table of its server once it has caught up', () => {
    const { store, run, endOf } = filled()
    const { values } = record(store('n2').changes())
    run(100)
    endOf(box.removed('b1'))
    expect(values.at(-1)!.state).toBe(store('n2').getState())
  })
})

it('migrations make a table of a record, map it and filter it, and a restart gives the same', () => {
  const bookings = { a: booking('ann', 1), b: booking('ben', 2), c: booking('ann', 3) }
  const former = slice({ name: 'box', initial: { bookings, sold: 0 }, reducers: {} })
  const changing =
    (change: (rows: never) => Table<Booking>): Migration =>
    (state) => ({ box: { sold: 0, bookings: change((state['box'] as { bookings: never }).bookings) } })
  const migrations = {
    2: changing((rows: typeof bookings) => tableFrom(rows)),
    3: changing((rows: Table<Booking>) => mapRows(rows, (row, id) => ({ ...row, seat: 10 - row.seat, tags: [id] }))),
    4: changing((rows: Table<Booking>) => filterRows(rows, ({ owner }) => owner === 'ann')),
  }
  const { restart, store, endOf, sizes } = running({ box: former as never as typeof box })
  for (const id of [...ids, 'n2']) restart(id, { slices: { box }, version: 4, migrations })
  expect(endOf(box.given(['a', 'ann']))).toMatchObject({ answer: 2 })
  for (const id of ids)
    expect([...store(id).getState().box.bookings.range('place').values()]).toEqual([
      booking('ann', 7, { tags: ['c'] }),
      booking('ann', 9, { tags: ['a'] }),
    ])
  expect(sizes()).toHaveLength(1)
})

it('DevTools shows a table as a record, and travels to a table with indexes', () => {
  const { store, endOf } = running({ box })
  const shown: string[] = []
  let tell: (message: DevToolsMessage) => void = noop
  const send = (_: unknown, state: unknown) => shown.push(JSON.stringify(state))
  const connect = () => ({ init: noop, error: noop, unsubscribe: noop, send, subscribe: (listener: typeof tell) => (tell = listener) })
  const { view$ } = devTools(store('n2'), { extension: { connect } })
  endOf(box.put(['a', '__proto__', '$bytes'].map((id) => [id, booking('ann')])))
  endOf(box.removed('a'))
  expect(JSON.parse(shown[0]!)).toMatchObject({ box: { bookings: { a: booking('ann') } } })
  tell({ type: 'DISPATCH', payload: { type: 'JUMP_TO_STATE' }, state: shown[0]! })
  expect([...last(view$)!.box.bookings.by('owner', 'ann').keys()]).toEqual(['$bytes', '__proto__', 'a'])
  tell({ type: 'DISPATCH', payload: { type: 'JUMP_TO_STATE' }, state: shown[1]! })
  expect(last(view$)).toBe(store('n2').getState())
})

const stampsOf = (stamp: () => number) =>
  slice({
    name: 'stamps',
    initial: table<{ at: number }>(),
    reducers: (reducer) => ({ put: reducer(t.string, (draft, id) => draft.set(id, { at: stamp() })) }),
  })

it('a hash check accepts a table from a snapshot, and finds the server at which one row differs', () => {
  const stamps = stampsOf(() => 1)
  const { endOf, restart, store, run, tamperers } = running({ stamps }, { hashCheckMs: 1_000, snapshots: { everyEntries: 1 } })
  for (const id of ['b', 'a']) endOf(stamps.put(id))
  tamperers.set('n3', (entry) => entry.replace('d\t{"at":1}', 'd\t{"at":2}'))
  restart('n3')
  const alarms = ids.map((id) => record(store(id).hashAlarm$).values)
  endOf(stamps.put('c'))
  run(5_000)
  expect(alarms.flat().filter((alarm) => alarm !== null)).toEqual([])
  endOf(stamps.put('d'))
  run(5_000)
  expect(alarms[0]!.at(-1)?.message).toContain('at n3 differs')
})

it('checkSlices accepts reducers that search, and finds one that writes another row each time', () => {
  const rows = box.put(['__proto__', '$bytes', '10', '9'].map((id) => [id, booking('ann')]))
  expect(checkSlices({ box }, [rows, box.given(['__proto__', 'ben']), box.removed('9')])).toEqual([])
  let stamp = 0
  const stamps = stampsOf(() => stamp++)
  expect(checkSlices({ stamps }, [stamps.put('a')])).toMatchObject([{ at: 0, message: expect.stringContaining('another state') }])
})
