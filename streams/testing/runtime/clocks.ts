import { timesFromNow, define } from '../patches.js'
import { type Process, running } from './process.js'
import { type Callback, replace, replaceValue, type Undo } from './replace.js'

const dates = (): ReadonlyArray<Undo> => [replace(Date, 'now', ({ caller }) => caller.scheduler.wallNow()), ...timesFromNow()]

const nanosecondsOf = ({ scheduler }: Process): bigint => BigInt(Math.round(scheduler.now() * 1e6))

const hrtime = (caller: Process, [seconds, nanoseconds]: readonly [number, number] = [0, 0]): [number, number] => {
  const passed = nanosecondsOf(caller) - BigInt(seconds) * 1_000_000_000n - BigInt(nanoseconds)
  return [Number(passed / 1_000_000_000n), Number(passed % 1_000_000_000n)]
}

const monotonicClocks = (): ReadonlyArray<Undo> => [
  replace(performance, 'now', ({ caller }) => caller.scheduler.now()),
  replaceValue(performance, 'timeOrigin', ({ scheduler }) => scheduler.wallNow() - scheduler.now()),
  replace(process.hrtime, 'bigint', ({ caller }) => nanosecondsOf(caller)),
  replace(process, 'hrtime', ({ caller }, since?: [number, number]) => hrtime(caller, since)),
  replace(process, 'uptime', ({ caller }) => caller.scheduler.now() / 1_000),
]

/** Without a date, these format the present time. */
const formats = (): ReadonlyArray<Undo> => {
  const { prototype } = Intl.DateTimeFormat
  const format = Object.getOwnPropertyDescriptor(prototype, 'format')!
  function get(this: Intl.DateTimeFormat): Callback {
    const real = format.get!.call(this) as Callback
    return (date = running.getStore()?.scheduler.wallNow()) => real(date)
  }
  return [
    define(prototype, 'format', { get }),
    replace(prototype, 'formatToParts', ({ caller, real }, date: unknown = caller.scheduler.wallNow()) => real(date)),
  ]
}

/** Each clock shows the time of the simulated process that reads it. */
export const clocks = (): ReadonlyArray<Undo> => [...dates(), ...monotonicClocks(), ...formats()]
