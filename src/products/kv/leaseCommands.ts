import type { LeaseId } from './ids.js'

/**
 * Begins a lease. Keys that name it are deleted with it: when it is revoked, or `ttlMs` after its last renewal.
 * Refused: `LeaseExists`, `TooManyLeases`.
 *
 * No time enters the log. The leader watches the leases on its own monotonic clock, and proposes `RevokeLease` for one
 * that has run out. A new leader gives every lease its time again, so a change of leader makes lifetimes longer, never
 * shorter.
 */
export interface GrantLease {
  readonly _tag: 'GrantLease'
  /** Chosen by the client or its server; it must not be in use. */
  readonly id: LeaseId
  readonly ttlMs: number
}

/** Ends a lease and deletes its keys, in one revision. Refused: `LeaseNotFound`. */
export interface RevokeLease {
  readonly _tag: 'RevokeLease'
  readonly id: LeaseId
}

/**
 * Notes how much time leases have left, so that a change of leader does not give a long lease all of its time again.
 * `null` ends such a note: the lease was renewed. Leases that have ended meanwhile are left out.
 */
export interface NoteLeases {
  readonly _tag: 'NoteLeases'
  readonly left: ReadonlyArray<{ readonly id: LeaseId; readonly leftMs: number | null }>
}

/**
 * Gives a lease all of its time again. The leader answers from its clock, and mostly writes nothing to the log.
 * Refused: `LeaseNotFound`.
 */
export interface RenewLease {
  readonly _tag: 'RenewLease'
  readonly id: LeaseId
}

/** Asks how much time a lease has left. The leader answers from its clock. Refused: `LeaseNotFound`. */
export interface ShowLease {
  readonly _tag: 'ShowLease'
  readonly id: LeaseId
  /** Answer with its keys too. */
  readonly keys: boolean
}
