import type { Caller, Expire } from './caller.js'
import { type Serial, serial, type SessionId, sessionId } from './ids.js'
import type { Key } from './key.js'
import type { ClientLimits } from './limits.js'
import { PersistentTree } from './persistentTree.js'
import { byNumber, byString } from './order.js'
import type { EmptyTree } from './sortedMap.js'
import { UsedTable } from './usedTable.js'

/** The key of a remembered answer: ordered by session, then by serial. */
export interface SessionCall {
  readonly session: SessionId
  readonly serial: Serial
}

export interface RememberedAnswer<R> {
  /** The hash of the command's bytes. It differs between a retry and another command under the same name. */
  readonly hash: number
  readonly result: R
}

/** Why a command of a client is not executed. */
export type ClientRefusal =
  /** The session has ended, or never existed. Its unanswered commands may have been applied. Register a new one. */
  | { readonly _tag: 'UnknownSession'; readonly session: SessionId }
  /** The client has confirmed all answers below `firstUnanswered`, so the store has forgotten this one. */
  | { readonly _tag: 'SerialAnswered'; readonly firstUnanswered: Serial }
  /** The session would have more than `maxUnanswered` open serials. Wait for answers, and repeat the command. */
  | { readonly _tag: 'TooManyUnanswered'; readonly maxUnanswered: number }
  /** Another command has used this serial or this idempotency key. */
  | { readonly _tag: 'DifferentCommand' }
  /** The idempotency key is empty, or has more than `maxIdempotencyKeyBytes` bytes. */
  | { readonly _tag: 'IdempotencyKeyUnfit'; readonly maxIdempotencyKeyBytes: number }

/**
 * The clients that a state machine knows, and its answers `R` to them (§8, thesis §6.3). Guarantees:
 *
 *  1. a command with a change is applied at most once per serial of a session, and per idempotency key while that is
 *     kept;
 *  2. `answers` holds only serials of open sessions, from the session's `firstUnanswered` up to `maxUnanswered`
 *     further;
 *  3. the log alone decides which client is dropped at a bound.
 */
export interface Clients<R> {
  /** Each session with its `firstUnanswered`. Its bytes are those of its answers. */
  readonly sessions: UsedTable<SessionId, Serial>
  answers: PersistentTree<SessionCall, RememberedAnswer<R>>
  readonly idempotencyKeys: UsedTable<Key, RememberedAnswer<R>>
  /** The memory that an answer takes. Every server must count alike, because the bounds end sessions. */
  readonly sizeOf: (result: R) => number
}

/** Is called before a session ends, while it still has its answers. */
export type OnSessionEnd = (session: SessionId) => void

const byCall = (a: SessionCall, b: SessionCall): number => a.session - b.session || a.serial - b.serial

export const noClients = <R>(sizeOf: (result: R) => number, emptyTree: EmptyTree): Clients<R> => ({
  sessions: UsedTable.empty<SessionId, Serial>(byNumber, emptyTree),
  answers: PersistentTree.empty(byCall, emptyTree),
  idempotencyKeys: UsedTable.empty<Key, RememberedAnswer<R>>(byString, emptyTree),
  sizeOf,
})

export const forkClients = <R>({ sessions, answers, idempotencyKeys, sizeOf }: Clients<R>): Clients<R> => ({
  sessions: sessions.fork(),
  answers,
  idempotencyKeys: idempotencyKeys.fork(),
  sizeOf,
})

export const sealClients = <R>({ sessions, answers, idempotencyKeys }: Clients<R>): void => {
  sessions.seal()
  answers.seal()
  idempotencyKeys.seal()
}

/**
 * The result for the caller if the command need not be executed: a remembered answer, or a refusal. `null`: execute it.
 */
export const admit = <R>(
  clients: Clients<R>,
  limits: ClientLimits,
  index: number,
  caller: Caller,
  hash: number,
): R | ClientRefusal | null => {
  if (caller._tag === 'Session') return admitSession(clients, limits, index, caller, hash)
  if (caller._tag === 'Once') return admitOnce(clients, limits, index, caller.idempotencyKey, hash)
  return null
}

type SessionCaller = Extract<Caller, { readonly _tag: 'Session' }>

const admitSession = <R>(
  clients: Clients<R>,
  { maxUnanswered }: ClientLimits,
  index: number,
  caller: SessionCaller,
  hash: number,
): R | ClientRefusal | null => {
  const { sessions } = clients
  const session = sessions.get(caller.session)
  if (session === undefined) return { _tag: 'UnknownSession', session: caller.session }

  // The entries of a client may reach the log in any order. So an older entry may come later and name a lower serial.
  const firstUnanswered = serial(Math.max(session.value, caller.firstUnanswered))
  const forgottenBytes = firstUnanswered > session.value ? forgetBelow(clients, caller.session, firstUnanswered) : 0
  sessions.set(caller.session, { usedAt: index, bytes: session.bytes - forgottenBytes, value: firstUnanswered })

  if (caller.serial < firstUnanswered) return { _tag: 'SerialAnswered', firstUnanswered }
  const remembered = clients.answers.get(caller)
  if (remembered !== undefined) return remembered.hash === hash ? remembered.result : { _tag: 'DifferentCommand' }
  if (caller.serial >= firstUnanswered + maxUnanswered) return { _tag: 'TooManyUnanswered', maxUnanswered }
  return null
}

