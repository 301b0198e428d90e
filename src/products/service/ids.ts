import * as t from 'io-ts'

export const natural = <Brand>(n: number): n is t.Branded<number, Brand> => Number.isSafeInteger(n) && n >= 0

/** Marks a `SessionId` for the compiler. */
export interface SessionIdBrand {
  readonly SessionId: unique symbol
}
/**
 * A client session, named by the log index of the command that registered it. So the name is unique in the cluster
 * (thesis §6.3).
 */
export const SessionId = t.brand(t.number, natural<SessionIdBrand>, 'SessionId')
export type SessionId = t.TypeOf<typeof SessionId>

/** Marks a `Serial` for the compiler. */
export interface SerialBrand {
  readonly Serial: unique symbol
}
/**
 * "The solution is for clients to assign unique serial numbers to every command" (§8): each client counts them for each
 * session.
 */
export const Serial = t.brand(t.number, natural<SerialBrand>, 'Serial')
export type Serial = t.TypeOf<typeof Serial>

/** `n` as a session's id. Nothing is checked: the caller must know. */
export const sessionId = (n: number): SessionId => n as SessionId
/** `n` as a serial number. Nothing is checked: the caller must know. */
export const serial = (n: number): Serial => n as Serial
