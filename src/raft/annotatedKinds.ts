/* The kinds of annotated bytes, with their numbers in the log. Those from `State` on hold no command. */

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
