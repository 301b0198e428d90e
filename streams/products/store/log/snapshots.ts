import { freeze } from 'immer'
import type { Observable, SchedulerLike } from 'rxjs'
import { type Generation, type KeyTable, noKeys, outlineOf, sizeOf } from '../../../../src/idempotency/table.js'
import { encodeUtf8Into } from '../../../../src/platform.js'
import * as shape from '../../../../src/products/store/format/shape.js'
import { serial, sessionId } from '../../../../src/products/service/ids.js'
import { sealClients } from '../../../../src/products/service/sessions.js'
import type { TimeSliced } from '../../../../src/timeSlices.js'
import { Hash, replicaName, Voters } from '../../../../src/products/store/log/entry.js'
import { Reply } from '../../../../src/products/store/format/command.js'
import { Jobs, noJobs } from '../../../../src/products/store/log/jobs.js'
import type { Receipts } from '../../../../src/products/store/log/receipts.js'
import { noSweeps, Sweeps } from '../../../../src/products/store/log/sweeps.js'
import { noRollout, Rollout } from '../../../../src/products/store/versions/rollout.js'
import { inTimeSlices } from '../../../stateMachine/inTimeSlices.js'
import { pieceBytes, type StateInPieces, streamedSnapshot, wholeSnapshot } from '../../../stateMachine/snapshotInPieces.js'
import { byTime } from '../../../stateMachine/timeSlices.js'
import type { Snapshot } from '../../../storage/storage.js'
import { utf8 } from '../../../wire/codec.js'
import { CannotApply, checkFormat, checkVersion } from '../../../../src/products/store/format/cannotApply.js'
import { measureSliced } from '../../../../src/values/measure.js'
import { buildOwnIndexes } from '../../../../src/products/store/versions/migration.js'
import type { State } from '../../../../src/values/state.js'
import { digestOf } from '../../../../src/values/digest.js'
import {
  type BatchAnswer,
  emptyClients,
  emptyReplica,
  type MachineConfig,
  type ReplicaState,
  wholeStateChange,
} from '../../../../src/products/store/log/replica.js'
import { parseState, serializeState, type StoredHashOf } from '../../../../src/products/store/log/stateLines.js'
import { indexesOf } from '../../../../src/products/store/table/counted.js'
import { joinIntoChunks, jsonPieces, tryParse, withoutBareMarks } from '../../../../src/values/json.js'
import { firstLogFormat, supports } from '../../../../src/values/formats.js'
import { CodeInLogs } from '../../../../src/products/store/versions/formerCode.js'
import { AttemptMarker } from '../../../../src/products/store/log/attempts.js'
import { type LineReader, readLineOrRest, readLine, readTree } from '../../../../src/values/rows/lineReader.js'
import { textsIn } from '../../../../src/values/rows/lines.js'

const Answer = shape.intersection([
  shape.type({
    serial: shape.number,
    hash: shape.number,
    index: shape.number,
    problems: shape.readonlyArray(shape.nullable(shape.string)),
  }),
  shape.partial({ replies: shape.readonlyArray(shape.nullable(Reply)), replyBytes: shape.number, splitAt: shape.number }),
])
const Session = shape.type({ id: shape.number, usedAt: shape.number, firstUnanswered: shape.number, answers: shape.array(Answer) })
const Keys = shape.type({
  at: shape.number,
  generations: shape.readonlyArray(shape.type({ expiresAt: shape.number, lastAt: shape.number, bytes: shape.number })),
})
const HashStatus = shape.literal('Sound', 'Differing', 'Outvoted')
const CheckedReplica = shape.type({ ...replicaName, hasReported: shape.boolean, hash: Hash, standing: HashStatus })
const HashCheck = shape.type({ index: shape.number, voters: Voters, replicas: shape.readonlyArray(CheckedReplica) })

/**
 * The first line of a snapshot, as JSON. Older releases ignore the fields that they do not know. In format 1 it has the
 * state too. Format 2 came with format 3 of the log, and the lines of the state follow (`stateLines.ts`).
 */
