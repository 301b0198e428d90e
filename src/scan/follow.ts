import { either } from 'fp-ts'
import { concatBytes } from '../bytes.js'
import { annotationIn, contentIn, hasKey, kindIn, lacksOutcome } from '../raft/annotated.js'
import * as Kind from '../raft/annotatedKinds.js'
import { applyDelta } from '../values/delta.js'
import { isBytes } from '../values/plain.js'
import { type Annotation, readAnnotation, type CommandVerdict } from './annotation.js'
import type { Code } from './code.js'
import { partialStateOf } from './partialState.js'
import { compareSeed } from './fields.js'
import { noPieces, readState, type Replica, unchanged, verdictOf } from './replica.js'
import { shareParts, sharePatch } from './sharing.js'

/** A replica after an entry, and the outcome of that entry's command. */
export interface Followed<S> {
  readonly replica: Replica<S>
  /** The outcome as the log holds it, or would hold it. */
  readonly verdict: CommandVerdict
  /** The reducer's result, if the reducer ran at this server. */
  readonly computed?: { readonly value: unknown }
  /** The reducer's error, if the reducer ran at this server. */
  readonly thrown?: unknown
}

/**
 * Applies an entry. Every server does that, and needs no reducer unless the entry lacks its outcome. Throws if such a
 * command cannot be decoded, or if a delta does not fit.
 */
export const follow = <S>(code: Code<S>, before: Replica<S>, entry: Uint8Array): Followed<S> => {
  if (lacksOutcome(entry)) return reduceHere(code, before, contentIn(entry))
  // A leader of 0.8.0 without the `scanMachine` has appended such a command as it came.
  if (hasKey(entry)) return { replica: unchanged(before), verdict: { refused: 'NotInForce' } }
  const kind = kindIn(entry)
  const own = annotationIn(entry)
  if (kind === Kind.FirstPiece || kind === Kind.Piece)
    return { replica: { ...before, pieces: kind === Kind.Piece ? [...before.pieces, own] : [own], isAnnotated: true }, verdict: {} }
  // Each other entry drops the pieces, also those that a lost leader has left.
  const annotation = readAnnotation(own.length > 0 ? own : concatBytes(before.pieces))
  const replica = kind === Kind.Failed || kind === Kind.Keys ? unchanged(before) : applyChange(code, before, annotation)
  return { replica, verdict: annotation }
}

const applyChange = <S>(code: Code<S>, before: Replica<S>, annotation: Annotation): Replica<S> => {
  const isWhole = annotation.state !== undefined
  const isNew = annotation.isSame !== true
  const stored = isWhole ? annotation.state : applyDeltaTo(code, before, annotation)
  const fields = annotation.seeds === undefined ? before.fields : compareSeed(code.seed, annotation.seeds)
  const isUnchanged = stored === before.stored && fields === before.fields
  const grafted = isWhole || isUnchanged || fields !== before.fields ? null : readChange(code, before, stored)
  const read = stored === undefined || (isUnchanged && !isNew) ? before.value : (grafted ?? readState(code, stored, fields))
  // The patches of a JSON value keep its unchanged parts by themselves.
  const isPatched = (code.isJson || grafted !== null) && !isWhole && !isUnchanged && isNew
  const value =
    isPatched || either.isLeft(read) || either.isLeft(before.value) ? read : either.right(shareParts(before.value.right, read.right, isNew))
  // Later patches must begin with the shared parts.
  const shared = either.isRight(read) && either.isRight(value) && read.right === stored ? value.right : stored
  const { deleted = before.deleted } = annotation
  return { origin: isWhole ? 'Log' : before.origin, stored: shared, value, fields, deleted, pieces: noPieces, isAnnotated: true }
}

/** Decodes only the changed rows. Null if the codec must see the whole state, also for the words of its error. */
const readChange = <S>(code: Code<S>, { stored: previous, value, fields }: Replica<S>, stored: unknown): Replica<S>['value'] | null => {
  if (code.layout === null || either.isLeft(value) || previous === undefined || isBytes(previous) || isBytes(stored)) return null
  const partial = partialStateOf(code.layout, stored, previous)
  const read = readState(code, partial.value, fields)
  return either.isRight(read) ? either.right(partial.graft(read.right, value.right, shareParts) as S) : null
}

/** A delta follows a state that is not stored only after a plain state machine of 0.8.0 has sent its snapshot. */
const applyDeltaTo = <S>(code: Code<S>, { stored, value }: Replica<S>, { patches = [], splices = [] }: Annotation): unknown => {
  const base = stored === undefined && either.isRight(value) ? (code.isJson ? value.right : code.encode(value.right)) : stored
  return base === undefined ? undefined : applyDelta(base, { patches: patches.map((patch) => sharePatch(base, patch)), splices })[0]
}

const reduceHere = <S>(code: Code<S>, before: Replica<S>, bytes: Uint8Array): Followed<S> => {
  const replica: Replica<S> = { ...before, origin: 'Reducer', stored: undefined, pieces: noPieces }
  if (either.isLeft(before.value)) return { replica, verdict: {} }
  const command = code.decodeCommand(bytes)
  try {
    const { state, result, isAnswer } = code.reduce(before.value.right, command, { isUnlogged: true })
    const computed = { value: result }
    return { replica: { ...replica, value: either.right(state) }, verdict: isAnswer ? { answer: computed } : {}, computed }
  } catch (thrown) {
    return { replica, verdict: verdictOf(code, thrown), thrown }
  }
}
