import { optional, whole } from '../options/checks.js'
import { checkNames } from '../options/names.js'

/** The option `idempotencyKeys`. */
export interface KeyOptions {
  readonly keepMs?: number | undefined
  readonly maxBytes?: number | undefined
}

export interface KeyLimits {
  /** The least time for which a key is remembered. */
  readonly keepMs: number
  /** New keys are refused while the keys of that time have this size, with their outcomes. */
  readonly maxBytes: number
  /** A key stays for this time if the table has room. */
  readonly longMs: number
  /** The room up to which keys stay for longer than `keepMs`. */
  readonly longBytes: number
}

/** 64 MiB hold about 370,000 UUIDs with answers of 100 bytes, which is a day of four keys a second. */
export const defaultKeyLimits: KeyLimits = { keepMs: 600_000, maxBytes: 64 << 20, longMs: 86_400_000, longBytes: 64 << 20 }

/** A snapshot must stay below the 4 GiB that its header can count, and a server holds the keys in its heap. */
const maxMaxBytes = 1 << 30

/** Throws `InvalidOption`. */
export const checkKeyOptions = (given: KeyOptions = {}): KeyOptions => {
  checkNames(given, ['keepMs', 'maxBytes'], { within: 'idempotencyKeys' })
  const { keepMs, maxBytes } = given
  optional(whole(1_000))('idempotencyKeys.keepMs', keepMs)
  optional(whole(1, maxMaxBytes))('idempotencyKeys.maxBytes', maxBytes)
  return { keepMs, maxBytes }
}

/** A time or a size that the program has set is exact. */
export const keyLimitsOf = ({ keepMs, maxBytes }: KeyOptions, defaults: Pick<KeyLimits, 'maxBytes' | 'longBytes'>): KeyLimits => ({
  keepMs: keepMs ?? defaultKeyLimits.keepMs,
  longMs: keepMs ?? defaultKeyLimits.longMs,
  maxBytes: maxBytes ?? defaults.maxBytes,
  longBytes: maxBytes ?? defaults.longBytes,
})

/** A leader logs the time this often while there are keys, so a change of the leader loses no more of it. */
export const tickMsOf = ({ keepMs }: KeyLimits): number => Math.min(60_000, Math.ceil(keepMs / 10))
