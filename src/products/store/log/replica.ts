import { type KeyChange, type KeyTable, noKeys } from '../../../idempotency/table.js'
import type { HashCheck } from '../../service/hashCheck/hashCheck.js'
import { serial, type SessionId } from '../../service/ids.js'
import { emptyList } from '../../service/sortedList.js'
import { type ClientRefusal, type Clients, noClients } from '../../service/sessions.js'
import type { BatchKey, BatchRequest } from './entry.js'
import type { LoggedCommand, Reply } from '../format/command.js'
import { type JobResult, type Jobs, noJobs } from './jobs.js'
import { noReceipts, type Receipts } from './receipts.js'
import { noSweeps, type Sweeps } from './sweeps.js'
import { noRollout, type Rollout } from '../versions/rollout.js'
import type { AppCode, migrateState } from '../versions/migration.js'
import type { LogRules, RootReducer } from '../reduce/rootReducer.js'
import type { State } from '../../../values/state.js'
import type { CodeSkew } from './former/codeSkew.js'
import type { CodeInLogs } from '../versions/formerCode.js'
import type { Heap } from './heap.js'
import { firstLogFormat } from '../../../values/formats.js'
import type { AttemptMarker } from './attempts.js'
import { noPaths, type Paths } from '../../../values/initialPaths.js'
import { measureOf } from '../../../values/measure.js'
import { type LazyPatches, replacePatch } from '../changes/patches.js'

/** A committed entry. */
export interface CommittedEntry {
  readonly index: number
  readonly term: number
  readonly command: Uint8Array
}

/** The change that a command made to the state. `StoreChange` is the same for programs, and explains the fields. */
export interface ReplicaChange extends Pick<AppliedResult, 'patches' | 'problem'> {
  readonly index: number
  /** The place of the command in its batch. Infinity for the last one. */
  readonly part: number
  readonly term: number | null
  /** The checksum of the entry. Null where the whole state was replaced. */
  readonly checksum: number | null
  readonly now: number | null
  readonly command: LoggedCommand | null
  readonly session: number | null
  readonly serial: number | null
  /** The idempotency key of its command. No reader gets it. */
  readonly key?: string | undefined
  /** That of its command, its reply and its patches (changes/footprint.ts). */
  readonly footprint: number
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
  /** Set if the leader has split the batch. No command was reduced then, and `problems` is empty. */
  readonly splitAt?: number
}

/** No try of the batch is ever reduced. Its dispatcher sends the commands again, and first only those before `at`. */
export interface SplitBatch {
  readonly _tag: 'Refused'
  /** The position of the first command that did not fit. */
  readonly at: number
  /** The commands are valid, and only too many. */
  readonly isFull: true
  readonly message: string
}

export type BatchResult = BatchAnswer | SplitBatch | ClientRefusal

/** The answers of the state machine. */
export type StoreResult =
  | BatchResult
  /** The leader has proposed the entry of this batch. So its dispatcher finds the result by the batch. */
  | { readonly _tag: 'Answered'; readonly batch: BatchKey; readonly result: BatchResult }
  /** The entry was made on another state, or for a former format. It has done nothing. */
  | { readonly _tag: 'Stale' }
  | JobResult
  | { readonly _tag: 'Registered'; readonly session: SessionId }
  | { readonly _tag: 'Done' }
  /** The state is being migrated, so this try of a batch was not reduced. */
  | { readonly _tag: 'Paused' }

/**
 * The state machine's state after the entry at `appliedIndex`. It is the same on every server, except for the fields
 * that speak of this server.
 */
