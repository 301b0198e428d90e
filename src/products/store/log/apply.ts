import { expire as expireKeys } from '../../../idempotency/table.js'
import { beginCheck, type HashCommand, withReport } from '../../service/hashCheck/hashCheck.js'
import { sessionId } from '../../service/ids.js'
import { defaultClientLimits } from '../../service/limits.js'
import { expire, forkClients, register, sealClients } from '../../service/sessions.js'
import { atOnce, type TimeSliced } from '../../../timeSlices.js'
import { type ChangesEntry, decodeEntry, type StoreEntry } from './entry.js'
import type { VersionSpec } from '../format/versioned.js'
import { applySaved, ofFormerFormat, versionsAfter, withMigrations } from '../versions/formerCode.js'
import { applyJob } from './jobs.js'
import { applyRollout, isPaused, mayRaiseFormat, noRollout, type RolloutCommand } from '../versions/rollout.js'
import { checkFormat, checkVersion, undecodable } from '../format/cannotApply.js'
import { measureSliced } from '../../../values/measure.js'
import { buildInitialState, buildOwnIndexes, decodeInitial, migrateState } from '../versions/migration.js'
import { withCountedIndexes } from '../table/counted.js'
import { fromJson, toJsonChunks, withoutBareMarks } from '../../../values/json.js'
import type { State } from '../../../values/state.js'
import { firstLogFormat, supports } from '../../../values/formats.js'
import { expireAnswers, keepReceipt } from './batches.js'
import { expireReceipts, noReceipts } from './receipts.js'
import { noteChange, recordSweep, type SweepEntry } from './sweeps.js'
import { expiredProblem } from '../format/problems.js'
import { applyChanges, applyRetry, applySplit } from './applyChanges.js'
import { reduceFormerBatch } from './former/batches.js'
import { applyMarker, type AttemptMarker } from './attempts.js'
import { hasPath, initializedPaths, noPaths, parsePath, pathsAfterMigration, withInitialAt } from '../../../values/initialPaths.js'
import {
  type CommittedEntry,
  type MachineConfig,
  type ReplicaDraft,
  type ReplicaState,
  type StoreResult,
  wholeStateChange,
} from './replica.js'
import { digestOf } from '../../../values/digest.js'

/* The state machine of a store: what each entry does to a replica. */

type EntryPosition = Pick<CommittedEntry, 'index' | 'term'>

/** The replica after some entries, and their results in the same order. */
export interface AppliedEntries {
  readonly store: ReplicaState
  readonly results: ReadonlyArray<StoreResult>
}

/**
 * The replica after these entries, and their results. Throws a `StateMachineError` for an entry that this code cannot
 * execute: skipping it would make this server differ from the others.
 */
export const applyEntries = (config: MachineConfig, replica: ReplicaState, msgs: ReadonlyArray<CommittedEntry>): AppliedEntries =>
  atOnce(applyEntriesSliced(config, replica, msgs))

/**
 * The same in time slices, which may end after each command: a batch of heavy reducers must let heartbeats pass. Once
 * the footprint of the changes and results reaches the budget, it leaves out the remaining entries.
 */
export function* applyEntriesSliced(
  config: MachineConfig,
  replica: ReplicaState,
  msgs: ReadonlyArray<CommittedEntry>,
  budgetOf: (replica: ReplicaState) => number = () => Infinity,
): TimeSliced<AppliedEntries> {
  const draft: ReplicaDraft = { ...replica, clients: forkClients(replica.clients), changes: [] }
  const results: StoreResult[] = []
  let footprint = 0
  let counted = 0
  for (const msg of msgs) {
    const entry = decodeEntry(msg.command)
    if (entry === null) throw undecodable(msg.index, msg.command)
    // A new leader never completes the large change of its predecessor.
    if (draft.pendingParts?.term !== msg.term) draft.pendingParts = null
    results.push(yield* applyEntry(config, draft, msg, entry))
    footprint += msg.command.length
    while (counted < draft.changes.length) footprint += draft.changes[counted++]!.footprint
    if (footprint >= budgetOf(draft)) break
  }
  sealClients(draft.clients)
  return { store: { ...draft, appliedIndex: msgs[results.length - 1]?.index ?? replica.appliedIndex }, results }
}

