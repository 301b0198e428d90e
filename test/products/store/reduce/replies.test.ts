import { describe, expect, it } from '@jest/globals'
import * as t from 'io-ts'
import { atOnce } from '../../../../src/timeSlices.js'
import { logIndex, term } from '../../../../src/raft/ids.js'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import { utf8 } from '../../../../streams/wire/codec.js'
import { answer, decline, slice } from '../../../../streams/store.js'
import { RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'
import { emptyReplica, type ReplicaState } from '../../../../src/products/store/log/replica.js'
import { restoreReplica, snapshotOf } from '../../../../streams/products/store/log/snapshots.js'
import { record } from '../../kv/server/cluster.js'
import { ids, storeCluster } from '../cluster.js'
import { applyEntries } from '../../../../src/products/store/log/apply.js'
import { withPatches } from './patches.js'

const slots = slice({
  name: 'slots',
  initial: { tries: 0, by: {} as Record<string, { user: string | null }> },
  reducers: (reducer) => ({
    booked: reducer(t.string, (draft, slot, { user }) => {
      draft.tries++
      if (draft.by[slot] !== undefined) return decline({ takenBy: draft.by[slot] })
      draft.by[slot] = { user }
      return answer(draft.by)
    }),
    reset: reducer((draft) => answer(draft.tries, { tries: 0, by: {} })),
    unfit: reducer(t.boolean, (draft, isLong) => answer(++draft.tries && isLong ? 'x'.repeat(70_000) : new Date(0))),
  }),
})

const rootReducer = new RootReducer({ slots })
const rules = { rootReducer, version: 2, migrations: {} }
const applied = (replica: ReplicaState, ...entries: ReadonlyArray<object>) =>
  applyEntries(
    rules,
    replica,
    entries.map((entry, i) => ({
      index: logIndex(replica.appliedIndex + i + 1),
      term: term(1),
      command: utf8.encode(JSON.stringify(entry)),
    })),
  )
const begin = { _tag: 'Begin', version: 1, initial: rootReducer.initial }
const booking = { _tag: 'Reduce', session: 2, serial: 0, commands: [slots.booked('a')] }

describe('a reducer replies', () => {
  it('with an answer or a reason, at any server, and a declined command changes nothing', async () => {
    const cluster = storeCluster({ slots })
    const stores = cluster.startAll()
    cluster.run(1_000)
    const [follower] = cluster.followers()
    const first = follower!.dispatch(slots.booked('a'), { user: 'Zoë' })
    const second = follower!.dispatch(slots.booked('a'))
    cluster.run(1_000)
    const index = await first.result()
    expect(await first.outcome()).toEqual({ _tag: 'Reduced', index, answer: { a: { user: 'Zoë' } } })
    expect(await second.outcome()).toEqual({ _tag: 'Declined', index, reason: { takenBy: { user: 'Zoë' } } })
    await expect(second.result()).rejects.toMatchObject({ reason: { _tag: 'Declined' }, mayBeApplied: false })
    for (const store of stores) expect(store.getState().slots).toEqual({ tries: 1, by: { a: { user: 'Zoë' } } })
  })

  it('and replaces its state', () => {
    const { state } = rootReducer.reduce(rootReducer.initial, slots.booked('a'), 1)
    expect(rootReducer.reduce(state, slots.reset(), 1)).toMatchObject({ state: rootReducer.initial, reply: { value: 1 } })
  })

  it.each([
    [false, 'the answer is an object of the class Date'],
    [true, 'A reply has at most 65536 characters'],
  ])('but not with a value that no server could keep: %s', (isLong, problem) => {
    expect(withPatches(rootReducer, rootReducer.initial, slots.unfit(isLong))).toEqual({
      state: rootReducer.initial,
      patches: [],
      problem: expect.stringContaining(problem),
    })
  })

  it('the same to a retry, also at a server that began with a snapshot', () => {
    const { store, results } = applied(emptyReplica(rootReducer), { ...begin, logFormat: 2 }, { _tag: 'Register' }, booking)
    const scheduler = new VirtualScheduler()
    const snapshot = record(snapshotOf(store, scheduler))
    scheduler.runUntil(10)
    const restored = atOnce(restoreReplica(snapshot.values[0]!, rules))
    expect(results[2]).toMatchObject({ replies: [{ value: { a: { user: null } } }] })
    expect(applied(restored, booking).results).toEqual([results[2]])
    expect([restored.logFormat, restored.clients.sessions.get(2 as never)]).toEqual([2, store.clients.sessions.get(2 as never)])
  })

  it('the same to a retry whose schema gave another payload', () => {
    const other = { ...booking, commands: [slots.booked('b')], hash: 7 }
    const { results } = applied(emptyReplica(rootReducer), begin, { _tag: 'Register' }, { ...booking, hash: 7 }, other)
    expect(results[3]).toBe(results[2])
  })
})

describe('a store that an older release began', () => {
  it('counts its sessions as that release does, until its version is raised', () => {
    const bytesAfter = (...entries: ReadonlyArray<object>) =>
      applied(emptyReplica(rootReducer), begin, { _tag: 'Register' }, ...entries, booking).store.clients.sessions.get(2 as never)!.bytes
    expect(bytesAfter()).toBe(80)
    expect(bytesAfter({ ...begin, _tag: 'Raise', version: 2, logFormat: 2 })).toBeGreaterThan(80)
  })

  it('takes users once all members know them, under the same version', () => {
    const cluster = storeCluster({ slots })
    const stores = ids.map((id) => cluster.make(id))
    for (const store of stores) {
      // This entry comes before the one that the leader proposes itself.
      store.raft.role$.subscribe((role) => role === 'Leader' && void store.raft.propose(utf8.encode(JSON.stringify(begin))))
      store.start()
    }
    cluster.run(1_000)
    const after = record(cluster.leader().dispatch(slots.booked('a'), { user: 'ann' }))
    cluster.run(1_000)
    expect(after.values).toMatchObject([{ answer: { a: { user: 'ann' } } }])
  })
})
