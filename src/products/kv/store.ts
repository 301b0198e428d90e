import type { KvResult } from './result.js'
import { type Auth, noAuth } from './auth/state.js'
import { calledOff, type CallOffReason, type Divisions, noDivisions } from './division/state.js'
import { type Edit, pastSizeOfAll, type Sweep } from './edit.js'
import type { KeysCheck } from './keysCheck.js'
import { append, dropBelow, emptyHistory, firstThatFits, type History } from './history.js'
import { type HistoryId, nextRevision, type Revision, revision } from './ids.js'
import type { Key, KeyRange } from '../service/key.js'
import { type KeyChange, type KeyValue, overheadBytes, sizeOf } from './keyValue.js'
import type { Layer } from './layer.js'
import { forkLeases, type LeaseTable, moveKey, noLeases, sealLeases } from './leaseTable.js'
import { type KvLimits, limitsFrom } from './limits.js'
import { type Checkpoint, checkpointChanges, type KeyVersions } from './past.js'
import { PersistentTree } from '../service/persistentTree.js'
import { sizeOfResult } from './result.js'
import { type Clients, forkClients, noClients, sealClients } from '../service/sessions.js'
import { byString } from '../service/order.js'
import { allKeys, type Shard } from './part.js'
import type { TimeSliced } from '../../timeSlices.js'
import { emptyTree, pagesOf, pairsPerTimeSlice } from './tree.js'

/**
 * The replicated state, as a value. Applying a command gives a new value, and this one stays valid. Read it with `get`,
 * `range` and `eventsSince`. Guarantees:
 *
 *  1. it depends only on the applied commands, and on the limits until the log sets them;
 *  2. `keys` is the current state; every state from `compactRevision` to `revision` can be read;
 *  3. `history` holds the changes of each of these revisions, that of `compactRevision` included.
 */
export interface KvStore extends KeyVersions {
  readonly limits: KvLimits
  /** True since the log has set limits. Snapshots then hold them. */
  readonly areLimitsSet: boolean
  /** The history that its revisions and sessions belong to. Null until the first leader has begun one. */
  readonly historyId: HistoryId | null
  /** The servers whose disks are nearly full, in the order of their ids. See `SetAlarm`. */
  readonly alarms: ReadonlyArray<string>
  /** The last check in which the replicas compared their keys; null before the first. */
  readonly hashCheck: KeysCheck | null
  /** The log index of the last applied command. It is part of the state, so a snapshot always has the two together. */
  readonly appliedIndex: number
  /** An estimate of the memory for the current versions. */
  readonly liveBytes: number
  readonly changesSinceCheckpoint: number
  readonly clients: Clients<KvResult>
  readonly leases: LeaseTable
  /** The users and roles, as etcd has them. */
  readonly auth: Auth
  readonly shard: Shard
  readonly divisions: Divisions
}

/** A store that its only owner is changing. */
export interface Draft extends KeyVersions {
  limits: KvLimits
  areLimitsSet: boolean
  historyId: HistoryId | null
  alarms: ReadonlyArray<string>
  hashCheck: KeysCheck | null
  appliedIndex: number
  revision: Revision
  compactRevision: Revision
  keys: PersistentTree<Key, KeyValue>
  liveBytes: number
  pending: Edit[]
  history: History
  checkpoints: ReadonlyArray<Checkpoint>
  changesSinceCheckpoint: number
  clients: Clients<KvResult>
  readonly leases: LeaseTable
  auth: Auth
  shard: Shard
  divisions: Divisions
}

/**
 * The draft of a store before its first change, or before a snapshot is read. It has no keys, and its revision is the
 * one before `first`.
 */
export const emptyDraft = (limits: KvLimits, appliedIndex: number, first: Revision): Draft => ({
  limits,
  areLimitsSet: false,
  historyId: null,
  alarms: [],
  hashCheck: null,
  appliedIndex,
  revision: revision(first - 1),
  compactRevision: first,
  keys: PersistentTree.empty<Key, KeyValue>(byString, emptyTree),
  liveBytes: 0,
  pending: [],
  history: emptyHistory(first),
  checkpoints: [],
  changesSinceCheckpoint: 0,
  clients: noClients(sizeOfResult, emptyTree),
  leases: noLeases(),
  auth: noAuth,
  shard: allKeys,
  divisions: noDivisions,
})

