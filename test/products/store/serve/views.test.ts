import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { freeze, produce } from 'immer'
import { BehaviorSubject } from 'rxjs'
import { atOnce } from '../../../../src/timeSlices.js'
import { DependencyIndex } from '../../../../src/products/store/query/dependencyIndex.js'
import { runView } from '../../../../src/products/store/query/view.js'
import { TrackedRun } from '../../../../src/products/store/query/tracking.js'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import { resolvedServeStore } from '../../../../streams/products/store/serve/options.js'
import { ViewFeeds } from '../../../../streams/products/store/serve/views/viewFeeds.js'
import { emptyReplica } from '../../../../src/products/store/log/replica.js'
import { where } from '../../../../streams/ws.js'

interface Item {
  owner: string
  readers: string[]
}
interface State {
  list: Item[]
  map: Record<string, Item>
  byUser: Record<string, Item[]>
}

const name = fc.constantFrom('a', 'b', 'c')
const item = fc.record({ owner: name, readers: fc.array(name, { maxLength: 2 }) }).map((made) => ({ ...made }))
const edit = fc.oneof(
  fc.tuple(fc.nat(4), fc.nat(1), fc.array(item, { maxLength: 1 })).map(
    ([at, count, items]) =>
      (draft: State) =>
        void draft.list.splice(at, count, ...items),
  ),
  fc.constant((draft: State) => void draft.list.reverse()),
  fc.constant((draft: State) => void (draft.map = Object.fromEntries(Object.entries(draft.map).reverse()))),
  fc.tuple(name, item).map(
    ([key, one]) =>
      (draft: State) =>
        void (draft.map[key] = one),
  ),
  fc.tuple(name, item).map(
    ([key, one]) =>
      (draft: State) =>
        void (draft.byUser[key] ??= []).push(one),
  ),
  fc.tuple(fc.constantFrom('map', 'byUser'), name).map(
    ([slice, key]) =>
      (draft: State) =>
        void Reflect.deleteProperty(draft[slice], key),
  ),
)
const views: ReadonlyArray<(state: State) => object> = [
  (state) => ({ list: where(state.list, ['owner', 'readers'], 'a') }),
  (state) => ({ list: where(state.list, 'owner', state.map['a']?.readers ?? []) }),
  (state) => ({ map: where(state.map, 'owner', ['a', 'b']) }),
  (state) => ({ list: state.list.filter(({ owner }) => owner === 'a'), count: state.list.length }),
  (state) => Object.freeze({ byUser: Object.freeze({ a: state.byUser['a'] }) }),
  (state) => ({ ...state, list: [...(state.byUser['b'] ?? [])], byUser: {} }),
  (state) => ({ keys: Object.keys(state.map), has: ['a' in state.byUser, Object.hasOwn(state.byUser, 'b'), Boolean(state.byUser['c'])] }),
  (state) => ({ text: JSON.stringify(state.byUser) }),
]

const seenBy = (view: (state: State) => unknown, state: object) => {
  const run = new TrackedRun(state as never)
  return { seen: runView(run, view as never), reads: run.reads }
}

it('a view gives what it gives without tracking, and is run again whenever that changes', async () => {
  await fc.assert(
    fc.property(fc.constantFrom(...views), fc.array(edit, { minLength: 20, maxLength: 30 }), (view, edits) => {
      let state = freeze<State>({ list: [], map: {}, byUser: {} }, true)
      for (const change of edits) {
        const { seen, reads } = seenBy(view, state)
        expect(JSON.stringify(seen)).toBe(JSON.stringify(view(state)))
        const readers = new DependencyIndex<string>()
        for (const read of reads) readers.add(read, 'view')
        const next = produce(state, change)
        const shown = readers.findAffected(state, next).size === 0 ? seen : seenBy(view, next).seen
        expect(JSON.stringify(shown)).toBe(JSON.stringify(view(next)))
        for (const read of reads) readers.delete(read, 'view')
        expect(readers).toEqual(new DependencyIndex())
        state = next
      }
    }),
    { numRuns: 150 },
  )
})

it('`where` finds what `filter` finds', async () => {
  await fc.assert(
    fc.property(fc.array(item), fc.array(name), (list, names) => {
      const expected = list.filter(({ owner, readers }) => names.some((one) => one === owner || readers.includes(one)))
      expect(where(list, ['owner', 'readers'], names)).toEqual(expected)
    }),
  )
  expect(() => where([{ owner: undefined }], 'owner', undefined as never)).toThrow('`where` takes')
})

