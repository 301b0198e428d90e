import { crc32 } from '../../crc32.js'
import type { TimeSliced } from '../../service/timeSlices.js'
import { sliceOf } from '../reduce/rootReducer.js'
import { admitBatch, recordCommand, rememberBatch } from './batches.js'
import { type End, readingEnd } from '../changes/body.js'
import { linesOfBytes } from '../rows/byteLines.js'
import { unknownEntry } from '../format/cannotApply.js'
import { type BatchKey, type ChangesEntry, requestIn } from './entry.js'
import type { LoggedCommand } from '../format/command.js'
import type { BatchResult, Committed, Ending, ReplicaDraft, Rules, StoreResult } from './replica.js'
import { noPatches } from '../changes/patches.js'
import { Editing } from '../changes/editBuffer.js'

/*
 * These entries hold the results of the leader's reducers. Applying one runs no code of the application.
 *
 * The guard: an entry names the state that it was made on, and does nothing on any other. That one rule covers a
 * deposed leader, an entry that was lost in the middle of a chain, a batch that was reduced twice, and a migration in
 * between.
 */

const stale: StoreResult = { _tag: 'Stale' }

export function* applyingChanges(rules: Rules, draft: ReplicaDraft, msg: Committed, entry: ChangesEntry): TimeSliced<StoreResult> {
  if (entry.base !== draft.stateId) return stale
  const earlier = entry.part > 0 && draft.parts?.id === entry.id ? draft.parts.bodies : []
  draft.parts = null
  if (earlier.length !== entry.part) return stale
  const bodies = [...earlier, entry.body]
  if (entry._tag === 'Part') {
    draft.parts = { id: entry.id, term: msg.term, bodies }
    return { _tag: 'Done' }
  }
  const made = rules.madeHere?.(entry.id)
  const nextLine = lineReader(bodies, msg.index)
  const batch = made?.batch ?? requestIn(nextLine())
  if (batch === null) throw unknownEntry(msg.index)
  const known = admitBatch(draft, msg.index, batch)
  if (known !== null) return answered(draft, batch, known)

  const place = { index: msg.index, term: msg.term, checksum: crc32(msg.command) }
  const endings: Ending[] = []
  const editing = new Editing(draft.state)
  for (const [at, command] of batch.commands.entries()) {
    const ending = made?.endings[at] ?? (yield* applyingEnd(draft, editing, command, yield* readingEnd(nextLine), msg.index))
    if (ending.isEdit) draft.stateId = entry.id
    const isLast = at === batch.commands.length - 1
    if (made === undefined && (isLast || editing.isFull))
      draft.state = yield* fitting(draft, editing.writing(), msg.index, command, draft.state)
    recordCommand(rules, draft, place, batch, at, ending)
    endings.push(ending)
    yield
  }
  if (made !== undefined && draft.stateId === entry.id) draft.state = made.state
  return answered(draft, batch, rememberBatch(draft, msg.index, batch, endings))
}

const lineReader = (bodies: ReadonlyArray<Uint8Array>, index: number): (() => string) => {
  const lines = linesOfBytes(bodies)
  return () => {
    const next = lines.next()
    if (next.done === true) throw unknownEntry(index)
    return next.value
  }
}

function* applyingEnd(draft: ReplicaDraft, editing: Editing, given: LoggedCommand, end: End, index: number): TimeSliced<Ending> {
  const { converted: command = given, problem, reply, growth, edit } = end
  const patches =
    edit === null ? noPatches : yield* fitting(draft, editing.applying(edit, sliceOf(command.type)), index, command, noPatches)
  return { command, problem, reply, growth, isEdit: edit !== null, patches }
}

/** One wrong leader must not stop all its followers. So an edit that does not fit is reported, and left out. */
function* fitting<T>(draft: ReplicaDraft, work: TimeSliced<T>, index: number, { type }: LoggedCommand, otherwise: T): TimeSliced<T> {
  try {
    return yield* work
  } catch {
    draft.misfit ??= { index, type }
    return otherwise
  }
}

/** A retry of a batch that its session has decided. The entry has no changes, and the session gives the result. */
export const applyRetry = (draft: ReplicaDraft, index: number, batch: BatchKey): StoreResult => {
  const known = admitBatch(draft, index, batch)
  return known === null ? stale : answered(draft, batch, known)
}

const answered = (draft: ReplicaDraft, { session, serial, hash }: BatchKey, result: BatchResult): StoreResult => {
  if (draft.notes.some((note) => note.session === session && note.serial <= serial))
    draft.notes = draft.notes.filter((note) => note.session !== session)
  return { _tag: 'Answered', batch: { session, serial, hash }, result }
}