const done: StoreResult = { _tag: 'Done' }

function* applyEntry(
  config: MachineConfig,
  draft: ReplicaDraft,
  msg: CommittedEntry,
  entry: StoreEntry | ChangesEntry,
): TimeSliced<StoreResult> {
  const { index } = msg
  switch (entry._tag) {
    case 'Changes':
    case 'Part':
      requestSweep(draft, entry.now)
      return yield* applyChanges(config, draft, msg, entry)
    case 'Retry':
      return applyRetry(draft, index, entry)
    case 'Split':
      return applySplit(draft, index, entry)
    case 'Note':
      if (entry.term === msg.term) draft.attemptMarkers = dropOrphanMarkers(applyMarker(draft.attemptMarkers, entry, draft), draft)
      return done
    case 'Reduce':
    case 'ReduceWithUsers':
      return yield* reduceFormerBatch(config, draft, msg, entry)
    case 'Register':
      return { _tag: 'Registered', session: register(draft.clients, defaultClientLimits, index, keepReceipt(draft)) }
    case 'Expire':
      expire(draft.clients, entry, keepReceipt(draft))
      // A new history may have lost batches, and gives the names of sessions again.
      if (entry.pagesKey !== undefined) draft.receipts = noReceipts
      draft.attemptMarkers = dropOrphanMarkers(draft.attemptMarkers, draft)
      draft.pagesKey = entry.pagesKey ?? draft.pagesKey
      if (entry.hashCheck !== undefined) applyHashCommand(draft, index, entry.hashCheck)
      if (entry.rollout !== undefined) applyRolloutCommand(draft, index, entry.rollout)
      return done
    case 'Begin':
      if (draft.version === 0) yield* applyBegin(config, draft, msg, entry)
      return done
    case 'Raise':
      requestSweep(draft, entry.now)
      if (entry.version > draft.version && isTrialCurrent(entry, draft)) yield* applyVersionRaise(config, draft, msg, entry)
      return done
    case 'Format':
      if (mayRaiseFormat(draft, entry.logFormat)) yield* applyFormatRaise(draft, index, entry)
      return done
    case 'Extend':
      if (entry.version === draft.version && !isPaused(draft)) yield* applyExtend(config, draft, msg, entry)
      return done
    case 'Limit':
      invalidateInflight(draft, index)
      draft.maxStateBytes = entry.maxStateBytes
      if (draft.rollout.stage?._tag === 'Failed') draft.rollout = noRollout // The migration may fit now.
      return done
    case 'Indexes':
      invalidateInflight(draft, index)
      draft.state = yield* withCountedIndexes(entry.indexes, draft.state)
      draft.stateBytes = (yield* measureSliced(draft.state)).bytes
      return done
    case 'Sweep':
      yield* applySweep(draft, index, entry)
      return done
    case 'Keys':
      if (entry.term === msg.term) passKeyTime(draft, index, entry)
      return done
    case 'Saved':
      draft.codeInLogs = applySaved(draft.codeInLogs, entry)
      return done
    case 'PagesKey':
      draft.pagesKey ??= entry.key
      return done
    case 'Hold':
    case 'NoteRun':
    case 'ClaimTick':
    case 'EndTick': {
      const [jobs, result] = applyJob(draft.jobs, entry, msg.term)
      draft.jobs = jobs
      return result
    }
  }
}

/**
 * Gives the state a new id, so that all entries which the leader made on the old one are stale. Call it whenever
 * something changes that the result of a reducer depends on.
 */
const invalidateInflight = (draft: ReplicaDraft, index: number): void => {
  draft.stateId = `@${index}`
  draft.pendingParts = null
}

