import { describe, expect, it } from '@jest/globals'
import * as t from 'io-ts'
import { slice, type Table, table, tableFrom } from '../../../../streams/store.js'
import { RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'
import { last } from '../../kv/server/cluster.js'
import { ids, running, todos } from '../cluster.js'
import { Booking, booking, box } from './box.js'
import { heapOf } from '../../../../src/products/store/log/heap.js'

const full = { _tag: 'Overloaded', limit: 'maxStateBytes' }
const text = (length: number): string => 'x'.repeat(length)

describe.each([
  { kind: 'table', add: (id: string) => box.put([[id, booking('ann', 1, { note: text(900) })]]), shrink: box.removed('a') },
  { kind: 'list', add: (id: string) => todos.added({ id, text: text(900) }), shrink: todos.cleared() },
])('a store that a $kind has filled', ({ add, shrink }) => {
  const filled = () => {
    const cluster = running({ box, todos }, { maxStateBytes: 4_000, snapshots: { everyEntries: 1 } })
    for (const id of ['a', 'b']) cluster.endOf(add(id))
    expect(cluster.warnings).toEqual([])
    expect(cluster.endOf(add('c'))._tag).toBe('Reduced')
    return cluster
  }

  it('has warned, refuses to grow, and grows again when it has shrunk', () => {
    const { endOf, warnings, store } = filled()
    expect(warnings).toEqual(ids.map(() => expect.stringContaining('and maxStateBytes is')))
    const before = store('n2').getState()
    expect(endOf(add('d'))).toEqual(full)
    expect(store('n2').getState()).toBe(before)
    expect(warnings.at(-1)).toContain('Commands are refused')
    expect([endOf(shrink)._tag, endOf(add('d'))._tag]).toEqual(['Reduced', 'Reduced'])
  })

  it('has the size and the limit of the others after a snapshot, whatever its own option says', () => {
    const { endOf, restart, store, leader, followers, sizes } = filled()
    const { id } = followers()[0]!
    restart(id, { maxStateBytes: 1e6 })
    expect(last(store(id).raft.state$)!.log.base.index).toBeGreaterThan(0)
    expect(store(id).size()).toEqual(leader().size())
    expect(endOf(add('d'))).toEqual(full)
    expect(sizes()).toHaveLength(1)
  })

  it('takes a higher limit', () => {
    const { endOf, restart } = filled()
    for (const id of ids) restart(id, { maxStateBytes: 8_000 })
    expect(endOf(add('d'))._tag).toBe('Reduced')
  })

  it('shrinks also while it stays above a lower limit', () => {
    const { endOf, restart, store } = filled()
    for (const id of ids) restart(id, { maxStateBytes: 10 })
    expect([store('n1').size().maxBytes, endOf(shrink)._tag]).toEqual([10, 'Reduced'])
  })
})

it('a restart does not warn again of a store that was full once', () => {
  const { endOf, restart, warnings } = running({ todos }, { maxStateBytes: 4_000 })
  expect(endOf(todos.added({ id: 'a', text: text(5_000) }))).toEqual(full)
  warnings.length = 0
  restart('n2')
  expect(warnings).toEqual([])
})

it('a command that is larger than the limit is not told to delete from an empty store', async () => {
  const { store, run, warnings } = running({ todos }, { maxStateBytes: 2 ** 17 })
  const result = store('n1')
    .dispatch(todos.added({ id: 'a', text: text(2 ** 17) }))
    .result()
  run(300)
  await expect(result).rejects.toThrow('would take the state beyond maxStateBytes: add less')
  expect(warnings[0]).toMatch(/The state has 0\.0000\d+ MiB of 0\.125 MiB/)
})

it('rows that need no draft count for the most rows of a command', () => {
  const numbers = slice({
    name: 'numbers',
    initial: table<number>(),
    reducers: (reducer) => ({
      filled: reducer((draft) => {
        for (let i = 0; i <= 100_000; i++) draft.set(`${i}`, i)
      }),
    }),
  })
  const { reduce, initial } = new RootReducer({ numbers })
  expect(reduce(initial, numbers.filled(), 1).problem).toContain('A command may use 100000 rows of numbers')
})

describe('indexes', () => {
  const Row = t.tuple([t.string, Booking])
  const rowsWith = (initial: Table<Booking>) =>
    slice({
      name: 'rows',
      initial,
      reducers: (reducer) => ({
        put: reducer(Row, (draft, [id, row]) => draft.set(id, row)),
        replaced: reducer(Row, (_, row) => tableFrom([row]) as never),
      }),
    })
  const plain = rowsWith(table<Booking>())
  const rows = rowsWith(table<Booking>().index('tagged', ['show', 'tags']))
  const tagged = (count: number, show = 'a'): Booking => booking('ann', 1, { show, tags: Array.from({ length: count }, (_, i) => `${i}`) })

  describe.each([
    { what: 'a long key and many items, which would take 3 GB', id: text(300_000), row: tagged(10_000) },
    { what: 'a long field and many items, which would take 3 GB', id: 'x', row: tagged(10_000, text(300_000)) },
    { what: 'more items than one turn can index', id: 'x', row: tagged(10_001) },
  ])('and a row with $what', ({ id, row }) => {
    const why = /^The row "x+" does not fit in the index of show, tags/

    it('no command writes it', () => {
      const { endOf } = running({ rows })
      for (const command of [rows.put([id, row]), rows.replaced([id, row])])
        expect(endOf(command)).toMatchObject({ _tag: 'Threw', message: expect.stringMatching(why) })
    })

    it('no migration writes it', () => {
      const { restart, store, warnings } = running({ rows })
      for (const one of ids) restart(one, { version: 2, migrations: { 2: () => ({ rows: tableFrom([[id, row]]) }) } })
      expect(store('n1').getState().rows.size).toBe(0)
      expect(warnings).toContainEqual(expect.stringContaining('does not fit in the index of show, tags'))
    })

    it.each([1, 2])('a new index of version %i names it at each search, until it is shorter', (version) => {
      const { endOf, restart, store, sizes } = running({ rows: plain }, { snapshots: { everyEntries: 1 } })
      endOf(plain.put([id, row]))
      const waiting = version === 1 ? {} : ({ migrations: { 2: () => undefined as never }, activation: 'manual' } as const)
      for (const one of ids) restart(one, { slices: { rows }, version, ...waiting })
      const found = () => (store('n2').getState().rows as Table<Booking, { tagged: [string] }>).by('tagged', ['a']).size
      expect(found).toThrow(why)
      expect(endOf(rows.put(['other', tagged(1)]))._tag).toBe('Reduced')
      endOf(rows.put([id, tagged(2)]))
      expect([found(), sizes().length]).toEqual([3, 1])
    })
  })

  it('count for the limit, and for the warning about the heap', () => {
    const ends = [plain, rows].map((one) => {
      const { endOf, warnings } = running({ rows: one }, { maxStateBytes: 8_000, heap: heapOf(24_000) })
      const tags = [40, 41].map((length) => endOf(one.put([text(length), tagged(100)]))._tag)
      return [...tags, warnings.some((warning) => warning.includes('--max-old-space-size'))]
    })
    expect(ends).toEqual([
      ['Reduced', 'Reduced', false],
      ['Reduced', 'Overloaded', true],
    ])
  })

  it('are not built if they are new and could fill the heap: the server says so, and starts again without them', () => {
    const { endOf, restart, store } = running({ rows: plain }, { heap: heapOf(60_000), snapshots: { everyEntries: 1 } })
    endOf(plain.put([text(100), tagged(500)]))
    restart('n2', { slices: { rows } })
    expect(last(store('n2').stopped$)).toMatchObject({ message: expect.stringContaining('With the new indexes of this code') })
    restart('n2')
    expect(store('n2').getState().rows.size).toBe(1)
  })

  it.each(['replays', 'follows'])('that are new stop a server which %s commands, before they fill its heap', (how) => {
    const { endOf, restart, followers, store } = running({ rows: plain }, { heap: heapOf(60_000) })
    const { id } = followers()[0]!
    if (how === 'follows') restart(id, { slices: { rows } })
    endOf(plain.put([text(100), tagged(500)]))
    if (how === 'replays') restart(id, { slices: { rows } })
    expect(last(store(id).stopped$)).toMatchObject({ message: expect.stringContaining('With the new indexes of this code') })
  })

  it('that took the state beyond its limit are not built at a server whose heap they could fill', () => {
    const { endOf, restart, followers, leader, run, store } = running(
      { rows: plain },
      { maxStateBytes: 20_000, snapshots: { everyEntries: 1 } },
    )
    endOf(plain.put([text(100), tagged(500)]))
    const [large, small] = followers().map(({ id }) => id)
    restart(large!, { slices: { rows } })
    leader().raft.transferLeadership(large)
    run(5_000)
    endOf(plain.put(['key', tagged(0)]))
    restart(small!, { slices: { rows }, heap: heapOf(60_000) })
    expect(last(store(small!).stopped$)).toMatchObject({ message: expect.stringContaining('With the new indexes of this code') })
  })

  it('count as the leader has them, also at servers with other ones', () => {
    const { endOf, restart, followers, leader, run, sizes } = running({ rows: plain }, { snapshots: { everyEntries: 1 } })
    endOf(plain.put(['key', tagged(2)]))
    const [before] = sizes()
    const [newer, older] = followers().map(({ id }) => id)
    restart(newer!, { slices: { rows } })
    expect(sizes()).toEqual([before])
    leader().raft.transferLeadership(newer!)
    run(2_000)
    restart(older!)
    expect(sizes()).toEqual([before! + 2 * 'ta\tt0\tkey\t\n'.length])
    expect(endOf(plain.put([text(2_000), tagged(1_000)]))._tag).toBe('Threw')
    endOf(plain.put(['other', tagged(5)]))
    expect(sizes()).toHaveLength(1)
  })
})
