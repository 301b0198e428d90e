/* The kinds of annotated bytes, with their numbers in the log. Those from `State` on apply no command. */

/** A command or a snapshot as its codec has made it. Bytes without the mark are of this kind too. */
export const Plain = 0
/** A command on its way to a second leader. It may have blocked the first one. */
export const Resent = 1
export const Snapshot = 2
export const Applied = 3
/** The reducer has thrown or declined. */
export const Failed = 4
/** The whole state of the leader. */
export const State = 5
/** An annotation that is too long for one entry goes ahead of it in pieces. */
export const FirstPiece = 6
export const Piece = 7
/** A command with an idempotency key, on its way to the leader. The kinds from here on need cluster version 8. */
export const Keyed = 8
export const KeyedResent = 9
/** The table of idempotency keys has answered in place of the reducer, or its time has passed. */
export const Keys = 10