const Header = shape.type({
  format: shape.literal(1, 2),
  appliedIndex: shape.number,
  version: shape.number,
  /** Undefined for format 1 of the log. */
  logFormat: shape.optional(shape.number),
  maxStateBytes: shape.optional(shape.number),
  /** The longest unused first. */
  sessions: shape.array(Session),
  /** The numbers of their blocks, which follow the parts as lines of JSON. They came with format 5 of the log. */
  receipts: shape.optional(shape.type({ batches: shape.number, outcomes: shape.number })),
  /** From format 7 of the log on. The lines of each generation follow the receipts, and end with an empty one. */
  keys: shape.optional(Keys),
  /** They came with format 6 of the log. */
  sweeps: shape.optional(Sweeps),
  /** Undefined in a snapshot of an older release. */
  pagesKey: shape.optional(shape.nullable(shape.string)),
  /** Undefined before the first job. */
  jobs: shape.optional(Jobs),
  rollout: shape.optional(Rollout),
  conversions: shape.optional(shape.readonlyArray(shape.number)),
  hashCheck: shape.optional(shape.nullable(HashCheck)),
  /** True if the state has not changed since that check. */
  isChecked: shape.optional(shape.boolean),
  /**
   * These came with format 4 of the log. The `count` bodies of the parts follow the header, each as a line of base64.
   */
  stateId: shape.optional(shape.string),
  parts: shape.optional(shape.type({ id: shape.string, term: shape.number, count: shape.number })),
  codeInLogs: shape.optional(CodeInLogs),
  notes: shape.optional(shape.readonlyArray(AttemptMarker)),
  paths: shape.optional(shape.readonlyArray(shape.string)),
  addedPaths: shape.optional(shape.readonlyArray(shape.string)),
  state: shape.optional(shape.record),
})
type Header = shape.TypeOf<typeof Header>

/** Serializes the replica in time slices. It is immutable, so entries may be applied meanwhile. */
export const snapshotOf = (replica: ReplicaState, scheduler: SchedulerLike): Observable<Snapshot> =>
  wholeSnapshot(inPieces(replica), scheduler)

/** Like `snapshotOf`, but streamed to the storage in pieces. */
export const streamedSnapshotOf = (replica: ReplicaState, scheduler: SchedulerLike): Observable<Snapshot> =>
  streamedSnapshot(inPieces(replica), scheduler)

/** The bytes that are written in one turn. Most of them are only copied. */
const bytesPerTurn = 1 << 18

const pause = new Uint8Array(0)

/**
 * Many short texts as pieces of UTF-8, without joining them first. Null stands for much work. The pieces grow to the
 * size that the storage takes without a copy: each 64 MiB of new buffers cost a full garbage collection.
 */
export function* encodeInPieces(texts: Iterable<string | null>): Generator<Uint8Array, void> {
  let piece = pause
  let length = 0
  let pausedAt = 0
  for (const text of texts) {
    const maxBytes = 3 * (text?.length ?? 0)
    if (length + maxBytes > piece.length) {
      yield piece.subarray(0, length)
      piece = new Uint8Array(Math.max(maxBytes, Math.min(2 * piece.length, pieceBytes + bytesPerTurn)))
      length = pausedAt = 0
    } else if (text === null || length - pausedAt >= bytesPerTurn) {
      yield pause
      pausedAt = length
    }
    if (text !== null) length += encodeUtf8Into(text, piece.subarray(length))
  }
  yield piece.subarray(0, length)
}

export const inPieces = (replica: ReplicaState, serialize: (state: State) => Iterable<string | null> = serializeState): StateInPieces => ({
  index: replica.appliedIndex,
  bytes: replica.stateBytes + sizeOf(replica.keys),
  *pieces() {
    const header = headerOf(replica)
    if (!supports(replica, 'tables')) {
      for (const text of joinIntoChunks(jsonPieces({ format: 1, ...header, state: replica.state }, 4)))
        yield utf8.encode(withoutBareMarks(text))
      return
    }
    for (const text of joinIntoChunks(jsonPieces({ format: 2, ...header }, 4))) yield utf8.encode(text)
    yield utf8.encode('\n')
    for (const body of replica.pendingParts?.bodies ?? []) yield utf8.encode(`${body.toBase64()}\n`)
    for (const block of [...replica.receipts.batches, ...replica.receipts.outcomes]) yield utf8.encode(`${JSON.stringify(block)}\n`)
    for (const { lines } of replica.keys.generations) yield* encodeInPieces([...textsIn(lines), '\n'])
    yield* encodeInPieces(serialize(replica.state))
  },
})