/**
 * A store without keys, at revision 1.
 *
 * @param limits those that differ from the defaults; they must be the same on every server of a cluster
 *
 * @example
 * const { store, result, events } = apply(emptyStore(), 1, encodeRequest({ caller: anonymous, command: { _tag: 'Register' } }))
 */
export const emptyStore = (limits: Partial<KvLimits> = {}): KvStore => {
  const draft = emptyDraft(limitsFrom(limits), 0, revision(1))
  addRevision(draft)
  return seal(draft)
}

/**
 * A draft that begins with the contents of `store` and does not change it. Each field by name, without a spread: see
 * docs/inside/speed.md.
 */
export const fork = (store: KvStore): Draft => ({
  limits: store.limits,
  areLimitsSet: store.areLimitsSet,
  historyId: store.historyId,
  alarms: store.alarms,
  hashCheck: store.hashCheck,
  appliedIndex: store.appliedIndex,
  revision: store.revision,
  compactRevision: store.compactRevision,
  keys: store.keys,
  liveBytes: store.liveBytes,
  pending: [],
  history: store.history,
  checkpoints: store.checkpoints,
  changesSinceCheckpoint: store.changesSinceCheckpoint,
  clients: forkClients(store.clients),
  leases: forkLeases(store.leases),
  auth: store.auth,
  shard: store.shard,
  divisions: store.divisions,
})

/** The draft as a value. From now on nothing in it changes. */
export const seal = (draft: Draft): KvStore => {
  draft.keys.seal()
  sealClients(draft.clients)
  sealLeases(draft.leases)
  return draft
}

/** Changes one key, as a part of the next revision. */
export const change = (draft: Draft, changed: KeyChange): void => {
  draft.keys = draft.keys.edit()
  if (changed._tag === 'Put') draft.keys.set(changed.key, changed.kv, changed.prevKv ?? undefined)
  else draft.keys.delete(changed.key, changed.prevKv)
  moveKey(draft.leases, changed.prevKv, changed.kv)
  draft.liveBytes += growthOf(changed)
  draft.pending.push(changed)
}

/** Changes many keys, in time slices. Readers of the former store do not wait for them. */
export function* changing<T>(draft: Draft, all: ReadonlyArray<T>, changeOf: (one: T) => KeyChange): TimeSliced<void> {
  for (const [i, one] of all.entries()) {
    if ((i + 1) % pairsPerTimeSlice === 0) yield* pausing(draft)
    change(draft, changeOf(one))
  }
}

/** Deletes all keys of a range without keeping them in memory. `before` is a copy of the keys. Gives their number. */
export function* sweeping(draft: Draft, before: Layer, range: KeyRange): TimeSliced<number> {
  let [count, bytes] = [0, 0]
  for (const page of pagesOf(before, range)) {
    for (const kv of page) {
      moveKey(draft.leases, kv, null)
      bytes += sizeOf(kv)
    }
    count += page.length
    yield* pausing(draft)
  }
  draft.keys = PersistentTree.of(before.without(range, count), true)
  draft.liveBytes -= bytes
  draft.pending.push({
    _tag: 'Sweep',
    revision: nextRevision(draft.revision),
    range,
    before,
    count,
    pastBytes: bytes + count * overheadBytes,
  })
  return count
}

function* undoingSweep(draft: Draft, { before, range }: Sweep): TimeSliced<void> {
  for (const page of pagesOf(before, range)) {
    for (const kv of page) {
      moveKey(draft.leases, null, kv)
      draft.liveBytes += sizeOf(kv)
    }
    yield* pausing(draft)
  }
  draft.keys = PersistentTree.of(before.clone(), true)
}

/** Ends a time slice in the middle of a command. */
export function* pausing(draft: Draft): TimeSliced<void> {
  draft.keys.part()
  draft.leases.keys.part()
  yield
}

/** Undoes the pending changes. */
export function* rollingBack(draft: Draft): TimeSliced<void> {
  for (const [i, changed] of draft.pending.reverse().entries()) {
    if ((i + 1) % pairsPerTimeSlice === 0) yield* pausing(draft)
    if (changed._tag === 'Sweep') {
      yield* undoingSweep(draft, changed)
      continue
    }
    const { key, prevKv } = changed
    if (prevKv !== null) draft.keys.set(key, prevKv, changed.kv ?? undefined)
    else if (changed.kv !== null) draft.keys.delete(key, changed.kv)
    moveKey(draft.leases, changed.kv, prevKv)
    draft.liveBytes -= growthOf(changed)
  }
  draft.pending = []
}

