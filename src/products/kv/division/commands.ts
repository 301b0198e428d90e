import { bytes, flag, natural, type Variants } from '../codec.js'
import type { Part } from '../part.js'
import { type CallOffReason, partFields, type Position, positionCodec, reasonCodec } from './state.js'

/*
 * The commands of a division. Leaders give them, and no client. Each names the new group, and each can be given twice.
 * The answer is `GivenUp`. One that does not fit the stage of the division is refused with `PartInUse`.
 */

/** Fixes the revision of the copy, and holds the history from there on, for at most `holdBytes` of changes. */
interface StartDivision extends Part {
  readonly _tag: 'StartDivision'
  readonly pieceBytes: number
  readonly holdBytes: number
}

/** Ends an attempt for good, also one that has not started. Refused after the switch. */
interface CallOffDivision extends Part {
  readonly _tag: 'CallOffDivision'
  readonly reason: CallOffReason
}

/**
 * Ends the service of the old group. Refused after the call-off, and if much is left after the new group's position.
 */
interface SwitchDivision extends Part {
  readonly _tag: 'SwitchDivision'
  readonly position: Position
}

/**
 * A switch without a rest, for an old log that was recovered and has lost its switch. The new group serves already, so
 * what this one has of the keys is void. It waits for the end of any other division.
 */
interface ConcedeKeys extends Part {
  readonly _tag: 'ConcedeKeys'
}

/** Deletes the next slice of the copy that the switch has left behind. Watches see nothing of it. */
interface DeleteCopy extends Part {
  readonly _tag: 'DeleteCopy'
}

/** In the log of the new group: the bytes of a piece from `offset` on. `hash` is that of the whole piece. */
export interface TakeCopy extends Part {
  readonly _tag: 'TakeCopy'
  readonly hash: number
  readonly offset: number
  readonly bytes: Uint8Array
  readonly isLast: boolean
}

/** The commands in the log of the old group. */
export type GivingCommand = StartDivision | CallOffDivision | SwitchDivision | ConcedeKeys | DeleteCopy

export type DivisionCommand = GivingCommand | TakeCopy

export const divisionVariants: Variants<DivisionCommand> = {
  StartDivision: [40, { ...partFields, pieceBytes: natural(), holdBytes: natural() }],
  CallOffDivision: [41, { ...partFields, reason: reasonCodec }],
  SwitchDivision: [42, { ...partFields, position: positionCodec }],
  DeleteCopy: [43, partFields],
  TakeCopy: [44, { ...partFields, hash: natural(), offset: natural(), bytes, isLast: flag }],
  ConcedeKeys: [45, partFields],
}

const tags: ReadonlySet<string> = new Set(Object.keys(divisionVariants))

export const isOfDivision = (command: { readonly _tag: string }): command is DivisionCommand => tags.has(command._tag)

/** The version that brought them. */
export const divisionVersion = 8