const headerOf = (replica: ReplicaState): Partial<Header> => {
  const { appliedIndex, version, logFormat, maxStateBytes, clients, pagesKey, jobs, rollout, conversions, hashCheck, isChecked } = replica
  const { receipts, keys, sweeps, stateId, pendingParts, attemptMarkers, paths, addedPaths, codeInLogs } = replica
  const sessions = [...clients.sessions.inOrderOfUse().entries].map(
    ([id, { usedAt, value: firstUnanswered }]): shape.TypeOf<typeof Session> => {
      const answers: shape.TypeOf<typeof Answer>[] = []
      const low = { session: id, serial: firstUnanswered }
      clients.answers.forRange(low, { session: id, serial: serial(Infinity) }, false, (call, { hash, result: { _tag, ...result } }) => {
        answers.push({ serial: call.serial, hash, ...result })
        return undefined
      })
      return { id, usedAt, firstUnanswered, answers }
    },
  )
  return {
    appliedIndex,
    version,
    ...(logFormat > firstLogFormat && { logFormat }),
    ...(maxStateBytes !== null && { maxStateBytes }),
    sessions,
    ...(receipts.batches.length > 0 && { receipts: { batches: receipts.batches.length, outcomes: receipts.outcomes.length } }),
    ...(keys !== noKeys && { keys: outlineOf(keys) }),
    ...(sweeps !== noSweeps && { sweeps }),
    pagesKey,
    ...(jobs !== noJobs && { jobs }),
    ...(rollout !== noRollout && { rollout }),
    ...(conversions.length > 0 && { conversions }),
    ...(hashCheck && { hashCheck, isChecked }),
    ...(supports(replica, 'changes') && { stateId, notes: attemptMarkers, paths: [...paths] }),
    ...(addedPaths.size > 0 && { addedPaths: [...addedPaths] }),
    ...(codeInLogs && { codeInLogs }),
    ...(pendingParts && { parts: { id: pendingParts.id, term: pendingParts.term, count: pendingParts.bodies.length } }),
  }
}

/** Restores a replica in time slices. Fails with a `StateMachineError` if this server cannot use the snapshot. */
export const replicaOf = (snapshot: Snapshot, config: MachineConfig, scheduler: SchedulerLike): Observable<ReplicaState> =>
  inTimeSlices(scheduler, () => byTime(scheduler, restoreReplica(snapshot, config)))

/**
 * Fails if the snapshot holds no store. It builds no index. One for newer code passes, so that this server stops at it,
 * and says what it needs.
 */
export const checkSnapshot = (snapshot: Snapshot, scheduler: SchedulerLike): Observable<unknown> =>
  inTimeSlices(scheduler, () => byTime(scheduler, parseSnapshot(snapshot, { version: Infinity })))

