import { describe, expect, it, jest } from '@jest/globals'
import * as t from 'io-ts'
import type { StoreOptions } from '../../../../streams/products/store/options.js'
import { reducer } from '../../../../src/products/store/reduce/reducer.js'
import { slice } from '../../../../streams/products/store/define/slice.js'
import { last, record, text } from '../../kv/server/cluster.js'
import { ids, storeCluster } from '../cluster.js'
import { commandsFromNow } from '../../../given.js'

const stamps = slice({
  name: 'stamps',
  initial: [] as number[],
  reducers: { stamped: reducer(t.void, (draft: number[]) => void draft.push(1)), cleared: reducer(t.void, () => []) },
})

/** n1 leads. Each server gets its own number in place of the 1 that the leader has written. */
const clusterWith = (numbers: ReadonlyArray<number>, options: Partial<StoreOptions<{ stamps: typeof stamps }>> = {}) => {
  const cluster = storeCluster({ stamps }, options)
  for (const [i, id] of ids.entries()) cluster.tamperers.set(id, (entry) => entry.replace('"value":1', `"value":${numbers[i]}`))
  const stores = ids.map((id) => cluster.start(id, { electionPriority: id === 'n1' ? 100 : 0 }))
  stores[0]!.dispatch(stamps.stamped())
  return { ...cluster, stores }
}

describe('a replica that differs', () => {
  it('raises an alarm on the console by default, and the outvoted server serves no read and no command', () => {
    const warned = jest.spyOn(console, 'warn').mockImplementation(() => undefined)
    const { run, stores } = clusterWith([1, 1, 2])
    const heard = record(stores[0]!.hashAlarm$)
    run(62_000)
    expect(heard.values).toMatchObject([null, { servers: ['n3'], outvoted: ['n3'], message: expect.stringContaining('at n3 differs') }])
    expect(warned.mock.calls).toEqual([1, 2].map(() => [`rxraft: ${heard.values[1]!.message}`]))
    warned.mockRestore()
    const reads = stores.map((store) => record(store.read$((state) => state.stamps)))
    run(1_000)
    const ends = stores.map((store) => record(store.dispatch(stamps.stamped())))
    run(1_000)
    expect(reads.map(({ values }) => values)).toEqual([[[1]], [[1]], []])
    expect(ends.map(({ values }) => values[0]?._tag)).toEqual(['Reduced', 'Reduced', 'Stopped'])
  })

  it('stops no server if all differ', () => {
    const { run, stores } = clusterWith([1, 2, 3], { hashCheckMs: 1_000 })
    const heard = stores.map(({ hashAlarm$ }) => record(hashAlarm$))
    run(5_000)
    const ends = stores.map((store) => record(store.dispatch(stamps.stamped())))
    run(1_000)
    expect(heard.map(({ values }) => values.at(-1))).toMatchObject(ids.map(() => ({ servers: ids, outvoted: [] })))
    expect(ends.map(({ values }) => values[0]?._tag)).toEqual(['Reduced', 'Reduced', 'Reduced'])
  })

  it('stops the outvoted server, also after a restart, until its state is equal again', () => {
    const cluster = clusterWith([1, 1, 2], { hashCheckMs: 1_000 })
    const { run, stores } = cluster
    for (const { hashAlarm$ } of stores) hashAlarm$.subscribe()
    run(5_000)
    stores[0]!.dispatch(stamps.stamped())
    cluster.leader().raft.transferLeadership('n3')
    run(3_000)
    expect(cluster.leader().id).not.toBe('n3')
    expect(stores.map((store) => store.getState().stamps)).toEqual([[1, 1], [1, 1], [2]])

    cluster.crash('n3')
    const restarted = cluster.start('n3')
    const [heard, changes] = [record(restarted.hashAlarm$), record(restarted.patches$)]
    run(3_000)
    expect(last(restarted.dispatch(stamps.stamped()))).toEqual({ _tag: 'Stopped', message: heard.values[1]!.message })
    stores[0]!.dispatch(stamps.cleared())
    run(4_000)
    expect(heard.values.at(-1)).toBeNull()
    expect(changes.values).toMatchObject([{ command: null, patches: [{ path: [], value: { stamps: [] } }] }])
  })
})

it('an outvoted server claims no tick', async () => {
  const { run, stores } = clusterWith([1, 1, 2], { hashCheckMs: 1_000 })
  for (const { hashAlarm$ } of stores) hashAlarm$.subscribe()
  run(5_000)
  const claims = [stores[2]!.claimTick('cron', 5_000), stores[1]!.claimTick('other', 5_000)]
  run(1_000)
  expect(await Promise.all(claims)).toEqual([false, true])
})

it('a change that does not fit is reported, raises the alarm, and stops no server', () => {
  const said: string[] = []
  const { run, stores, tamperers, crash, start } = clusterWith([1, 1, 1], { hashCheckMs: 1_000, onTrouble: (text) => said.push(text) })
  run(2_000)
  tamperers.set('n3', (entry) => entry.replace('"path":[1]', '"path":[5,1]'))
  crash('n3')
  const [heard, stopped] = [record(stores[0]!.hashAlarm$), record(start('n3').stopped$)]
  stores[0]!.dispatch(stamps.stamped())
  run(5_000)
  expect(said).toEqual([expect.stringMatching(/^A change of stamps\/stamped \(entry \d+\) does not fit/)])
  expect([heard.values.at(-1)?.outvoted, stopped.values]).toEqual([['n3'], []])
})

it('a replica serves no read from the change on that does not fit, also after a restart', () => {
  const { run, stores, tamperers, crash, start } = clusterWith([1, 1, 1], { hashCheckMs: null, onTrouble: () => undefined })
  run(2_000)
  tamperers.set('n3', (entry) => entry.replace('"path":[1]', '"path":[5,1]'))
  stores[0]!.dispatch(stamps.stamped())
  for (let starts = 0; starts < 2; starts++) {
    crash('n3')
    const reads = [start('n3'), stores[1]!].map((store) => record(store.read$((state) => state.stamps)))
    run(2_000)
    expect(reads.map(({ values }) => values.length)).toEqual([0, 1])
  }
})

it('a healthy store is checked once, with entries that a former release applies without an effect', () => {
  const cluster = clusterWith([1, 1, 1], { hashCheckMs: 1_000, snapshots: { everyEntries: 2 } })
  cluster.run(500)
  const applied = record(commandsFromNow(cluster.store('n1').raft))
  cluster.run(10_000)
  cluster.crash('n2')
  const heard = record(cluster.start('n2').hashAlarm$)
  cluster.run(10_000)
  const checks = applied.values
    .map(({ command }) => JSON.parse(text(command).split('\n')[0]!) as object)
    .filter((entry) => 'hashCheck' in entry)
  expect(checks).toMatchObject([1, 2, 3, 4].map(() => ({ _tag: 'Expire', unusedSince: 0, limit: 0 })))
  expect(heard.values).toEqual([null])
})
