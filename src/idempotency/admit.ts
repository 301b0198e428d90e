import { isSameCommand } from './fingerprint.js'
import type { KeyLimits } from './limits.js'
import { expire, type Generation, type KeyChange, type KeyedOutcome, type KeyTable, recall, sizeOf } from './table.js'

/* The leader decides about each key, so followers need no clock and no limits. */

/** The key of a command, on its way to the leader. */
export interface KeyRequest {
  readonly key: string
  readonly fingerprint: string
  /** The log time at the caller's server, from before any attempt of this call can have applied. */
  readonly since: number
  /** True: the caller only asks for the outcome of the key. The command is left out, and no reducer runs. */
  readonly isInquiry?: true
}

/**
 * Why a command with an idempotency key has not reached the reducer. `Late`: the key of an earlier attempt may have
 * expired. `UnknownKey` answers an inquiry. Only an entry of 0.8.0 ends as `NotInForce`.
 */
export type KeyRefusal = 'DifferentCommand' | 'TooManyKeys' | 'NotInForce' | 'Late' | 'UnknownKey'

export interface KeyVerdict extends KeyedOutcome {
  /** This is the outcome of an earlier command with the same key. It does not follow from the present state. */
  readonly isRepeat?: true
  readonly refused?: KeyRefusal
}

export type Admission =
  /** The reducer gets the command, and the table remembers its outcome. */
  | { readonly _tag: 'Admitted'; readonly keys: KeyChange }
  /** The table gives the verdict. */
  | { readonly _tag: 'Answered'; readonly verdict: KeyVerdict }

/** Decides whether a command with a key may reach the reducer. `at` is the present log time. */
export const admit = (table: KeyTable, request: KeyRequest, at: number, limits: KeyLimits): Admission => {
  const { key, fingerprint, since, isInquiry } = request
  const answered = (verdict: KeyVerdict): Admission => ({ _tag: 'Answered', verdict: { ...verdict, keys: { at } } })
  const first = recall(table, key)
  if (first !== undefined && isSameCommand(first.fingerprint, fingerprint)) return answered({ ...first.outcome, isRepeat: true })
  // Another attempt of this call may have applied, and its key may have expired while this one travelled.
  if (table.at >= since + limits.keepMs) return answered({ refused: 'Late' })
  // This refusal never has the first outcome, because a guessed key would show another user's answer.
  if (first !== undefined) return answered({ refused: 'DifferentCommand' })
  if (isInquiry === true) return answered({ refused: 'UnknownKey' })
  const drop = lastToDrop(expire(table, at), limits)?.lastAt
  const kept = expire(table, at, drop)
  if (sizeOf(kept) >= limits.maxBytes) return answered({ refused: 'TooManyKeys' })
  return { _tag: 'Admitted', keys: { at, drop, add: [key, fingerprint, expiryOfNext(kept, limits)], isWhole: true } }
}

/** The oldest generations go until the table has room, but none with a key that is younger than `keepMs`. */
const lastToDrop = (table: KeyTable, { keepMs, longBytes }: KeyLimits): Generation | undefined => {
  let bytes = sizeOf(table)
  let last: Generation | undefined
  for (const generation of table.generations) {
    if (bytes < longBytes) break
    if (generation.lastAt + keepMs > table.at) continue
    bytes -= generation.bytes
    last = generation
  }
  return last
}

/**
 * The keys of a tenth of `longMs` form a generation. A search visits each generation, so there are only a few. One that
 * may go early also ends at a sixteenth of the room, or the young keys of a long burst would keep its old ones.
 */
const expiryOfNext = (table: KeyTable, { keepMs, longMs, longBytes }: KeyLimits): number => {
  const spanMs = Math.ceil(longMs / 10)
  const expiresAt = (Math.floor(table.at / spanMs) + 1) * spanMs + longMs
  const newest = table.generations.at(-1)
  if (newest === undefined || newest.expiresAt < expiresAt || newest.expiresAt >= expiresAt + spanMs) return expiresAt
  const isFull = longMs > keepMs && newest.bytes >= Math.max(longBytes, sizeOf(table)) / 16
  return isFull ? newest.expiresAt + 1 : newest.expiresAt
}

/** A leader's log time was `at` when its own clock showed `now`. */
export interface LogClock {
  readonly at: number
  readonly now: number
}

/**
 * The clock of a leader that has led since `ledSince`. Log time stands still while the table is empty, because a jump
 * would make the commands in flight `Late`.
 */
export const logClockFor = (clock: LogClock | null, table: KeyTable, ledSince: number, now: number): LogClock =>
  table.generations.length === 0 ? { at: table.at, now } : (clock ?? { at: table.at, now: ledSince })
