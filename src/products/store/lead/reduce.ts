import type { Admission, KeyRequest } from '../../../idempotency/admit.js'
import type { KeyChange } from '../../../idempotency/table.js'
import { encodeUtf8 } from '../../../platform.js'
import { changesTooLarge, missingReducerProblem, noLongerDue, outdatedProblem } from '../format/problems.js'
import { budgetOf, footprintOfValue } from '../changes/footprint.js'
import { guardForeignFields } from './foreignFields.js'
import { countCopiedBytes, type SliceEdit } from './copiedBytes.js'
import { isDecided, lastSplitOf } from '../log/batches.js'
import { encodeResult, firstLineOf, type LoggedResult } from '../changes/body.js'
import { computeEdit } from '../changes/edits.js'
import { type BatchRequest, encodeChanges, encodeEntry } from '../log/entry.js'
import type { LoggedCommand, Reply } from '../format/command.js'
import { findMarker, isPoison, makeMarkerEntries, type MarkerEntry, mustMarkEachCommand, poisonProblem } from '../log/attempts.js'
import { keyChangeOf, keysAfter, resultOfVerdict } from '../log/keys.js'
import type { AppliedResult, ReplicaState } from '../log/replica.js'
import { type CommandCode, convertCommand } from '../reduce/conversions.js'
import { withPayloadDefaults } from '../reduce/defaults.js'
import { declinedProblem, type RootReducer, sliceOf } from '../reduce/rootReducer.js'
import type { State } from '../../../values/state.js'
import { isUnknown, measureIfNewSliced } from '../../../values/measure.js'
import { joinIntoChunks } from '../../../values/json.js'
import type { InflightEntry, ReceivedBatch, SpeculativeState } from './inflight.js'
import { noPatches } from '../changes/patches.js'

/* The leader runs the reducers of a batch, and encodes their results and changes as an entry of the log. */

/** What a leader needs to make entries of batches. */
export interface LeaderContext extends CommandCode {
  readonly id: string
  readonly term: number
  /** `rootReducer.reduce`, or a wrapper that times it. */
  readonly reduce: RootReducer['reduce']
  /** True for the type of a command that has blocked this server. */
  readonly isSlow: (type: string) => boolean
  readonly replica: () => ReplicaState
  /** The wall clock, in whole milliseconds. Null while it may be wrong (clockVerdict.ts). */
  readonly now: () => number | null
  /** Decides about an idempotency key. Only a recovery lacks it, and its commands have no keys. */
  readonly admit?: (speculative: SpeculativeState, request: KeyRequest) => Admission
  /** A counter for the ids of entries. */
  readonly nextNumber: () => number
  readonly maxCommandBytes: number
  readonly maxInflightBytes: number
  /** False if no dispatcher would send the commands of a split batch again. */
  readonly maySplit: boolean
}

/**
 * Time-sliced work that may also yield an attempt marker (log/attempts.ts). The caller must commit that before it
 * resumes the work.
 */
export type MarkedWork<T> = Generator<MarkerEntry | undefined, T>

/** Reduces batches in order, each on the state after the one before. It may stop early, as at `maxInflightBytes`. */
export function* reduceBatches(
  leader: LeaderContext,
  requests: ReadonlyArray<ReceivedBatch>,
  speculative: SpeculativeState,
): MarkedWork<ReadonlyArray<InflightEntry>> {
  const { term, replica } = leader
  const batches = requests.filter((request) => needsMarker(leader, request)).map(({ batch: { session, serial } }) => ({ session, serial }))
  yield* makeMarkerEntries(term, batches, leader.maxCommandBytes)
  const inflight: InflightEntry[] = []
  let bytes = 0
  let footprint = 0
  for (const request of requests) {
    const now = leader.now()
    if (now === null) break
    const base = inflight.at(-1)?.after ?? speculative
    const isSuspect = mustMarkEachCommand(findMarker(replica().attemptMarkers, request.batch), term)
    const entry = isDecided(replica(), request.batch)
      ? skipBatch(leader, request, base, { _tag: 'Retry' })
      : yield* reduceBatch(leader, request, base, now)
    inflight.push(entry)
    bytes += entry.chunks[0]!.length
    footprint += entry.footprint
    if (footprint >= budgetOf(base)) break
    // Propose a suspect's entry before the next marker, or it would be blamed for a crash in the next batch.
    if (isSuspect || entry.chunks.length > 1 || bytes >= leader.maxInflightBytes) break
    // Slow work is saved at once, and the next batch gets a grace period of its own.
    if (request.batch.commands.some(({ type }) => leader.isSlow(type))) break
  }
  return inflight
}

