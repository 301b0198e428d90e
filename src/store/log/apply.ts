import { beginCheck, type HashCommand, withReport } from '../../service/hashCheck/hashCheck.js'
import { sessionId } from '../../service/ids.js'
import { defaultClientLimits } from '../../service/limits.js'
import { expire, forkClients, register, sealClients } from '../../service/sessions.js'
import { atOnce, type TimeSliced } from '../../service/timeSlices.js'
import { type ChangesEntry, entryIn, type StoreEntry } from './entry.js'
import type { Versioned } from '../format/versioned.js'
import { applySaved, ofFormerFormat, versionsAfter, withMigrations } from '../versions/formerCode.js'
import { applyJob } from './jobs.js'
import { applyRollout, isPaused, noRollout, type RolloutCommand } from '../versions/rollout.js'
import { checkFormat, checkVersion, unknownEntry } from '../format/cannotApply.js'
import { measuring } from '../values/measure.js'
import { begun, initialIn, migrating, withOwnIndexes } from '../versions/migration.js'
import { withCounted } from '../table/counted.js'
import { partsOf, valueOf, withoutBareMarks } from '../values/json.js'
import type { State } from '../values/state.js'
import { firstLogFormat, supports } from '../format/formats.js'
import { applyingChanges, applyRetry } from './applyChanges.js'
import { reducingBatch } from './former/batches.js'
import { applyNote, type Note } from './attempts.js'
import { isIn, pathsThatBegan, withInitialAt } from '../values/initialPaths.js'
import { type Committed, replaced, type ReplicaDraft, type ReplicaState, type Rules, type StoreResult } from './replica.js'
import { digestOf } from '../values/digest.js'

/* The state machine of a store: what each entry does to a replica. */

type Entry = Pick<Committed, 'index' | 'term'>

/** The replica after some entries, and their results in the same order. */
export interface AppliedEntries {
  readonly store: ReplicaState
  readonly results: ReadonlyArray<StoreResult>
}

/**
 * The replica after these entries, and their results. Throws a `StateMachineError` for an entry that this code cannot
 * execute: skipping it would make this server differ from the others.
 */
export const applyEntries = (rules: Rules, replica: ReplicaState, msgs: ReadonlyArray<Committed>): AppliedEntries =>
  atOnce(applyingEntries(rules, replica, msgs))

/** The same in time slices, which may end after each command: a batch of heavy reducers must let heartbeats pass. */
export function* applyingEntries(rules: Rules, replica: ReplicaState, msgs: ReadonlyArray<Committed>): TimeSliced<AppliedEntries> {
  const draft: ReplicaDraft = { ...replica, clients: forkClients(replica.clients), changes: [] }
  const results: StoreResult[] = []
  for (const msg of msgs) {
    const entry = entryIn(msg.command)
    if (entry === null) throw unknownEntry(msg.index)
    // The leader of the next term does not go on with them.
    if (draft.parts?.term !== msg.term) draft.parts = null
    results.push(yield* applying(rules, draft, msg, entry))
  }
  sealClients(draft.clients)
  return { store: { ...draft, appliedIndex: msgs.at(-1)?.index ?? replica.appliedIndex }, results }
}

const done: StoreResult = { _tag: 'Done' }