/** A leader proposes a sweep only after this call, so the log of an earlier format never gets one. */
const requestSweep = (draft: ReplicaDraft, wallMs: number | undefined): void => {
  if (supports(draft, 'sweeps')) draft.sweeps = noteChange(draft.sweeps, wallMs)
}

/** The answers of expired keys are still in the last snapshot, so their end needs a sweep, as a deletion does. */
const passKeyTime = (draft: ReplicaDraft, index: number, { at, wallMs }: Extract<StoreEntry, { readonly _tag: 'Keys' }>): void => {
  const before = draft.keys
  draft.keys = expireKeys(before, at)
  if (draft.keys.generations.length === before.generations.length) return
  invalidateInflight(draft, index)
  requestSweep(draft, wallMs)
}

/** Expires everything beside the state that may quote it: replies, and the errors of reducers and of a migration. */
function* applySweep(draft: ReplicaDraft, index: number, entry: SweepEntry): TimeSliced<void> {
  const { expiresBefore } = entry
  draft.sweeps = recordSweep(draft.sweeps, index, entry)
  yield* expireAnswers(draft, expiresBefore)
  draft.receipts = yield* expireReceipts(draft.receipts, expiresBefore)
  const { stage, since } = draft.rollout
  const isOldFailure = stage?._tag === 'Failed' && since < expiresBefore
  if (isOldFailure) draft.rollout = { since, stage: { ...stage, problem: expiredProblem } }
}

/** Drops the markers whose session has expired. */
const dropOrphanMarkers = (markers: ReadonlyArray<AttemptMarker>, { clients }: ReplicaDraft): ReadonlyArray<AttemptMarker> => {
  const kept = markers.filter(({ session }) => clients.sessions.get(sessionId(session)) !== undefined)
  return kept.length === markers.length ? markers : kept
}

const applyRolloutCommand = (draft: ReplicaDraft, index: number, command: RolloutCommand): void => {
  const wasPaused = isPaused(draft)
  draft.rollout = applyRollout(draft.rollout, command, index, draft.version)
  if (isPaused(draft) !== wasPaused) invalidateInflight(draft, index)
}

/** False if commands may have changed the state since the last trial. Older releases raise all the same. */
const isTrialCurrent = ({ since }: { readonly since?: number | undefined }, { rollout, logFormat }: ReplicaDraft): boolean =>
  since === undefined || !supports({ logFormat }, 'trials') || since === rollout.since

const applyHashCommand = (draft: ReplicaDraft, index: number, command: HashCommand): void => {
  if (command._tag === 'CheckHashes') {
    draft.checkedState = digestOf(draft.state)
    draft.isChecked = true
    draft.hashCheck = beginCheck(draft.hashCheck, index, command)
  } else draft.hashCheck = withReport(draft.hashCheck, command)
}

function* applyBegin(config: MachineConfig, draft: ReplicaDraft, msg: CommittedEntry, entry: VersionSpec): TimeSliced<void> {
  checkVersion(config, entry.version)
  checkFormat(msg.index, entry.logFormat)
  draft.maxStateBytes = entry.maxStateBytes ?? null
  yield* enterVersion(config, draft, msg, entry, yield* buildInitialState(config.rootReducer, entry))
}

function* applyVersionRaise(config: MachineConfig, draft: ReplicaDraft, msg: CommittedEntry, entry: VersionSpec): TimeSliced<void> {
  checkVersion(config, entry.version)
  checkFormat(msg.index, entry.logFormat)
  draft.codeIndex = msg.index
  if (supports(draft, 'changes'))
    draft.codeInLogs = withMigrations(draft.codeInLogs, msg.index, versionsAfter(draft.version, entry.version))
  yield* enterVersion(config, draft, msg, entry, yield* (config.migrate ?? migrateState)(config, draft, entry))
}