/** True if the batch may block or crash this leader, and needs one marker for all its commands. */
const needsMarker = ({ replica, term, isSlow }: LeaderContext, { batch }: ReceivedBatch): boolean => {
  const marker = findMarker(replica().attemptMarkers, batch)
  const mayBlock = batch.isRetry === true || marker !== undefined || batch.commands.some(({ type }) => isSlow(type))
  return mayBlock && !mustMarkEachCommand(marker, term) && !isDecided(replica(), batch)
}

const nextEntryId = ({ term, nextNumber }: LeaderContext): string => `${term}.${nextNumber()}`

type SkipReason =
  /** It is a duplicate, or its session has expired. The session answers. */
  | { readonly _tag: 'Retry' }
  /** The commands before `at` use up the budget. A batch is atomic, so its dispatcher must make smaller ones. */
  | { readonly _tag: 'Split'; readonly at: number }

/** The entry for a batch that is not reduced. */
const skipBatch = (leader: LeaderContext, request: ReceivedBatch, speculative: SpeculativeState, reason: SkipReason): InflightEntry => {
  const { session, serial, hash, oldest } = request.batch
  return {
    request,
    id: nextEntryId(leader),
    chunks: [encodeEntry({ ...reason, session, serial, hash, ...(oldest !== undefined && { oldest }) })],
    reduced: null,
    after: speculative,
    footprint: footprintOfValue(request),
  }
}

/** The encoded changes of a batch may have this length, or twice `maxStateBytes` if that is more. */
export const minChangesLimit = 256 << 20

function* reduceBatch(leader: LeaderContext, request: ReceivedBatch, base: SpeculativeState, now: number): MarkedWork<InflightEntry> {
  const { batch, text } = request
  const { session, serial } = batch
  const { term, replica } = leader
  // A page that has retried a split batch does not learn the position, and sends all commands again.
  const fitting = lastSplitOf(replica(), batch) ?? Infinity
  if (batch.commands.length > fitting) return skipBatch(leader, request, base, { _tag: 'Split', at: fitting })
  const id = nextEntryId(leader)
  const marksEachCommand = mustMarkEachCommand(findMarker(replica().attemptMarkers, batch), term)
  const marker: MarkerEntry = { _tag: 'Note', term, batches: [{ session, serial }] }
  const budget = leader.maySplit ? budgetOf(base) : Infinity
  const results: AppliedResult[] = []
  const lines = [`${text}\n`]
  const edits: SliceEdit[] = []
  let footprint = 0
  const speculative = { ...base }
  let lengthLeft = Math.max(minChangesLimit, 2 * (base.maxStateBytes ?? 0))
  for (const dispatched of batch.commands) {
    const at = results.length
    if (footprint >= budget) return skipBatch(leader, request, base, { _tag: 'Split', at })
    if (marksEachCommand) yield { ...marker, at }
    // A slow command has used up its grace period.
    else if (at > 0 && leader.isSlow(results[at - 1]!.command.type)) yield marker
    const slice = speculative.state[sliceOf(dispatched.type)]
    if (isUnknown(slice)) yield* measureIfNewSliced(slice)
    const mustSkip = marksEachCommand && isPoison(findMarker(replica().attemptMarkers, batch), at)
    const refusal = mustSkip ? poisonProblem : whyUnversioned(batch, dispatched, speculative)
    const precondition = request.preconditions?.[at]
    const key = batch.keys?.[at]
    const admission = key && leader.admit!(speculative, key)
    let run: ReducerRun
    if (admission?._tag === 'Answered') run = runWithoutChange(resultOfVerdict(admission.verdict))
    else if (refusal !== null) run = withKey(failedRun(refusal), admission?.keys)
    else if (precondition?.holds(speculative.state) === false)
      run = failedRun(declinedProblem, undefined, { isDeclined: true, value: noLongerDue })
    else run = withKey(runReducer(leader, speculative, batch, dispatched, now, lengthLeft), admission?.keys)
    const { converted = dispatched, problem, reply, growth, edit, keys, isUnreduced } = run.result
    results.push({ command: converted, problem, reply, growth, isEdit: edit !== null, patches: run.patches, keys, isUnreduced })
    if (edit !== null) edits.push({ name: sliceOf(converted.type), edit })
    const length = lengthOf(run.lines)
    footprint += length + run.patches.footprint + footprintOfValue(reply?.value)
    lengthLeft -= length
    for (const line of run.lines) lines.push(line)
    if (run.state !== null) {
      precondition?.after(run.state)
      speculative.stateId = id
      speculative.state = run.state
      speculative.stateBytes += growth
    }
    if (keys !== undefined) {
      speculative.stateId = id
      speculative.keys = keysAfter(speculative.keys, run.result)
    }
    yield
  }
  const body: Uint8Array[] = []
  for (const piece of joinIntoChunks(lines)) {
    body.push(encodeUtf8(piece))
    if (body.length > 1) yield
  }
  const chunks = encodeChanges({ id, base: base.stateId, now }, body, leader.maxCommandBytes)
  footprint += footprintOfValue(request) + countCopiedBytes(speculative.state, edits)
  return {
    request,
    id,
    chunks,
    reduced: { batch, results, state: speculative.state, keys: speculative.keys },
    after: speculative,
    footprint,
  }
}

