import type { KeyChange, Verdict } from '../annotation.js'
import { isSameCommand } from './fingerprint.js'
import type { KeyRequest } from './request.js'
import { sizeOf, expire, type KeyTable, recall } from './table.js'

export interface KeyLimits {
  /** The least time for which a key is remembered. */
  readonly keepMs: number
  /** The room for all keys, with their outcomes. */
  readonly maxBytes: number
}

/** 64 MiB hold about 370,000 UUIDs with answers of 100 bytes. */
export const defaultKeyLimits: KeyLimits = { keepMs: 600_000, maxBytes: 64 << 20 }

/** The keys of this time form a generation. A search visits each generation, so there are only about ten. */
export const generationMs = ({ keepMs }: KeyLimits): number => Math.ceil(keepMs / 10)

export type Admission =
  /** The reducer gets the command, and the table remembers its verdict. */
  | { readonly _tag: 'Admitted'; readonly keys: KeyChange }
  /** The table gives the verdict. */
  | { readonly _tag: 'Answered'; readonly verdict: Verdict }

/** Decides whether a command with a key may reach the reducer. `at` is the present log time. */
export const admit = (table: KeyTable, request: KeyRequest, at: number, limits: KeyLimits): Admission => {
  const { key, fingerprint, since, isInquiry } = request
  const answered = (verdict: Verdict): Admission => ({ _tag: 'Answered', verdict: { ...verdict, keys: { at } } })
  const first = recall(table, key)
  if (first !== undefined && isSameCommand(first.fingerprint, fingerprint)) return answered({ ...first.verdict, isRepeat: true })
  // Another attempt of this call may have applied, and its key may have expired while this one travelled.
  if (table.at >= since + limits.keepMs) return answered({ refused: 'Late' })
  // This refusal never has the first outcome, because a guessed key would show another user's answer.
  if (first !== undefined) return answered({ refused: 'DifferentCommand' })
  if (isInquiry === true) return answered({ refused: 'UnknownKey' })
  if (sizeOf(expire(table, at)) >= limits.maxBytes) return answered({ refused: 'TooManyKeys' })
  const spanMs = generationMs(limits)
  const endOfGeneration = (Math.floor(at / spanMs) + 1) * spanMs
  return { _tag: 'Admitted', keys: { at, add: [key, fingerprint, endOfGeneration + limits.keepMs] } }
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
