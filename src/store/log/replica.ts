import { crc32 } from '../../crc32.js'
import { beginCheck, type HashCheck, type HashCommand, withReport } from '../../service/hashCheck/hashCheck.js'
import { serial, type SessionId, sessionId } from '../../service/ids.js'
import { defaultClientLimits } from '../../service/limits.js'
import { emptyList } from '../../service/sortedList.js'
import {
  admit,
  type ClientRefusal,
  type Clients,
  expire,
  forkClients,
  noClients,
  register,
  remember,
  sealClients,
} from '../../service/sessions.js'
import { atOnce, type TimeSliced } from '../../service/timeSlices.js'
import {
  entryIn,
  hashOfBatch,
  isReduce,
  type LoggedCommand,
  type LoggedReduce,
  type Reply,
  type StoreEntry,
  type Versioned,
} from './entry.js'
import { applyJob, type JobResult, type Jobs, noJobs } from './jobs.js'
import { outdated } from '../dispatch/outbox.js'
import { applyRollout, isPaused, noRollout, type Rollout } from './rollout.js'
import { CannotApply, checkFormat, checkVersion, unknownEntry } from './cannotApply.js'
import { measuring } from '../values/measure.js'
import { begun, type Code, migrating } from './migration.js'
import { withCounted } from '../table/counted.js'
import { digestOf } from './digest.js'
import { partsOf, textOf, valueOf, withoutBareMarks } from '../values/text.js'
import { inVersion } from '../reduce/conversions.js'
import type { Reduced, Reducing, State, Terms } from '../reduce/reducing.js'
import type { Heap } from './heap.js'
import { firstLogFormat, supports } from './formats.js'

/** A committed entry. */
export interface Committed {
  readonly index: number
  readonly term: number
  readonly command: Uint8Array
}

/** The change that a command made to the state. `StoreChange` is the same for programs, and explains the fields. */
export interface ReplicaChange extends Pick<Reduced, 'patches' | 'problem'> {
  readonly index: number
  /** The place of the command in its batch. Infinity for the last one. */
  readonly part: number
  readonly term: number | null
  /** That of the entry. Null where the whole state was replaced. */
  readonly checksum: number | null
  readonly command: LoggedCommand | null
  readonly session: number | null
  readonly serial: number | null
}

/** The answer to a batch: the problem of each command, or null. */
export interface BatchAnswer {
  readonly _tag: 'Reduced'
  readonly index: number
  readonly problems: ReadonlyArray<string | null>
  /** The reply of each command, or null. Absent if none has one. */
  readonly replies?: ReadonlyArray<Reply | null>
  /** The size of the replies, as far as it counts for the limit of the sessions. */
  readonly replyBytes?: number
}

/** The answers of the state machine. */
export type StoreResult =
  | BatchAnswer
  | ClientRefusal
  | JobResult
  | { readonly _tag: 'Registered'; readonly session: SessionId }
  | { readonly _tag: 'Done' }
  /** The state is being migrated, so this try of a batch was not reduced. */
  | { readonly _tag: 'Paused' }

/** The replicated state after the command at `appliedIndex`. It is the same on every server. */
export interface ReplicaState extends Terms {
  readonly appliedIndex: number
  /** The version in force. 0: the first leader has not begun the state yet. */
  readonly version: number
  readonly rollout: Rollout
  /** The keys of the `commandMigrations` that are in force. */
  readonly conversions: ReadonlyArray<number>
  readonly state: State
  readonly clients: Clients<BatchAnswer>
  /** Signs the sessions of pages; null before the first server has served pages. */
  readonly pagesKey: string | null
  readonly jobs: Jobs
  /** The last hash check. Null before the first, and after the snapshot of an older release. */
  readonly hashCheck: HashCheck | null
  /**
   * The `digestOf` the state at that check. Null if this server does not have it: a snapshot holds only the present
   * state.
   */
  readonly checkedState: State | null
  /** True if the state has not changed since that check. */
  readonly isChecked: boolean
  /** The changes since the previous replica. */
  readonly changes: ReadonlyArray<ReplicaChange>
}

/** Problems are not counted: two engines may say the same in different words, and must end the same sessions. */
const sizeOfAnswer = ({ problems, replyBytes = 0 }: BatchAnswer): number => 64 + 16 * problems.length + replyBytes

export const emptyClients = (): Clients<BatchAnswer> => noClients(sizeOfAnswer, emptyList)

/** The replica before the first entry. */
export const emptyReplica = ({ initial: state }: Pick<Reducing, 'initial'>): ReplicaState => ({
  appliedIndex: 0,
  version: 0,
  rollout: noRollout,
  conversions: [],
  logFormat: firstLogFormat,
  stateBytes: 0,
  maxStateBytes: null,
  state,
  clients: emptyClients(),
  pagesKey: null,
  jobs: noJobs,
  hashCheck: null,
  checkedState: null,
  isChecked: false,
  changes: [],
})