/** The work of `replicaOf`. `addIndexes` may read the stored indexes, and all others are built. */
export function* restoreReplica(
  snapshot: Snapshot,
  config: MachineConfig,
  reader?: LineReader,
  storedHashOf?: StoredHashOf,
  addIndexes?: (rows: State) => TimeSliced<State>,
): TimeSliced<ReplicaState> {
  const [header, read, bodies, receipts, keys] = yield* parseSnapshot(snapshot, config, reader, storedHashOf)
  const { appliedIndex, maxStateBytes = null, isChecked = false } = header
  if (config.heap !== undefined) yield* config.heap.checkRoomForSnapshot(indexesOf(config.rootReducer.tables), read, maxStateBytes)
  const state = yield* buildOwnIndexes(config.rootReducer, addIndexes === undefined ? read : yield* addIndexes(read))
  return {
    ...emptyReplica(config.rootReducer),
    appliedIndex,
    version: header.version,
    logFormat: header.logFormat ?? firstLogFormat,
    state,
    stateBytes: (yield* measureSliced(state)).bytes,
    maxStateBytes,
    stateId: header.stateId ?? '',
    pendingParts: header.parts === undefined ? null : { id: header.parts.id, term: header.parts.term, bodies },
    attemptMarkers: header.notes ?? [],
    codeInLogs: header.codeInLogs ?? null,
    paths: new Set(header.paths),
    addedPaths: new Set(header.addedPaths),
    clients: clientsOf(header),
    receipts,
    keys,
    sweeps: header.sweeps ?? noSweeps,
    pagesKey: header.pagesKey ?? null,
    jobs: header.jobs ?? noJobs,
    rollout: header.rollout ?? noRollout,
    conversions: header.conversions ?? [],
    hashCheck: header.hashCheck ?? null,
    checkedState: isChecked ? digestOf(state) : null,
    isChecked,
    changes: [wholeStateChange(appliedIndex, null, state)],
  }
}

/** The first line of a snapshot, its state without indexes, its parts, receipts and keys. Throws `CannotApply`. */
export function* parseSnapshot(
  { index, data }: Snapshot,
  config: Pick<MachineConfig, 'version'>,
  reader: LineReader = { data },
  storedHashOf?: StoredHashOf,
): TimeSliced<readonly [Header, State, ReadonlyArray<Uint8Array>, Receipts, KeyTable]> {
  const unfit = (cause?: unknown): CannotApply =>
    new CannotApply(`The snapshot of index ${index} holds no store: take it from another server.`, { cause })
  const header = tryParse(yield* readHeader(reader))
  if (!Header.is(header) || header.appliedIndex > index) throw unfit()
  checkVersion(config, header.version)
  checkFormat(index, header.logFormat)
  function* parseLines<T>(parse: (line: string) => T, count = 0): TimeSliced<ReadonlyArray<T>> {
    const values: T[] = []
    while (values.length < count) {
      values.push(parse(yield* readLine(reader)))
      yield
    }
    return values
  }
  try {
    const bodies = yield* parseLines((line) => Uint8Array.fromBase64(line), header.parts?.count)
    const batches = yield* parseLines(parseBlock, header.receipts?.batches)
    const outcomes = yield* parseLines(parseBlock, header.receipts?.outcomes)
    const keys = yield* parseKeys(header, reader)
    return [header, header.state ?? (yield* parseState(reader, storedHashOf)), bodies, { batches, outcomes }, keys]
  } catch (cause) {
    throw unfit(cause)
  }
}

function* parseKeys({ keys }: Header, reader: LineReader): TimeSliced<KeyTable> {
  if (keys === undefined) return noKeys
  const generations: Generation[] = []
  for (const outline of keys.generations) generations.push({ ...outline, lines: yield* readTree(reader) })
  return { at: keys.at, generations }
}

/** In format 1 all of the snapshot is one JSON document. */
function* readHeader(reader: LineReader): TimeSliced<string> {
  let text = yield* readLineOrRest(reader)
  if (text.startsWith('{"format":2,')) return text
  for (let line = text; line !== ''; text += line) line = yield* readLineOrRest(reader)
  return text
}

const parseBlock = (line: string): string => String(JSON.parse(line))

const clientsOf = ({ sessions }: Header): ReplicaState['clients'] => {
  const clients = emptyClients()
  for (const { id, usedAt, firstUnanswered, answers } of sessions) {
    const session = sessionId(id)
    let bytes = 0
    for (const { serial: at, hash, ...answer } of answers) {
      const result: BatchAnswer = freeze({ _tag: 'Reduced', ...answer }, true)
      clients.answers.set({ session, serial: serial(at) }, { hash, result }, undefined)
      bytes += clients.sizeOf(result)
    }
    clients.sessions.set(session, { usedAt, bytes, value: serial(firstUnanswered) })
  }
  sealClients(clients)
  return clients
}