const admitOnce = <R>(clients: Clients<R>, limits: ClientLimits, index: number, name: Key, hash: number): R | ClientRefusal | null => {
  const { maxIdempotencyKeyBytes } = limits
  if (name.length === 0 || name.length > maxIdempotencyKeyBytes) return { _tag: 'IdempotencyKeyUnfit', maxIdempotencyKeyBytes }
  const remembered = clients.idempotencyKeys.get(name)
  if (remembered === undefined) return null
  clients.idempotencyKeys.set(name, { ...remembered, usedAt: index })
  return remembered.value.hash === hash ? remembered.value.result : { _tag: 'DifferentCommand' }
}

/** Keeps the answer for a retry, and evicts the oldest if a bound is exceeded. */
export const remember = <R>(
  clients: Clients<R>,
  limits: ClientLimits,
  index: number,
  caller: Caller,
  answer: RememberedAnswer<R>,
  onEnd?: OnSessionEnd,
): void => {
  const bytes = clients.sizeOf(answer.result)
  if (caller._tag === 'Session') {
    const session = clients.sessions.get(caller.session)
    if (session === undefined) return // Its own command may have ended it.
    clients.answers = clients.answers.edit()
    clients.answers.set({ session: caller.session, serial: caller.serial }, answer, undefined)
    clients.sessions.set(caller.session, { usedAt: session.usedAt, bytes: session.bytes + bytes, value: session.value })
  }
  if (caller._tag === 'Once') clients.idempotencyKeys.set(caller.idempotencyKey, { usedAt: index, bytes, value: answer })
  evict(clients, limits, onEnd)
}

/** Opens the session. Its name is the index of its registration. */
export const register = <R>(clients: Clients<R>, limits: ClientLimits, index: number, onEnd?: OnSessionEnd): SessionId => {
  const id = sessionId(index)
  clients.sessions.set(id, { usedAt: index, bytes: 0, value: serial(0) })
  evict(clients, limits, onEnd)
  return id
}

export const expire = <R>(
  clients: Clients<R>,
  { unusedSince, limit }: Omit<Expire, '_tag'>,
  onEnd?: OnSessionEnd,
): { sessions: number; idempotencyKeys: number } => {
  const { sessions, idempotencyKeys } = clients
  const isDue = (usedAt: number): boolean => usedAt < unusedSince
  return {
    sessions: dropOldest(sessions, limit, isDue, (id) => endSession(clients, id, onEnd)),
    idempotencyKeys: dropOldest(idempotencyKeys, limit, isDue, (name) => idempotencyKeys.drop(name)),
  }
}

const evict = <R>(clients: Clients<R>, { maxSessions, maxIdempotencyKeys, maxAnswerBytes }: ClientLimits, onEnd?: OnSessionEnd): void => {
  const { sessions, idempotencyKeys } = clients
  const tooMany = () => sessions.size > maxSessions || sessions.bytes > maxAnswerBytes
  if (tooMany()) dropOldest(sessions, Infinity, tooMany, (id) => endSession(clients, id, onEnd))
  const tooManyKeys = () => idempotencyKeys.size > maxIdempotencyKeys || idempotencyKeys.bytes > maxAnswerBytes
  if (tooManyKeys()) dropOldest(idempotencyKeys, Infinity, tooManyKeys, (name) => idempotencyKeys.drop(name))
}

const dropOldest = <K, V>(table: UsedTable<K, V>, limit: number, isDue: (usedAt: number) => boolean, drop: (name: K) => void): number => {
  let dropped = 0
  for (; dropped < limit; dropped++) {
    const oldest = table.oldest()
    if (oldest === null || !isDue(oldest.usedAt)) break
    drop(oldest.name)
  }
  return dropped
}

const endSession = <R>(clients: Clients<R>, session: SessionId, onEnd?: OnSessionEnd): void => {
  onEnd?.(session)
  forgetBelow(clients, session, serial(Infinity))
  clients.sessions.drop(session)
}

/** Forgets the answers of a session below `end`. Returns the number of their bytes. */
const forgetBelow = <R>(clients: Clients<R>, session: SessionId, end: Serial): number => {
  const forgotten: (readonly [SessionCall, RememberedAnswer<R>])[] = []
  let bytes = 0
  clients.answers.forRange({ session, serial: serial(0) }, { session, serial: end }, false, (call, answer) => {
    forgotten.push([call, answer])
    bytes += clients.sizeOf(answer.result)
    return undefined
  })
  if (forgotten.length === 0) return 0
  clients.answers = clients.answers.edit()
  // From the end of a node of the tree, nothing has to move up.
  for (const [call, answer] of forgotten.reverse()) clients.answers.delete(call, answer)
  return bytes
}
