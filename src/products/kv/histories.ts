import { clockCount, countsPerMs } from '../../raft/clockCount.js'
import type { BeginHistory } from './command.js'
import { leftBehind, noDivisions } from './division/state.js'
import { emptyHistory } from './history.js'
import { type HistoryId, type Revision, revision } from './ids.js'
import { Layer } from './layer.js'
import { allKeys, type Shard } from './part.js'
import { sizeOfResult } from './result.js'
import { noClients } from '../service/sessions.js'
import { addRevision, callOff, type Draft, fork, seal, type KvStore, sweeping } from './store.js'
import { atOnce } from '../../timeSlices.js'
import { emptyTree } from './tree.js'

/**
 * The distance between the last number of a copy and the first number of the new history, unless the clock gives that
 * number. Clients may know later numbers than the copy has, and none of them comes again: 1,600 writes a second make
 * fewer in a week.
 */
const leap = 1_000_000_000

const countsPerSecond = 1_000 * countsPerMs

/** The field `anew` of a recovery at this time. */
export const anewAt = (wallMs: number): Revision => revision(clockCount(wallMs))

/** True if a request names another history than that of the store. */
export const isOther = ({ historyId }: Pick<KvStore, 'historyId'>, named: HistoryId | undefined): boolean =>
  named !== undefined && named !== historyId

/** Names the history of a store that has none, or begins another one. */
export const beginHistory = (
  draft: Draft,
  { id, anew, prefix }: BeginHistory,
): { readonly history: HistoryId; readonly revision: Revision } => {
  // Only the last piece of its copy lets a new group begin.
  if (draft.divisions.incoming !== null) return { history: id, revision: draft.revision }
  // The same command may stand in the log twice.
  if (anew !== false && draft.historyId !== id) leaveHistory(draft, anew === true ? 0 : anew)
  if (prefix !== undefined && draft.historyId === null) draft.shard = { prefix, given: [] }
  draft.historyId ??= id
  return { history: draft.historyId, revision: draft.revision }
}

/**
 * The store with which another cluster can begin, such as one that is restored from a backup. It has the same keys, and
 * nothing else that a client of the former cluster could rely on: no sessions, no idempotency keys, and only the
 * present revision. That revision and `appliedIndex` leap far ahead, so that no old revision and no old session gets
 * another meaning. It has no `historyId`: the first leader of the new cluster begins a history. It holds all keys, or
 * those of `shard`.
 *
 * With `wallMs`, the time of the restore, the revision comes from the clock. So fencing tokens also rise at a second
 * restore of one backup. Each later second gives a higher `appliedIndex`, so one index still names one store.
 */
export const endHistory = (store: KvStore, shard: Shard = allKeys, wallMs = 0): KvStore => {
  const seconds = Math.floor(clockCount(wallMs) / countsPerSecond)
  const draft = fork(store)
  dropLeftBehind(draft)
  draft.shard = shard
  draft.appliedIndex += leap + seconds
  leaveHistory(draft, seconds * countsPerSecond)
  // The new cluster uses the numbers of groups anew.
  if (draft.divisions !== noDivisions) draft.divisions = { ...noDivisions }
  return seal(draft)
}

/** The backup of the new group has these keys. */
const dropLeftBehind = (draft: Draft): void => {
  const range = leftBehind(draft)
  if (range === null) return
  atOnce(sweeping(draft, new Layer(draft.keys.copy()), range))
  draft.pending = []
  draft.divisions = { ...draft.divisions, outgoing: null }
}

const leaveHistory = (draft: Draft, ofClock: number): void => {
  const { outgoing } = draft.divisions
  if (outgoing?._tag === 'Copying') callOff(draft, outgoing.group, 'Recovered')
  draft.historyId = null
  draft.alarms = []
  draft.hashCheck = null
  draft.clients = noClients(sizeOfResult, emptyTree)
  leapTo(draft, revision(ofClock > draft.revision ? ofClock : draft.revision + leap))
}

/** Goes on with a later revision that has no changes. All before it count as compacted. */
export const leapTo = (draft: Draft, next: Revision): void => {
  draft.revision = revision(next - 1)
  draft.compactRevision = next
  draft.history = { ...emptyHistory(draft.compactRevision), base: draft.history.base }
  draft.checkpoints = []
  draft.changesSinceCheckpoint = 0
  addRevision(draft)
}