function* applying(rules: Rules, draft: ReplicaDraft, msg: Committed, entry: StoreEntry | ChangesEntry): TimeSliced<StoreResult> {
  const { index } = msg
  switch (entry._tag) {
    case 'Changes':
    case 'Part':
      return yield* applyingChanges(rules, draft, msg, entry)
    case 'Retry':
      return applyRetry(draft, index, entry)
    case 'Note':
      if (entry.term === msg.term) draft.notes = withSessions(applyNote(draft.notes, entry), draft)
      return done
    case 'Reduce':
    case 'ReduceWithUsers':
      return yield* reducingBatch(rules, draft, msg, entry)
    case 'Register':
      return { _tag: 'Registered', session: register(draft.clients, defaultClientLimits, index) }
    case 'Expire':
      expire(draft.clients, entry)
      draft.notes = withSessions(draft.notes, draft)
      draft.pagesKey = entry.pagesKey ?? draft.pagesKey
      if (entry.hashCheck !== undefined) check(draft, index, entry.hashCheck)
      if (entry.rollout !== undefined) stage(draft, index, entry.rollout)
      return done
    case 'Begin':
      if (draft.version === 0) yield* beginning(rules, draft, msg, entry)
      return done
    case 'Raise':
      if (entry.version > draft.version && isTried(entry, draft)) yield* raising(rules, draft, msg, entry)
      return done
    case 'Format':
      if (entry.logFormat > draft.logFormat) yield* reformatting(draft, index, entry)
      return done
    case 'Extend':
      if (entry.version === draft.version && !isPaused(draft)) yield* extending(rules, draft, msg, entry)
      return done
    case 'Limit':
      rename(draft, index)
      draft.maxStateBytes = entry.maxStateBytes
      if (draft.rollout.stage?._tag === 'Failed') draft.rollout = noRollout // The migration may fit now.
      return done
    case 'Indexes':
      rename(draft, index)
      draft.state = yield* withCounted(entry.indexes, draft.state)
      draft.stateBytes = (yield* measuring(draft.state)).bytes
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
 * For an entry that changes what the end of a reducer depends on. The entries that were made before it fail their
 * guard.
 */
const rename = (draft: ReplicaDraft, index: number): void => {
  draft.stateId = `@${index}`
  draft.parts = null
}

const withSessions = (notes: ReadonlyArray<Note>, { clients }: ReplicaDraft): ReadonlyArray<Note> => {
  const kept = notes.filter(({ session }) => clients.sessions.get(sessionId(session)) !== undefined)
  return kept.length === notes.length ? notes : kept
}

const stage = (draft: ReplicaDraft, index: number, command: RolloutCommand): void => {
  const wasPaused = isPaused(draft)
  draft.rollout = applyRollout(draft.rollout, command, index, draft.version)
  if (isPaused(draft) !== wasPaused) rename(draft, index)
}

/** False if commands may have changed the state since the last trial. Older releases raise all the same. */
const isTried = ({ since }: { readonly since?: number | undefined }, { rollout, logFormat }: ReplicaDraft): boolean =>
  since === undefined || !supports({ logFormat }, 'trials') || since === rollout.since

const check = (draft: ReplicaDraft, index: number, command: HashCommand): void => {
  if (command._tag === 'CheckHashes') {
    draft.checkedState = digestOf(draft.state)
    draft.isChecked = true
    draft.hashCheck = beginCheck(draft.hashCheck, index, command)
  } else draft.hashCheck = withReport(draft.hashCheck, command)
}

function* beginning(rules: Rules, draft: ReplicaDraft, msg: Committed, entry: Versioned): TimeSliced<void> {
  checkVersion(rules, entry.version)
  checkFormat(msg.index, entry.logFormat)
  draft.maxStateBytes = entry.maxStateBytes ?? null
  yield* entering(rules, draft, msg, entry, yield* begun(rules.reducing, entry))
}

function* raising(rules: Rules, draft: ReplicaDraft, msg: Committed, entry: Versioned): TimeSliced<void> {
  checkVersion(rules, entry.version)
  checkFormat(msg.index, entry.logFormat)
  draft.codeIndex = msg.index
  if (supports(draft, 'changes'))
    draft.codeInLogs = withMigrations(draft.codeInLogs, msg.index, versionsAfter(draft.version, entry.version))
  yield* entering(rules, draft, msg, entry, yield* (rules.migrate ?? migrating)(rules, draft, entry))
}

/** Begins a version with its first state. */
function* entering(rules: Rules, draft: ReplicaDraft, msg: Entry, to: Versioned, state: State): TimeSliced<void> {
  draft.version = to.version
  draft.rollout = noRollout
  draft.logFormat = Math.max(draft.logFormat, to.logFormat ?? firstLogFormat)
  if (supports(draft, 'commandVersions')) draft.conversions = to.conversions ?? []
  // Only a migration removes a slice. It can come again, so the log forgets it.
  if (supports(draft, 'changes'))
    draft.paths = new Set([...[...draft.paths].filter((path) => isIn(state, path)), ...pathsThatBegan(initialIn(to), state)])
  yield* replacing(rules, draft, msg, state)
}

function* extending(
  rules: Rules,
  draft: ReplicaDraft,
  msg: Entry,
  entry: Extract<StoreEntry, { readonly _tag: 'Extend' }>,
): TimeSliced<void> {
  const added = entry.paths.filter((path) => !draft.paths.has(path))
  if (added.length === 0) return
  const state = withInitialAt(draft.state, initialIn(entry), added)
  draft.paths = new Set([...draft.paths, ...added])
  if (state === draft.state) rename(draft, msg.index)
  else yield* replacing(rules, draft, msg, yield* withOwnIndexes(rules.reducing, yield* withCounted(entry.indexes ?? [], state)))
}

function* replacing({ heap, reducing }: Rules, draft: ReplicaDraft, { index, term }: Entry, state: State): TimeSliced<void> {
  rename(draft, index)
  draft.isChecked &&= state === draft.state
  draft.state = state
  draft.stateBytes = (yield* measuring(state)).bytes
  heap?.checkRoom(reducing.tables, draft)
  draft.changes.push(replaced(index, term, state))
}

/** In format 1, a server that was restored from a snapshot had lost prototypes that the others had. Now all do. */
function* reformatting(
  draft: ReplicaDraft,
  index: number,
  { logFormat, maxStateBytes, conversions = [], paths = [] }: Format,
): TimeSliced<void> {
  checkFormat(index, logFormat)
  if (!supports(draft, 'exactValues')) draft.state = valueOf(withoutBareMarks((yield* partsOf(draft.state, 4)).join(''))) as State
  rename(draft, index)
  if (!supports(draft, 'changes') && supports({ logFormat }, 'changes')) draft.codeInLogs = ofFormerFormat(index, draft.version)
  draft.logFormat = logFormat
  draft.paths = new Set(paths)
  draft.conversions = conversions
  draft.rollout = noRollout // The snapshots of older releases lack it, so the members may differ in it.
  draft.stateBytes = (yield* measuring(draft.state)).bytes
  draft.maxStateBytes ??= Math.max(maxStateBytes, 2 * draft.stateBytes)
}

type Format = Extract<StoreEntry, { readonly _tag: 'Format' }>
