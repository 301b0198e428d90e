import type { BeginHistory } from './command.js'
import { leftBehind, noDivisions } from './division/state.js'
import { emptyHistory } from './history.js'
import { type HistoryId, type Revision, revision } from './ids.js'
import { Layer } from './layer.js'
import { allKeys, type Shard } from './part.js'
import { sizeOfResult } from './result.js'
import { noClients } from '../service/sessions.js'
import { addRevision, callOff, type Draft, fork, seal, type KvStore, sweeping } from './store.js'
import { atOnce } from '../service/timeSlices.js'
import { emptyTree } from './tree.js'

/**
 * The distance between the last number of a copy and the first number of the new history. Clients may know later
 * numbers than the copy has, and none of them comes again: 1,600 writes a second make fewer in a week.
 */
const leap = 1_000_000_000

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
  if (anew && draft.historyId !== id) leaveHistory(draft)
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
 * @example
 * import { either } from 'fp-ts'
 *
 * const restored = either.map(endHistory)(decodeSnapshot(encodeSnapshot(kvServer.store())))
 */
export const endHistory = (store: KvStore, shard: Shard = allKeys): KvStore => {
  const draft = fork(store)
  dropLeftBehind(draft)
  draft.shard = shard
  draft.appliedIndex += leap
  leaveHistory(draft)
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

const leaveHistory = (draft: Draft): void => {
  const { outgoing } = draft.divisions
  if (outgoing?._tag === 'Copying') callOff(draft, outgoing.group, 'Recovered')
  draft.historyId = null
  draft.alarms = []
  draft.hashCheck = null
  draft.clients = noClients(sizeOfResult, emptyTree)
  leapTo(draft, revision(draft.revision + leap))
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