it.each([
  ['a promise', () => Promise.resolve({}), 'an object of the class Promise'],
  ['nothing', () => undefined, 'undefined'],
  ['a list', () => [], 'must return an object'],
  ['a Set', () => ({ list: new Set() }), 'an object of the class Set'],
  ['a change of the state', (state: State) => Object.assign(state.map, { a: 1 }), 'cannot change the state'],
])('a view fails with %s', (_, view, message) => {
  expect(() => seenBy(view, freeze({ map: {} }, true))).toThrow(message)
})

describe('1,000 pages of different users, with 20,000 items in all', () => {
  const users = Array.from({ length: 1_000 }, (_, i) => `u${i}`)
  const list = Array.from({ length: 20_000 }, (_, i): Item => ({ owner: users[i % 1_000]!, readers: [] }))
  const byUser = Object.fromEntries(users.map((id, i) => [id, list.filter((_, at) => at % 1_000 === i)]))
  const initial = freeze<State>({ list, map: Object.fromEntries(list.map((one, i) => [`k${i}`, one])), byUser }, true)

  /** What a change costs. The first user has two pages. */
  const costOf = (view: (state: State, id: string) => object, change: (draft: State) => unknown, count = 1_000) => {
    const cost = { views: 0, woken: [] as string[], bytes: 0, warnings: [] as string[] }
    const replica = emptyReplica({ initial: initial as never })
    const options = resolvedServeStore({
      authenticate: () => true,
      port: 0,
      scheduler: new VirtualScheduler(),
      view: (state, user) => (cost.views++, view(state as never, user!.id) as never),
      onTrouble: (warning) => cost.warnings.push(warning),
    })
    const feeds = new ViewFeeds(
      { replica$: new BehaviorSubject(replica), rootReducer: { initial }, clock: { isUsable: () => true } } as never,
      options,
      (what) => cost.warnings.push(what),
    )
    const page = { hello: { slices: Object.keys(initial) } as never, session: null, pump: () => undefined, close: () => undefined }
    const pages = ['u0', ...users.slice(0, count)].map((id) => ({ id, feed: feeds.join(page, { id }) }))
    for (const { feed } of pages) atOnce(feed.next())
    cost.views = 0
    feeds.update({ ...replica, state: produce(initial, (draft) => void change(draft)) as never })
    for (const { id, feed } of pages) {
      const text = feed.position < feed.end ? atOnce(feed.next()) : null
      if (text?._tag !== 'Changes') continue
      cost.woken.push(id)
      cost.bytes += text.message.length
    }
    return cost
  }

  it.each<[string, Parameters<typeof costOf>[0], Parameters<typeof costOf>[1]]>([
    ['a state by users', (state, id) => ({ byUser: { [id]: state.byUser[id] } }), (draft) => draft.byUser['u0']!.shift()],
    ['one list', (state, id) => ({ list: where(state.list, 'owner', id) }), (draft) => (draft.list = list.slice(1))],
    ['one map', (state, id) => ({ map: where(state.map, 'owner', id) }), (draft) => delete draft.map['k0']],
    [
      'a copy of the state',
      (state, id) => ({ ...state, list: [], map: {}, byUser: { [id]: state.byUser[id] } }),
      (draft) => draft.byUser['u0']!.pop(),
    ],
  ])('%s: a change runs one view, and wakes the pages of its user', (_, view, change) => {
    const { bytes, ...cost } = costOf(view, change)
    expect(cost).toEqual({ views: 1, woken: ['u0', 'u0'], warnings: [] })
    expect(bytes).toBeLessThan(2 * 180)
  })

  it('a shared item concerns its readers', () => {
    const cost = costOf(
      (state, id) => ({ list: where(state.list, ['owner', 'readers'], id) }),
      (draft) => draft.list[7]!.readers.push('u8'),
    )
    expect(cost).toMatchObject({ views: 2, woken: ['u7', 'u8'] })
  })

  it('a view that filters the list is right, and causes a warning', () => {
    const cost = costOf(
      (state, id) => ({ list: state.list.filter(({ owner }) => owner === id) }),
      (draft) => draft.list.pop() && draft.list[7]!.readers.push('u8'),
      101,
    )
    expect(cost).toMatchObject({ views: 101, woken: ['u7'], warnings: [expect.stringContaining('use `where`')] })
  })
})
