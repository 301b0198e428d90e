import { nextRevision, revision } from '../ids.js'
import { type Key, withPrefix } from '../../service/key.js'
import { checkpointChanges } from '../past.js'
import { isWhole } from '../shard.js'
import { addRevision, callOff, changing, type Draft, endHold } from '../store.js'
import type { TimeSliced } from '../../../timeSlices.js'
import { pairsPerTimeSlice } from '../tree.js'
import { deleteOf } from '../write.js'
import type { GivingCommand } from './commands.js'
import { isCaughtUp, nextPiece, sliceOf } from './nextPiece.js'
import { encodePiece, maxRevisions } from './piece.js'
import type { Copying, Outgoing, Position } from './state.js'

/* A division in the log of the old group. */

/** The bounds of `pieceBytes`. */
export const minPieceBytes = 1 << 10
export const maxPieceBytes = 1 << 18
/** The most that may be left at the switch. Writes to the prefix wait until the new group has applied it. */
const restPieces = 8

/** Executes a command. False if it is refused. Deletes are pending afterwards. */
export function* giving(draft: Draft, command: GivingCommand): TimeSliced<boolean> {
  const { prefix, group } = command
  const { outgoing, switched, calledOff } = draft.divisions
  const own = outgoing?.group === group ? outgoing : null
  const isSwitched = switched.some((part) => part.group === group)
  const isCalledOff = calledOff.some((attempt) => attempt.group === group)
  const isGiven = draft.shard.given.some((part) => part.group === group)
  switch (command._tag) {
    case 'StartDivision':
      return own !== null || (outgoing === null && !isCalledOff && (yield* starting(draft, command)))
    case 'CallOffDivision':
      if (isGiven) return false
      if (!isCalledOff) callOff(draft, group, command.reason)
      return true
    case 'SwitchDivision':
      return own?._tag === 'Copying' ? yield* switching(draft, own, command.position) : isSwitched
    case 'ConcedeKeys':
      if (isGiven || outgoing !== own || !isPartOf(draft, prefix)) return isGiven
      leave(draft, { _tag: 'Deleting', prefix, group, nextKey: prefix })
      return true
    case 'DeleteCopy':
      if (own !== null && own._tag !== 'Copying') yield* deleting(draft, own)
      return isSwitched
  }
}

const isPartOf = ({ historyId, shard }: Draft, prefix: Key): boolean =>
  historyId !== null && prefix !== shard.prefix && isWhole(shard, withPrefix(prefix))

function* starting(draft: Draft, command: Extract<GivingCommand, { _tag: 'StartDivision' }>): TimeSliced<boolean> {
  const { prefix, group, pieceBytes, holdBytes } = command
  if (pieceBytes < minPieceBytes || pieceBytes > maxPieceBytes || !isPartOf(draft, prefix)) return false
  // The new group uses two revisions of its own for each piece of keys, and must stay below the revision of the copy.
  while (draft.revision < 2 * (draft.liveBytes / pieceBytes + 1)) {
    addRevision(draft)
    if (draft.revision % pairsPerTimeSlice === 0) yield
  }
  // That revision has no changes, so the history of the new group can begin with it. Its checkpoint is read often.
  draft.changesSinceCheckpoint = checkpointChanges
  addRevision(draft)
  const outgoing: Copying = { _tag: 'Copying', prefix, group, revision: draft.revision, pieceBytes, holdBytes, compactsTo: revision(0) }
  draft.divisions = { ...draft.divisions, outgoing }
  return true
}

/** The rest becomes a part of the state. So the hold ends here, however long the new group takes. */
function* switching(draft: Draft, copying: Copying, from: Position): TimeSliced<boolean> {
  const { prefix, group, pieceBytes } = copying
  const isFollowing = from.nextKey === null && from.revision >= copying.revision && from.revision <= draft.revision
  if (!isFollowing || draft.revision - from.revision >= maxRevisions) return false
  const piece = yield* nextPiece(draft, copying, from, restPieces * pieceBytes)
  if (!isCaughtUp(draft, piece)) return false
  const rest = encodePiece({ ...piece, to: { ...piece.to, revision: nextRevision(draft.revision) }, history: draft.historyId })
  leave(draft, { _tag: 'Switched', prefix, group, rest })
  return true
}

/** Ends the service for a part. A revision of its own tells the watches. */
const leave = (draft: Draft, outgoing: Exclude<Outgoing, Copying>): void => {
  addRevision(draft)
  const [{ revision, shard, divisions }, { prefix, group }] = [draft, outgoing]
  draft.shard = { ...shard, given: [...shard.given, { prefix, group }] }
  const switched = [...divisions.switched, { prefix, group, revision }]
  endHold(draft, { ...divisions, outgoing, switched })
}

function* deleting(draft: Draft, outgoing: Exclude<Outgoing, Copying>): TimeSliced<void> {
  const { prefix, group } = outgoing
  const { kvs, nextKey } = yield* sliceOf(draft.keys, prefix, outgoing._tag === 'Deleting' ? outgoing.nextKey : prefix, maxPieceBytes)
  yield* changing(draft, kvs, (kv) => deleteOf(draft, kv))
  draft.divisions = { ...draft.divisions, outgoing: nextKey === null ? null : { _tag: 'Deleting', prefix, group, nextKey } }
}