/** The page's server refuses a command without a version too, but may have taken it before the activation. */
const whyUnversioned = ({ isOfPage }: BatchRequest, command: LoggedCommand, { version }: SpeculativeState): string | null =>
  isOfPage === true && command.version === undefined && version > 1 ? outdatedProblem : null

/** One run of a reducer. */
interface ReducerRun extends Pick<AppliedResult, 'patches'> {
  readonly result: LoggedResult
  readonly lines: ReadonlyArray<string>
  /** Null if it has changed nothing. */
  readonly state: State | null
}

const lengthOf = (lines: ReadonlyArray<string>): number => lines.reduce((length, line) => length + line.length, 0)

const runWithoutChange = (result: LoggedResult): ReducerRun => ({ result, lines: encodeResult(result), patches: noPatches, state: null })

const failedRun = (problem: string, converted?: LoggedCommand, reply?: Reply): ReducerRun =>
  runWithoutChange({ converted, problem, reply, growth: 0, edit: null })

/** The same run, which also takes the idempotency key of its command, if that has one. */
const withKey = (run: ReducerRun, admitted: KeyChange | undefined): ReducerRun => {
  if (admitted === undefined) return run
  const result = { ...run.result, keys: keyChangeOf(run.result, admitted) }
  return { ...run, result, lines: run.lines.with(0, firstLineOf(result)) }
}

/** Never throws, whatever the reducer does. The command fails if its encoded changes exceed `lengthLeft`. */
const runReducer = (
  leader: LeaderContext,
  speculative: SpeculativeState,
  { unfilled }: BatchRequest,
  dispatched: LoggedCommand,
  now: number,
  lengthLeft: number,
): ReducerRun => {
  const mayFill = unfilled?.includes(dispatched.type) === false
  const filled = mayFill ? withPayloadDefaults(leader.rootReducer, dispatched) : dispatched
  const command = convertCommand(leader, filled, speculative)
  if (command === null) return failedRun(outdatedProblem)
  const converted = command === dispatched ? undefined : command
  const name = sliceOf(command.type)
  const isInForce =
    (leader.rootReducer.reducerOf(command.type)?.since ?? Infinity) <= speculative.version && Object.hasOwn(speculative.state, name)
  if (!isInForce) return failedRun(missingReducerProblem(leader.id, command.type), converted)
  const reduced = leader.reduce(
    speculative.state,
    command,
    speculative.version,
    guardForeignFields(leader.rootReducer.initial, speculative, command),
    now,
  )
  try {
    const { edit, patches } = computeEdit(speculative.state, reduced, name, speculative)
    const result: LoggedResult = {
      converted,
      problem: reduced.problem,
      reply: reduced.reply,
      growth: edit === null ? 0 : reduced.growth!,
      edit,
    }
    const lines = encodeResult(result)
    const fits = edit === null || lengthOf(lines) <= lengthLeft
    if (!fits) return failedRun(changesTooLarge, converted)
    return { result, lines, patches, state: edit === null ? null : reduced.state }
  } catch {
    return failedRun(changesTooLarge, converted) // A value is too long for a string.
  }
}
