import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import * as t from 'io-ts'
import { diff } from '../../../../src/values/diff.js'
import { applyPatches, decline, shallow, slice, type SliceDraft, type Table } from '../../../../streams/store.js'
import { loadingState, type PageState, receiveChanges, receiveSnapshot } from '../../../../streams/products/store/page/pageState.js'
import { RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'
import type { State } from '../../../../src/values/state.js'
import { digestOf } from '../../../../src/values/digest.js'
import { emptyReplica } from '../../../../src/products/store/log/replica.js'
import { measureOf } from '../../../../src/values/measure.js'
import { indexesOf, withCountedIndexes } from '../../../../src/products/store/table/counted.js'
import { fromJson, stateToJson, toJsonChunks } from '../../../../src/values/json.js'
import { atOnce } from '../../../../src/timeSlices.js'
import { after, type Booking, box, restored } from './box.js'

/* A table beside a plain `Map` and `filter`: through reducers, declined commands, snapshots, and patches at a page. */

type Box = ReturnType<typeof stateOf>
const stateOf = (state: State) => state['box'] as typeof initial
const {
  initial: { box: given },
} = new RootReducer({ box })
const initial = given as { bookings: Table<Booking, { owner: string; tags: string; place: [string] | [string, number] }>; sold: number }

const key = fc.oneof(
  fc.constantFrom('', '__proto__', 'constructor', '$bytes', '10', '9', 'a\tb', 'a\nb', 'é', '😀', '\ud800'),
  fc.string({ maxLength: 2 }),
)
const owner = fc.constantFrom('ann', 'anna', 'bén', '')
const row = fc.record(
  {
    owner: fc.option(owner),
    show: fc.constantFrom('a', 'b'),
    seat: fc.constantFrom(-1, 0, 0.5, 2, 10),
    tags: fc.array(fc.constantFrom('x', 'y'), { maxLength: 3 }),
    note: fc.nat(900).map((length) => 'n'.repeat(length)),
  },
  { noNullPrototype: true },
)
const step = fc.oneof(
  { weight: 6, arbitrary: fc.record({ set: key, row }, { noNullPrototype: true }) },
  { weight: 3, arbitrary: fc.record({ give: key, owner }, { noNullPrototype: true }) },
  { weight: 2, arbitrary: fc.record({ tag: key }, { noNullPrototype: true }) },
  { weight: 2, arbitrary: fc.record({ remove: key }, { noNullPrototype: true }) },
  { weight: 1, arbitrary: fc.record({ removeOf: owner }, { noNullPrototype: true }) },
  { weight: 2, arbitrary: fc.record({ count: owner }, { noNullPrototype: true }) },
)
type Step = typeof step extends fc.Arbitrary<infer One> ? One : never
const command = fc.record({
  steps: fc.array(step, { maxLength: 6 }),
  end: fc.constantFrom('keep', 'keep', 'keep', 'keep', 'decline', 'throw'),
  isCleared: fc.nat(30).map((n) => n === 0),
  isRestored: fc.nat(5).map((n) => n === 0),
})

/** The same steps for a table's draft and for a map. */
const perform = (draft: Pick<SliceDraft<Box>, 'sold'>, rows: Pick<Map<string, Booking>, 'get' | 'delete'>, one: Step, how: How): void => {
  if ('set' in one) how.set(one.set, { ...one.row, tags: [...one.row.tags] })
  else if ('give' in one) Object.assign(rows.get(one.give) ?? {}, { owner: one.owner })
  else if ('tag' in one) rows.get(one.tag)?.tags.push('z')
  else if ('remove' in one) rows.delete(one.remove)
  else if ('removeOf' in one) for (const id of how.idsOf(one.removeOf)) rows.delete(id)
  else draft.sold += [...how.idsOf(one.count)].length
}
interface How {
  set(id: string, row: Booking): void
  idsOf(owner: string): Iterable<string>
}

const any = slice({
  name: 'box',
  initial,
  reducers: (reducer) => ({
    ran: reducer(t.unknown, (draft, payload) => {
      const { steps, end, isCleared } = payload as { steps: Step[]; end: string; isCleared: boolean }
      const { bookings } = draft
      if (isCleared) bookings.clear()
      const how: How = { set: (id, next) => bookings.set(id, next), idsOf: (name) => bookings.by('owner', name).keys() }
      for (const one of steps) perform(draft, bookings, one, how)
      if (end === 'throw') throw new Error('no')
      return end === 'decline' ? decline('no') : undefined
    }),
  }),
})

const sorted = (rows: Map<string, Booking>): [string, Booking][] => [...rows].sort(([a], [b]) => (a < b ? -1 : 1))

const expectRows = ({ bookings }: Box, model: Map<string, Booking>): void => {
  const all = sorted(model)
  const bySeat = all.filter(([, { show }]) => show === 'a').sort(([, a], [, b]) => a.seat - b.seat)
  const paged: [string, Booking][] = []
  for (let next: string | null | undefined; next !== null;) {
    const page = bookings.by('place', ['a'], { limit: 2, reverse: true, after: next })
    paged.push(...page)
    next = page.next
  }
  const seen = {
    all: [...bookings],
    size: bookings.size,
    gotten: all.map(([id]) => [id, bookings.get(id)]),
    ann: [...bookings.by('owner', 'ann')],
    tagged: [...bookings.by('tags', 'z')],
    keys: [...bookings.range({ from: '9', to: 'a\nb' })],
    seats: [...bookings.range('place', { from: ['a', 0], to: ['a', 10] })],
    paged,
  }
  expect(JSON.stringify(seen)).toBe(
    JSON.stringify({
      all,
      size: all.length,
      gotten: all,
      ann: all.filter(([, one]) => one.owner === 'ann'),
      tagged: all.filter(([, { tags }]) => tags.includes('z')),
      keys: all.filter(([id]) => id >= '9' && id < 'a\nb'),
      seats: bySeat.filter(([, { seat }]) => seat >= 0 && seat < 10),
      paged: [...bySeat].reverse(),
    }),
  )
}

it('a table is a map with filters, at a server, after a snapshot, after its patches and at a page', async () => {
  const rootReducer = new RootReducer({ box: any })
  const rules = { rootReducer, version: 1, migrations: {} }
  const indexes = indexesOf(rootReducer.tables)
  const begin = { _tag: 'Begin', version: 1, initial: rootReducer.initial, logFormat: 3, tables: [['box', 'bookings']], indexes }
  const header = {
    _tag: 'Snapshot',
    history: 'h',
    appliedIndex: 2,
    version: 1,
    place: null,
    reduced: null,
    hasSession: true,
    parts: 1,
  } as const
  const pageOf = (state: State): PageState =>
    receiveSnapshot(loadingState({}), { ...header, text: atOnce(toJsonChunks(state, 4)).join('') }, null, rootReducer.tables)
  await fc.assert(
    fc.property(fc.array(command, { maxLength: 30, size: 'max' }), (commands) => {
      let replica = after(rules, emptyReplica(rootReducer), begin, { _tag: 'Register' })
      let [page, copy, model] = [pageOf(replica.state), replica.state, { rows: new Map<string, Booking>(), sold: 0 }]
      commands.forEach((payload, i) => {
        const [before, rowsBefore] = [replica, model.rows]
        replica = after(rules, replica, { _tag: 'Reduce', session: 2, serial: i + 1, commands: [any.ran(payload)] })
        if (payload.end === 'keep') {
          const next = (model = { sold: model.sold, rows: payload.isCleared ? new Map<string, Booking>() : structuredClone(model.rows) })
          const idsOf = (name: string): string[] => [...next.rows].filter(([, one]) => one.owner === name).map(([id]) => id)
          for (const one of payload.steps) perform(next, next.rows, one, { set: (id, added) => next.rows.set(id, added), idsOf })
        }
        expect(payload.end === 'keep' || replica.state === before.state).toBe(true)

        const ofAnn = (rows: Map<string, Booking>): string => JSON.stringify(sorted(rows).filter(([, one]) => one.owner === 'ann'))
        const [was, is] = [before, replica].map(({ state }) => stateOf(state).bookings.by('owner', 'ann'))
        expect(shallow(was, is)).toBe(ofAnn(rowsBefore) === ofAnn(model.rows))

        copy = applyPatches(copy, replica.changes[0]!.patches())
        const patches = fromJson(stateToJson(diff(before.state['box'], replica.state['box'], ['box']))) as never
        page = receiveChanges(page, [{ place: { index: i, term: 1 }, batch: { session: 0, serial: 0 }, patches }], null, rootReducer.tables)
        const kept = replica
        if (payload.isRestored) {
          replica = restored(rules, kept)
          page = pageOf(replica.state)
        }
        expect([replica.stateBytes, digestOf(replica.state)]).toEqual([kept.stateBytes, digestOf(kept.state)])
        expect(measureOf(atOnce(withCountedIndexes(indexes, page.state))).bytes).toBe(replica.stateBytes)
        for (const state of [replica.state, copy, page.state]) expectRows(stateOf(state), model.rows)
        expect(stateOf(page.state).sold).toBe(model.sold)
      })
    }),
    { numRuns: 60 },
  )
})