const noChanges: ReadonlyArray<KeyChange> = []

/** Makes a revision of the pending changes, if there are any, and returns it. */
export const commit = (draft: Draft): ReadonlyArray<Edit> => {
  if (draft.pending.length === 0) return noChanges
  const changes = addRevision(draft)
  if (draft.divisions.outgoing !== null) hold(draft, changes)
  trim(draft)
  return changes
}

/** The changes of one revision travel as one piece. So a revision with more than this ends a division. */
const maxHeldRevisionBytes = 256 << 20

/** Counts a revision against the hold of a division. Beyond its bound the division is called off. */
const hold = (draft: Draft, edits: ReadonlyArray<Edit>): void => {
  const { outgoing } = draft.divisions
  if (outgoing?._tag !== 'Copying') return
  const bytes = pastSizeOfAll(edits)
  if (bytes > Math.min(outgoing.holdBytes, maxHeldRevisionBytes)) callOff(draft, outgoing.group, 'HoldExceeded')
  else draft.divisions = { ...draft.divisions, outgoing: { ...outgoing, holdBytes: outgoing.holdBytes - bytes } }
}

/** Ends an attempt to divide that was not switched. */
export const callOff = (draft: Draft, group: number, reason: CallOffReason): void =>
  endHold(draft, calledOff(draft.divisions, group, reason))

/** Goes on with these divisions, and makes the compaction that has waited for the former ones. */
export const endHold = (draft: Draft, next: Divisions): void => {
  const { outgoing } = draft.divisions
  draft.divisions = next
  if (outgoing?._tag === 'Copying' && outgoing.compactsTo > draft.compactRevision) compactTo(draft, outgoing.compactsTo)
}

/**
 * Forgets everything older than `to`. That revision can still be read and watched. What a division holds is forgotten
 * later.
 */
export const compactTo = (draft: Draft, wanted: Revision): void => {
  const { outgoing } = draft.divisions
  const isHeld = outgoing?._tag === 'Copying' && wanted > outgoing.revision
  if (isHeld && wanted > outgoing.compactsTo) draft.divisions = { ...draft.divisions, outgoing: { ...outgoing, compactsTo: wanted } }
  const to = isHeld ? outgoing.revision : wanted
  draft.compactRevision = to
  draft.history = dropBelow(draft.history, to)
  draft.checkpoints = draft.checkpoints.filter((checkpoint) => checkpoint.revision >= to)
}

/** The number of bytes that a change adds to the current versions. */
export const growthOf = ({ kv, prevKv }: KeyChange): number => (kv === null ? 0 : sizeOf(kv)) - (prevKv === null ? 0 : sizeOf(prevKv))

/** Makes a revision of the pending changes, even if there are none. */
export const addRevision = (draft: Draft): ReadonlyArray<Edit> => {
  // An array of exact length: one that grew has spare capacity, and the history is long.
  const changes = draft.pending.slice()
  draft.pending.length = 0
  draft.revision = nextRevision(draft.revision)
  draft.history = append(draft.history, changes)
  draft.changesSinceCheckpoint += changes.length
  if (draft.changesSinceCheckpoint >= checkpointChanges) {
    draft.changesSinceCheckpoint = 0
    draft.checkpoints = [...draft.checkpoints, { revision: draft.revision, keys: draft.keys.copy() }]
  }
  return changes
}

/**
 * Keeps the history within its bounds. It removes an eighth at a time, so that the average cost of a write stays the
 * same.
 */
const trim = (draft: Draft): void => {
  const { history, revision: last, limits } = draft
  const { maxHistoryRevisions, maxHistoryBytes } = limits
  if (history.next - history.first <= maxHistoryRevisions && history.bytes <= maxHistoryBytes) return
  const { outgoing } = draft.divisions
  if (outgoing?._tag === 'Copying' && history.first === outgoing.revision) return
  const keep = (bound: number): number => bound - Math.floor(bound / 8)
  const to = Math.max(history.next - keep(maxHistoryRevisions), firstThatFits(history, keep(maxHistoryBytes)))
  compactTo(draft, revision(Math.min(to, last)))
}
