import { crc32 } from '../../../crc32.js'
import type { TimeSliced } from '../../../timeSlices.js'
import { sliceOf } from '../reduce/rootReducer.js'
import { createPacer } from '../../../values/rows/lines.js'
import { deduplicateBatch, isOutOfOrder, recordCommand, rememberBatch, splitBatch } from './batches.js'
import { decodeResult, type LoggedResult } from '../changes/body.js'
import { linesOfBytes } from '../../../values/rows/byteLines.js'
import { unknownEntry } from '../format/cannotApply.js'
import { type BatchKey, type ChangesEntry, decodeRequest } from './entry.js'
import type { LoggedCommand } from '../format/command.js'
import type { AppliedResult, BatchResult, CommittedEntry, MachineConfig, ReducedBatch, ReplicaDraft, StoreResult } from './replica.js'
import { markersAfter } from './attempts.js'
import { keysAfter } from './keys.js'
import { noPatches } from '../changes/patches.js'
import { footprintOfValue } from '../changes/footprint.js'
import { EditBuffer } from '../changes/editBuffer.js'

/*
 * Applies the entries that hold the results of the leader's reducers. No code of the application runs here.
 *
 * An entry is a compare-and-swap: its `base` names the state that it was made on, and on any other state it is stale
 * and does nothing. That one guard covers a deposed leader, a lost entry among those in flight, a batch that was
 * reduced twice, and a migration in between. It does not keep the batches of one session in order, because a batch that
 * changes nothing keeps the name of the state. So an entry is also stale if its batch is out of order.
 */

const stale: StoreResult = { _tag: 'Stale' }

/** Buffers a `Part`, or applies a complete `Changes` entry. Its author reuses the state that it has computed. */
export function* applyChanges(
  config: MachineConfig,
  draft: ReplicaDraft,
  msg: CommittedEntry,
  entry: ChangesEntry,
): TimeSliced<StoreResult> {
  if (entry.base !== draft.stateId) return stale
  const earlier = entry.part > 0 && draft.pendingParts?.id === entry.id ? draft.pendingParts.bodies : []
  draft.pendingParts = null
  if (earlier.length !== entry.part) return stale
  const bodies = [...earlier, entry.body]
  if (entry._tag === 'Part') {
    draft.pendingParts = { id: entry.id, term: msg.term, bodies }
    return { _tag: 'Done' }
  }
  const ownWork = config.reducedHere?.(entry.id)
  const nextLine = lineReader(bodies, msg.index)
  const batch = ownWork?.batch ?? decodeRequest(nextLine())
  if (batch === null) throw unknownEntry(msg.index)
  if (isOutOfOrder(draft, batch)) return stale
  const decided = deduplicateBatch(draft, msg.index, batch)
  if (decided !== null) return finishBatch(draft, batch, decided)

  const position = { index: msg.index, term: msg.term, checksum: crc32(msg.command), now: entry.now ?? null }
  const results: AppliedResult[] = []
  const buffer = new EditBuffer(draft.state)
  const isPauseDue = createPacer()
  for (const command of batch.commands) {
    const at = results.length
    const result =
      ownWork?.results[at] ?? (yield* applyResult(draft, buffer, command, yield* decodeResult(nextLine, isPauseDue), msg.index))
    if (result.isEdit || result.keys !== undefined) draft.stateId = entry.id
    if (result.keys !== undefined && ownWork === undefined) draft.keys = keysAfter(draft.keys, result)
    const isLast = at === batch.commands.length - 1
    try {
      if (ownWork === undefined && (isLast || buffer.isFull)) draft.state = yield* buffer.flush()
    } catch {
      recordMismatch(draft, msg.index, command)
    }
    results.push(result)
    if (result.isUnreduced === true) {
      if (isLast) endChanges(draft, msg.index)
      if (isLast || isPauseDue(footprintOfValue(result.reply?.value))) yield
      continue
    }
    recordCommand(config, draft, position, batch, at, result)
    // The size of its recorded change stands for the work of a command. The next entry begins with a new pacer.
    if (isLast || isPauseDue(draft.changes.at(-1)!.footprint)) yield
  }
  if (ownWork !== undefined && draft.stateId === entry.id) adopt(draft, ownWork)
  return finishBatch(draft, batch, rememberBatch(draft, msg.index, batch, results))
}

/** The leader's own table may lack the time of a `Keys` entry that came in between. */
const adopt = (draft: ReplicaDraft, { state, keys }: ReducedBatch): void => {
  draft.state = state
  draft.keys = keys.at < draft.keys.at ? { ...keys, at: draft.keys.at } : keys
}

/** The last command of this entry has no change. So the position of its last change stands for the whole entry. */
const endChanges = ({ changes }: ReplicaDraft, index: number): void => {
  const last = changes.at(-1)
  if (last?.index === index) changes[changes.length - 1] = { ...last, part: Infinity }
}

const lineReader = (bodies: ReadonlyArray<Uint8Array>, index: number): (() => string) => {
  const lines = linesOfBytes(bodies)
  return () => {
    const next = lines.next()
    if (next.done === true) throw unknownEntry(index)
    return next.value
  }
}

function* applyResult(
  draft: ReplicaDraft,
  buffer: EditBuffer,
  given: LoggedCommand,
  logged: LoggedResult,
  index: number,
): TimeSliced<AppliedResult> {
  const { converted: command = given, problem, reply, growth, edit, keys, isUnreduced } = logged
  let patches = noPatches
  try {
    if (edit !== null) patches = yield* buffer.apply(edit, sliceOf(command.type))
  } catch {
    recordMismatch(draft, index, command)
  }
  return { command, problem, reply, growth, isEdit: edit !== null, patches, keys, isUnreduced }
}

/** An edit that does not fit is skipped. The replica then serves nothing, but still votes and stores the log. */
const recordMismatch = (draft: ReplicaDraft, index: number, { type }: LoggedCommand): void => {
  draft.mismatch ??= { index, type }
}

/** A retry of a batch that its session has decided. The entry has no changes, and the session gives the result. */
export const applyRetry = (draft: ReplicaDraft, index: number, batch: BatchKey): StoreResult => {
  const decided = deduplicateBatch(draft, index, batch)
  return decided === null ? stale : finishBatch(draft, batch, decided)
}

/** The leader hands a batch back. That changes no state, so only the order guards the entry. */
export const applySplit = (draft: ReplicaDraft, index: number, entry: BatchKey & { readonly at: number }): StoreResult =>
  isOutOfOrder(draft, entry)
    ? stale
    : finishBatch(draft, entry, deduplicateBatch(draft, index, entry) ?? splitBatch(draft, index, entry, entry.at))

/** Drops the attempt marker of the batch, and labels the result so that its dispatcher finds it. */
const finishBatch = (draft: ReplicaDraft, { session, serial, hash }: BatchKey, result: BatchResult): StoreResult => {
  draft.attemptMarkers = markersAfter(draft.attemptMarkers, { session, serial }, draft)
  return { _tag: 'Answered', batch: { session, serial, hash }, result }
}
