import { atOnce } from '../../../timeSlices.js'
import { encodeEntry, encodeRequest, hashOfBatch, reduceEntry } from '../log/entry.js'
import type { StoreCommand } from '../format/command.js'
import { supports } from '../../../values/formats.js'
import type { ReplicaState } from '../log/replica.js'
import type { RootReducer } from '../reduce/rootReducer.js'
import { type LeaderContext, reduceBatches } from './reduce.js'

/** The end of a log that no server has open. */
export interface LogEnd {
  /** The replica after all entries. */
  readonly replica: ReplicaState
  readonly lastIndex: number
}

/**
 * The entries that execute commands at the end of such a log, in the format that is in force there. A recovery appends
 * them in place of a leader. It has no clock, so the reducers must not read `now`.
 */
export const reduceOffline = (
  rootReducer: RootReducer,
  { replica, lastIndex }: LogEnd,
  commands: ReadonlyArray<StoreCommand>,
): ReadonlyArray<Uint8Array> => {
  const register = encodeEntry({ _tag: 'Register' })
  const session = lastIndex + 1 // The id of a session is the index of its `Register`.
  const entry = reduceEntry({ session, serial: 0, commands })
  if (!supports(replica, 'changes')) return [register, encodeEntry(entry)]
  const leader: LeaderContext = {
    id: 'the recovery',
    // No real leader has term 0, so the id of the entry is unique.
    term: 0,
    nextNumber: () => session,
    rootReducer,
    reduce: rootReducer.reduce,
    replica: () => replica,
    isSlow: () => false,
    now: () => 0,
    maxCommandBytes: Infinity,
    maxInflightBytes: Infinity,
    maySplit: false,
  }
  const batch = { ...entry, hash: hashOfBatch(entry) }
  const reduced = atOnce(reduceBatches(leader, [{ from: leader.id, batch, text: encodeRequest(batch) }], replica))
  return [register, ...reduced.flatMap(({ chunks }) => chunks)]
}
