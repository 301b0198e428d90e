import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import { memoryNetwork, memoryStorage } from '../../../../streams/index.js'
import { storeContents } from '../../../../streams/products/store/archive/backupContents.js'
import { createStore, mapRows, type Migration, slice, type StoreOptions, type Table, table } from '../../../../streams/store.js'
import { internalsOfStore } from '../../../../streams/products/store/internals.js'
import { last, record } from '../../kv/server/cluster.js'
import { seededRandom } from '../../../virtualTime.js'
import { heapOf } from '../../../../src/products/store/log/heap.js'
import { counter, running } from '../cluster.js'

/* Nothing walks a whole table in one turn. Work is counted in the characters that are parsed, written or decoded. */

interface Row {
  owner: number
  text: string
}
const [rowCount, rowsPerCommand, text] = [20_000, 200, 'x'.repeat(100)]
const whole = rowCount * text.length

const rows = slice({
  name: 'rows',
  initial: table<Row>().index('owner'),
  reducers: (reducer) => ({
    grown: reducer((draft) => {
      const { size } = draft
      for (let i = 0; i < rowsPerCommand; i++) draft.set(`${size + i}`, { owner: i, text })
    }),
    moved: reducer((draft) => void draft.get('7')!.owner++),
  }),
})

let characters = 0

/** Counts the texts that a method takes or gives. A spy of jest would keep them all. */
const count = (owner: object, name: string): void => {
  const method = Reflect.get(owner, name) as (...args: unknown[]) => unknown
  function counting(this: unknown, ...args: unknown[]): unknown {
    const result = method.apply(this, args)
    characters += [args[0], result].find((one) => typeof one === 'string')?.length ?? 0
    return result
  }
  beforeAll(() => void Reflect.set(owner, name, counting))
  afterAll(() => void Reflect.set(owner, name, method))
}

describe('with a large table', () => {
  for (const name of ['parse', 'stringify']) count(JSON, name)
  for (const name of ['encode', 'encodeInto']) count(TextEncoder.prototype, name)
  count(TextDecoder.prototype, 'decode')

  // Time slices end by the wall clock, so that follows the work.
  const scheduler = Object.assign(new VirtualScheduler(), { wallNow: () => characters / 10_000 })
  const storage = memoryStorage(['n1'])
  const start = (options: Partial<StoreOptions<{ rows: typeof rows }>> = {}) => {
    const network = memoryNetwork({ scheduler }).join('n1')
    const started = createStore({
      id: 'n1',
      network,
      storage,
      scheduler,
      random: seededRandom(1),
      slices: { rows },
      hashCheckMs: 500,
      ...options,
    })
    started.start()
    return started
  }
  let store: ReturnType<typeof start>
  const restart: (...options: Parameters<typeof start>) => void = (options) => {
    store.kill()
    store = start(options)
  }

  /** The work of an act and of the next two seconds: in all, and in the longest turn. */
  const workOf = async (act: () => unknown) => {
    const [begin, until] = [characters, scheduler.now() + 2_000]
    let [before, longest] = [begin, 0]
    act()
    do {
      await Promise.resolve()
      longest = Math.max(longest, characters - before)
      before = characters
    } while (scheduler.step(until))
    return { all: characters - begin, longest }
  }
  const expectTimeSlices = async (act: () => unknown): Promise<void> => {
    const { all, longest } = await workOf(act)
    expect(all).toBeGreaterThan(whole)
    expect(longest).toBeLessThan(whole / 5)
  }

  beforeAll(async () => {
    store = start()
    for (let i = 0; i < rowCount / rowsPerCommand; i++) store.dispatch(rows.grown())
    await workOf(() => undefined)
  }, 60_000)

  it('a command, its selectors, its patches and a hash check cost the changed row', async () => {
    const selected = record(store.select((state) => [state.rows, state.rows.range('owner')]))
    const [patched, predicted] = [record(store.patches$), record(store.optimistic$)]
    expect((await workOf(() => store.dispatch(rows.moved()))).all).toBeLessThan(whole / 200)
    expect([selected, patched, predicted].map(({ values }) => values.length)).toEqual([2, 1, 3])
    expect(internalsOfStore(store).replica$.value.isChecked).toBe(true)
  })

  it('a replay of the log and a snapshot take many turns', async () => {
    await expectTimeSlices(() => restart({ snapshots: { everyEntries: 1 } }))
    expect(last(store.raft.state$)!.log.base.index).toBeGreaterThan(0)
  })

  it('so does a restart from that snapshot', () => expectTimeSlices(restart))

  it('so does a backup', () => expectTimeSlices(() => storeContents(store, internalsOfStore(store), {})))

  it('so does a reader of changes', () => expectTimeSlices(() => store.changes().subscribe()))

  it('so does a migration, also with a selector that compares the two tables', async () => {
    const migration: Migration = (state) => ({ rows: mapRows(state['rows'] as Table<Row>, (row) => ({ ...row, text: `${text}!` })) })
    await expectTimeSlices(() => {
      restart({ version: 2, migrations: { 2: migration } })
      store.select((state) => state.rows.by('owner', 1)).subscribe()
    })
    expect(store.getState().rows.get('1')!.text).toBe(`${text}!`)
  })
})

it('a restart replays at most five seconds of entries, and snapshots are no more frequent than that needs', () => {
  let wallMs = 0
  const { scheduler, restart, endOf, store } = running({ counter })
  // Each command that is applied asks the heap for room.
  const heap = { ...heapOf(Infinity), checkRoom: () => void (wallMs += 500) }
  Object.assign(scheduler, { wallNow: () => wallMs })
  restart('n1', { heap })
  const { values } = record(store('n1').raft.state$)
  for (let i = 1; i < 34; i++) endOf(counter.added(1))
  expect(new Set(values.map(({ log }) => log.base.index).filter((index) => index > 0)).size).toBe(3)
  wallMs = 0
  restart('n1', { heap })
  expect([wallMs, store('n1').getState().counter]).toEqual([500 * (34 % 10), 33])
})
