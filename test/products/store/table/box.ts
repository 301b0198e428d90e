import * as t from 'io-ts'
import { atOnce } from '../../../../src/timeSlices.js'
import { logIndex, term } from '../../../../src/raft/ids.js'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import { utf8 } from '../../../../streams/wire/codec.js'
import { answer, decline, slice, table } from '../../../../streams/store.js'
import type { MachineConfig, ReplicaState } from '../../../../src/products/store/log/replica.js'
import { restoreReplica, snapshotOf } from '../../../../streams/products/store/log/snapshots.js'
import { stateToJson } from '../../../../src/values/json.js'
import { record } from '../../kv/server/cluster.js'
import { applyEntries } from '../../../../src/products/store/log/apply.js'

export interface Booking {
  owner: string | null
  show: string
  seat: number
  tags: string[]
  note?: string
}

export const Booking = t.type({ owner: t.union([t.string, t.null]), show: t.string, seat: t.number, tags: t.array(t.string) })

export const booking = (owner: string | null, seat = 1, rest: Partial<Booking> = {}): Booking => ({
  owner,
  show: 'a',
  seat,
  tags: [],
  ...rest,
})

export const box = slice({
  name: 'box',
  initial: { bookings: table<Booking>().index('owner').index('tags').index('place', ['show', 'seat']), sold: 0 },
  reducers: (reducer) => ({
    put: reducer(t.array(t.tuple([t.string, Booking])), ({ bookings }, rows) => {
      for (const [id, row] of rows) bookings.set(id, row)
    }),
    given: reducer(t.tuple([t.string, t.string]), (draft, [id, owner]) => {
      const row = draft.bookings.get(id)
      if (row === undefined) return decline('unknown')
      row.owner = owner
      draft.sold++
      return answer(draft.bookings.by('owner', owner).size)
    }),
    removed: reducer(t.string, ({ bookings }, id) => answer(bookings.delete(id))),
    noted: reducer(t.tuple([t.string, t.string]), ({ bookings }, [id, note]) => void (bookings.get(id)!.note = note)),
  }),
})

/** The replica after more entries, each at the next index. */
export const after = (rules: MachineConfig, replica: ReplicaState, ...entries: ReadonlyArray<object>): ReplicaState => {
  const msgs = entries.map((entry, i) => ({
    index: logIndex(replica.appliedIndex + 1 + i),
    term: term(1),
    command: utf8.encode(stateToJson(entry)),
  }))
  return applyEntries(rules, replica, msgs).store
}

export const bytesOf = (replica: ReplicaState): Uint8Array => {
  const scheduler = new VirtualScheduler()
  const { values } = record(snapshotOf(replica, scheduler))
  scheduler.runUntil(10)
  return values[0]!.data
}

/** The replica of a server that began with its snapshot. */
export const restored = (rules: MachineConfig, replica: ReplicaState): ReplicaState =>
  atOnce(restoreReplica({ index: logIndex(replica.appliedIndex), data: bytesOf(replica) }, rules))