export interface Rules extends Code {
  /** The heap of this process, if it is known. */
  readonly heap?: Heap | undefined
  /** Runs a reducer in the place of `reducing`, so that it can be timed. */
  readonly reduce?: Reducing['reduce']
  /** Migrates in the place of `migrating`, with the same result. */
  readonly migrate?: typeof migrating
  /** Gets each change, with the state after it and the reply of its reducer. */
  readonly onChange?: (change: ReplicaChange, end: Pick<Reduced, 'state' | 'reply'>) => void
}

type Draft = { -readonly [Field in Exclude<keyof ReplicaState, 'changes'>]: ReplicaState[Field] } & { readonly changes: ReplicaChange[] }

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
  const draft: Draft = { ...replica, clients: forkClients(replica.clients), changes: [] }
  const results: StoreResult[] = []
  for (const msg of msgs) {
    const entry = entryIn(msg.command)
    if (entry === null) throw unknownEntry(msg.index)
    results.push(isReduce(entry) ? yield* reducingOnce(rules, draft, msg, entry) : yield* applying(rules, draft, msg, entry))
  }
  sealClients(draft.clients)
  return { store: { ...draft, appliedIndex: msgs.at(-1)?.index ?? replica.appliedIndex }, results }
}

function* applying(rules: Rules, draft: Draft, msg: Committed, entry: Exclude<StoreEntry, LoggedReduce>): TimeSliced<StoreResult> {
  const { index } = msg
  switch (entry._tag) {
    case 'Register':
      return { _tag: 'Registered', session: register(draft.clients, defaultClientLimits, index) }
    case 'Expire':
      expire(draft.clients, entry)
      draft.pagesKey = entry.pagesKey ?? draft.pagesKey
      if (entry.hashCheck !== undefined) check(draft, index, entry.hashCheck)
      if (entry.rollout !== undefined) draft.rollout = applyRollout(draft.rollout, entry.rollout, index, draft.version)
      return { _tag: 'Done' }
    case 'Begin':
      if (draft.version === 0) yield* beginning(rules, draft, msg, entry)
      return { _tag: 'Done' }
    case 'Raise':
      if (entry.version > draft.version && isTried(entry, draft)) yield* raising(rules, draft, msg, entry)
      return { _tag: 'Done' }
    case 'Format':
      if (entry.logFormat > draft.logFormat) yield* reformatting(draft, index, entry)
      return { _tag: 'Done' }
    case 'Limit':
      draft.maxStateBytes = entry.maxStateBytes
      if (draft.rollout.stage?._tag === 'Failed') draft.rollout = noRollout // The migration may fit now.
      return { _tag: 'Done' }
    case 'Indexes':
      draft.state = yield* withCounted(entry.indexes, draft.state)
      draft.stateBytes = (yield* measuring(draft.state)).bytes
      return { _tag: 'Done' }
    case 'PagesKey':
      draft.pagesKey ??= entry.key
      return { _tag: 'Done' }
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

/** False if commands may have changed the state since the last trial. Older releases raise all the same. */
const isTried = ({ since }: { readonly since?: number | undefined }, { rollout, logFormat }: Draft): boolean =>
  since === undefined || !supports({ logFormat }, 'trials') || since === rollout.since

const check = (draft: Draft, index: number, command: HashCommand): void => {
  if (command._tag === 'CheckHashes') [draft.checkedState, draft.isChecked] = [digestOf(draft.state), true]
  draft.hashCheck = command._tag === 'CheckHashes' ? beginCheck(draft.hashCheck, index, command) : withReport(draft.hashCheck, command)
}

function* reducingOnce(
  rules: Rules,
  draft: Draft,
  { index, term, command: bytes }: Committed,
  entry: LoggedReduce,
): TimeSliced<StoreResult> {
  const { session, serial: first, commands } = entry
  const checksum = crc32(bytes)
  const now = supports(draft, 'now') ? entry.now : undefined
  const hash = now === undefined ? (entry.hash ?? checksum) : hashOfBatch(entry)
  const { clients } = draft
  const caller = { _tag: 'Session', session: sessionId(session), serial: serial(first), firstUnanswered: serial(first) } as const
  const known = admit(clients, defaultClientLimits, index, caller, hash)
  if (known !== null) return known
  if (isPaused(draft)) return { _tag: 'Paused' }
  const ends: { readonly problem: string | null; readonly reply: Reply | null }[] = []
  for (const [i, logged] of commands.entries()) {
    const fitting = supports(draft, 'commandVersions') ? inVersion(rules, logged, draft) : logged
    const command = fitting ?? logged
    if (fitting !== null && rules.reducing.reducerOf(command.type) === undefined) {
      throw new CannotApply(
        `The code of this server has no reducer for ${command.type} (entry ${index}), and other servers have one. Install the same code here. A new reducer needs \`since\` and a new version of the store.`,
      )
    }
    const reduced: Reduced =
      fitting === null
        ? { state: draft.state, patches: () => [], problem: outdated }
        : (rules.reduce ?? rules.reducing.reduce)(draft.state, command, draft.version, draft, now)
    const { patches, problem, reply = null } = reduced
    const part = i === commands.length - 1 ? Infinity : i
    change(rules, draft, { index, part, term, checksum, command, session, serial: first + i, patches, problem }, reduced)
    ends.push({ problem, reply })
    yield
  }
  const answer: BatchAnswer = { _tag: 'Reduced', index, problems: ends.map(({ problem }) => problem), ...repliesIn(ends, draft) }
  remember(clients, defaultClientLimits, index, caller, { hash, result: answer })
  return answer
}

/**
 * Older releases keep no replies. So these count only in a format that all servers know, or they would end other
 * sessions.
 */
const repliesIn = (ends: ReadonlyArray<{ readonly reply: Reply | null }>, { logFormat }: Draft): Partial<BatchAnswer> => {
  if (ends.every(({ reply }) => reply === null)) return {}
  const replies = ends.map(({ reply }) => reply)
  return { replies, replyBytes: supports({ logFormat }, 'replies') ? textOf(replies).length : 0 }
}

function* beginning(rules: Rules, draft: Draft, msg: Committed, entry: Versioned): TimeSliced<void> {
  checkVersion(rules, entry.version)
  checkFormat(msg.index, entry.logFormat)
  draft.maxStateBytes = entry.maxStateBytes ?? null
  yield* replacing(rules, draft, msg, entry, yield* begun(rules.reducing, entry))
}

function* raising(rules: Rules, draft: Draft, msg: Committed, entry: Versioned): TimeSliced<void> {
  checkVersion(rules, entry.version)
  checkFormat(msg.index, entry.logFormat)
  yield* replacing(rules, draft, msg, entry, yield* (rules.migrate ?? migrating)(rules, draft, entry))
}

function* replacing(rules: Rules, draft: Draft, { index, term }: Entry, to: Versioned, state: State): TimeSliced<void> {
  draft.version = to.version
  draft.rollout = noRollout
  draft.logFormat = Math.max(draft.logFormat, to.logFormat ?? firstLogFormat)
  if (supports(draft, 'commandVersions')) draft.conversions = to.conversions ?? []
  draft.stateBytes = (yield* measuring(state)).bytes
  change(rules, draft, replaced(index, term, state), { state })
}

/** In format 1, a server that was restored from a snapshot had lost prototypes that the others had. Now all do. */
function* reformatting(draft: Draft, index: number, { logFormat, maxStateBytes, conversions = [] }: Format): TimeSliced<void> {
  checkFormat(index, logFormat)
  if (!supports(draft, 'exactValues')) draft.state = valueOf(withoutBareMarks((yield* partsOf(draft.state, 4)).join(''))) as State
  draft.logFormat = logFormat
  draft.conversions = conversions
  draft.rollout = noRollout // The snapshots of older releases lack it, so the members may differ in it.
  draft.stateBytes = (yield* measuring(draft.state)).bytes
  draft.maxStateBytes ??= Math.max(maxStateBytes, 2 * draft.stateBytes)
}

type Format = Extract<StoreEntry, { readonly _tag: 'Format' }>

const change = (
  { onChange, heap, reducing }: Rules,
  draft: Draft,
  made: ReplicaChange,
  end: Pick<Reduced, 'state' | 'reply' | 'growth'>,
): void => {
  draft.isChecked &&= end.state === draft.state
  draft.state = end.state
  draft.stateBytes += end.growth ?? 0
  heap?.checkRoom(reducing.tables, draft)
  draft.changes.push(made)
  onChange?.(made, end)
}

/** The change by which the whole state became another. */
export const replaced = (index: number, term: number | null, state: State): ReplicaChange => ({
  index,
  part: Infinity,
  term,
  checksum: null,
  command: null,
  session: null,
  serial: null,
  patches: () => [{ op: 'replace', path: [], value: state }],
  problem: null,
})

/** True if this batch was reduced, and its session still knows. */
export const isReduced = ({ clients }: ReplicaState, session: SessionId, first: number): boolean =>
  clients.answers.get({ session, serial: serial(first) }) !== undefined
