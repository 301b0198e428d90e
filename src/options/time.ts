import { InvalidOption } from './invalidOption.js'
import { canHaveMembers, classOf, kindOf, shown } from './kind.js'
import { isTemporal } from './temporal.js'

/** A time that a program gives: milliseconds since 1970, a `Date`, or an `Instant` or `ZonedDateTime` of `Temporal`. */
export type Time =
  | number
  | {
      /** Returns the milliseconds since 1970. */
      getTime(): number
    }
  | {
      /** The milliseconds since 1970. */
      readonly epochMilliseconds: number
    }

/** The milliseconds of a `Time`. NaN for any other value. */
export const millisecondsOf = (time: unknown): number => {
  const ms: unknown = !canHaveMembers(time)
    ? time
    : typeof time['getTime'] === 'function'
      ? Reflect.apply(time['getTime'], time, [])
      : time['epochMilliseconds']
  return typeof ms === 'number' ? ms : NaN
}

/** The milliseconds of the option `name`. Throws `InvalidOption` unless it is a `Time`. */
export const parseTime = (name: string, time: unknown): number => {
  const ms = millisecondsOf(time)
  if (Number.isFinite(ms)) return ms
  const given = classOf(time) === 'Date' ? 'an invalid Date' : isTemporal(time) ? kindOf(time) : shown(time)
  throw new InvalidOption(name, `must be a Date, an Instant or milliseconds since 1970, not ${given}`)
}