export interface ReplicaState extends Omit<LogRules, 'wrapRecipe'> {
  readonly appliedIndex: number
  /** The version in force. 0: the first leader has not begun the state yet. */
  readonly version: number
  readonly rollout: Rollout
  /** The keys of the `commandMigrations` that are in force. */
  readonly conversions: ReadonlyArray<number>
  readonly state: State
  /** Changes with everything that a reducer's result depends on, and never repeats. It guards each `Changes` entry. */
  readonly stateId: string
  /** The parts of a large change that have come so far. No reader sees them. */
  readonly pendingParts: { readonly id: string; readonly term: number; readonly bodies: ReadonlyArray<Uint8Array> } | null
  readonly attemptMarkers: ReadonlyArray<AttemptMarker>
  /** The slices and fields of `initial` that the log knows. */
  readonly paths: Paths
  /** The fields among them that a release has added to an existing slice. */
  readonly addedPaths: Paths
  readonly clients: Clients<BatchAnswer>
  /** The last batches of the sessions that have ended. */
  readonly receipts: Receipts
  /** The outcomes of the commands with idempotency keys. */
  readonly keys: KeyTable
  readonly sweeps: Sweeps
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
  /** The last entry since this server's snapshot that has run code of the application; 0 if none has. */
  readonly codeIndex: number
  /** The code that the logs of members need, and who has got past it. Null if none has needed any since format 4. */
  readonly codeInLogs: CodeInLogs | null
  /** The first change since that snapshot that did not fit the state of this server. */
  readonly mismatch: { readonly index: number; readonly type: string } | null
  /** Set if the code of this server seems to be newer than a command of a former format that it has reduced. */
  readonly codeSkew: CodeSkew | null
  /** The paths of `initial` that such commands have deleted since that snapshot. */
  readonly deletedPaths: Paths
  /** The changes since the previous replica. */
  readonly changes: ReadonlyArray<ReplicaChange>
}

/** Problems are not counted: two engines may say the same in different words, and must end the same sessions. */
const sizeOfAnswer = ({ problems, replyBytes = 0 }: BatchAnswer): number => 64 + 16 * problems.length + replyBytes

export const emptyClients = (): Clients<BatchAnswer> => noClients(sizeOfAnswer, emptyList)

/** The replica before the first entry. */
export const emptyReplica = ({ initial: state }: Pick<RootReducer, 'initial'>): ReplicaState => ({
  appliedIndex: 0,
  version: 0,
  rollout: noRollout,
  conversions: [],
  logFormat: firstLogFormat,
  stateBytes: 0,
  maxStateBytes: null,
  state,
  stateId: '',
  pendingParts: null,
  attemptMarkers: [],
  paths: noPaths,
  addedPaths: noPaths,
  clients: emptyClients(),
  receipts: noReceipts,
  keys: noKeys,
  sweeps: noSweeps,
  pagesKey: null,
  jobs: noJobs,
  hashCheck: null,
  checkedState: null,
  isChecked: false,
  codeIndex: 0,
  codeInLogs: null,
  mismatch: null,
  codeSkew: null,
  deletedPaths: noPaths,
  changes: [],
})

/** The application's code, and the hooks of this server's state machine. */
export interface MachineConfig extends AppCode {
  /** The heap of this process, if it is known. */
  readonly heap?: Heap | undefined
  /** Runs a reducer in the place of `rootReducer`, so that it can be timed. */
  readonly reduce?: RootReducer['reduce']
  /** Migrates in the place of `migrateState`, with the same result. */
  readonly migrate?: typeof migrateState
  /** Finds the result of an entry that this server has made as the leader, so that it need not decode the entry. */
  readonly reducedHere?: (id: string) => ReducedBatch | undefined
}

/** The result of one command, as dispatchers and readers get it. */
export interface AppliedResult {
  readonly command: LoggedCommand
  /** Why it changed nothing. Null if it succeeded. */
  readonly problem: string | null
  readonly reply: Reply | undefined
  readonly patches: LazyPatches
  /** By how many bytes the state has grown. */
  readonly growth: number
  /** True if it has changed the state. */
  readonly isEdit: boolean
  /** See `LoggedResult`. */
  readonly keys?: KeyChange | undefined
  readonly isUnreduced?: true | undefined
}

/** A batch as the leader has reduced it, and the state and the keys after it. */
export interface ReducedBatch {
  readonly batch: BatchRequest
  readonly results: ReadonlyArray<AppliedResult>
  readonly state: State
  readonly keys: KeyTable
}

/** A replica while entries are applied to it. */
export type ReplicaDraft = { -readonly [Field in Exclude<keyof ReplicaState, 'changes'>]: ReplicaState[Field] } & {
  readonly changes: ReplicaChange[]
}

/** The change that readers get when the whole state is replaced, as by a migration or a snapshot. */
export const wholeStateChange = (index: number, term: number | null, state: State): ReplicaChange => ({
  index,
  part: Infinity,
  term,
  checksum: null,
  now: null,
  command: null,
  session: null,
  serial: null,
  patches: replacePatch([], state),
  footprint: measureOf(state).bytes,
  problem: null,
})

/** True if the batch that begins with the serial `first` is applied, and its session still remembers it. */
export const hasAppliedBatch = ({ clients }: ReplicaState, session: SessionId, first: number): boolean => {
  const answer = clients.answers.get({ session, serial: serial(first) })
  return answer !== undefined && answer.result.splitAt === undefined
}