/** Begins a version with its first state. */
function* enterVersion(config: MachineConfig, draft: ReplicaDraft, msg: EntryPosition, to: VersionSpec, state: State): TimeSliced<void> {
  draft.version = to.version
  draft.rollout = noRollout
  draft.logFormat = Math.max(draft.logFormat, to.logFormat ?? firstLogFormat)
  if (supports(draft, 'commandVersions')) draft.conversions = to.conversions ?? []
  if (supports(draft, 'lastingPaths')) draft.paths = pathsAfterMigration(draft.paths, decodeInitial(to), draft.state, state)
  else if (supports(draft, 'changes'))
    draft.paths = new Set([...[...draft.paths].filter((path) => hasPath(state, path)), ...initializedPaths(decodeInitial(to), state)])
  // No rollback goes back beyond a migration.
  draft.addedPaths = noPaths
  yield* replaceState(config, draft, msg, state)
}

/** Adds the slices and fields that are new in the leader's `initial`. */
function* applyExtend(
  config: MachineConfig,
  draft: ReplicaDraft,
  msg: EntryPosition,
  entry: Extract<StoreEntry, { readonly _tag: 'Extend' }>,
): TimeSliced<void> {
  const added = entry.paths.filter((path) => !draft.paths.has(path))
  if (added.length === 0) return
  const state = withInitialAt(draft.state, decodeInitial(entry), added)
  const addedFields = added.filter((path) => draft.paths.has(parsePath(path)[0]))
  if (supports(draft, 'lastingPaths')) draft.addedPaths = new Set([...draft.addedPaths, ...addedFields])
  draft.paths = new Set([...draft.paths, ...added])
  if (state === draft.state) invalidateInflight(draft, msg.index)
  else
    yield* replaceState(
      config,
      draft,
      msg,
      yield* buildOwnIndexes(config.rootReducer, yield* withCountedIndexes(entry.indexes ?? [], state)),
    )
}

function* replaceState(
  { heap, rootReducer }: MachineConfig,
  draft: ReplicaDraft,
  { index, term }: EntryPosition,
  state: State,
): TimeSliced<void> {
  invalidateInflight(draft, index)
  draft.isChecked &&= state === draft.state
  draft.state = state
  draft.stateBytes = (yield* measureSliced(state)).bytes
  heap?.checkRoom(rootReducer.tables, draft)
  draft.changes.push(wholeStateChange(index, term, state))
}

/** Switches to a newer log format. From format 4 on, that changes only the rules for later entries. */
function* applyFormatRaise(draft: ReplicaDraft, index: number, entry: FormatEntry): TimeSliced<void> {
  checkFormat(index, entry.logFormat)
  if (!supports(draft, 'changes')) yield* leaveFormerFormat(draft, index, entry)
  invalidateInflight(draft, index)
  draft.logFormat = entry.logFormat
  requestSweep(draft, entry.wallMs)
}

/**
 * Sets what the formats before 4 did not keep. In format 1 a snapshot lost prototypes that running servers kept. So on
 * leaving that format, every server passes its state through JSON.
 */
function* leaveFormerFormat(
  draft: ReplicaDraft,
  index: number,
  { logFormat, maxStateBytes, conversions = [], paths = [] }: FormatEntry,
): TimeSliced<void> {
  if (!supports(draft, 'exactValues')) draft.state = fromJson(withoutBareMarks((yield* toJsonChunks(draft.state, 4)).join(''))) as State
  if (supports({ logFormat }, 'changes')) draft.codeInLogs = ofFormerFormat(index, draft.version)
  draft.paths = new Set(paths)
  draft.conversions = conversions
  draft.rollout = noRollout // The snapshots of older releases lack it, so the members may differ in it.
  draft.stateBytes = (yield* measureSliced(draft.state)).bytes
  draft.maxStateBytes ??= Math.max(maxStateBytes, 2 * draft.stateBytes)
}

type FormatEntry = Extract<StoreEntry, { readonly _tag: 'Format' }>
