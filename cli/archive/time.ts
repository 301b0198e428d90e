import { InvalidOption } from '../../src/options/invalidOption.js'
import { timeWithZone } from '../view/format.js'

const dayMs = 86_400_000
const unitMs: Readonly<Record<string, number>> = { s: 1_000, m: 60_000, h: 3_600_000, d: dayMs, w: 7 * dayMs }

const span = /(\d{1,6}(?:\.\d+)?) ?(s|secs?|seconds?|m|mins?|minutes?|h|hours?|d|days?|w|weeks?)(?![a-z]) ?/g
const clock12 = /(?<=^| )(0?[1-9]|1[0-2])(:[\d:.]+)? ?(am|pm)/
const calendar = /^(\d{4}-\d\d-\d\d|today|yesterday)?(?:t| at |,? )?(?:(\d\d?)(:\d\d(?::\d\d(?:\.\d+)?)?))? ?(z|utc|[+-]\d\d(?::?\d\d)?)?$/

/** Reads a time as people type it. Without a zone it is in that of this machine. Throws `InvalidOption`. */
export const parseTypedTime = (flag: string, typed: string, now: number): number => {
  const text = typed.trim().toLowerCase().replace(/\s+/g, ' ')
  const age = text === 'now' ? now : parseAge(text, now)
  const readings = age === null ? parseCalendarTime(toClock24(text), now) : [age]
  const [time = NaN] = readings
  if (readings.length > 1)
    throw new InvalidOption(
      flag,
      `is ambiguous, because the clocks were changed then. Write ${readings.map((one) => timeWithZone(one)).join(' or ')}`,
    )
  if (Number.isFinite(time)) return time
  throw new InvalidOption(
    flag,
    `must be a time such as 90m, 14:03, "yesterday 14:03" or 2026-12-24T14:03:07+01:00, not ${JSON.stringify(typed)}`,
  )
}

const parseAge = (text: string, now: number): number | null => {
  const spans = [...text.matchAll(span)]
  if (spans.length === 0 || !['', 'ago', '-'].includes(text.replace(span, ''))) return null
  return spans.reduce((time, [, amount, unit = '']) => time - Number(amount) * (unitMs[unit.charAt(0)] ?? NaN), now)
}

const toClock24 = (text: string): string =>
  text.replace(clock12, (_, hours: string, rest = ':00', half: string) => `${(Number(hours) % 12) + (half === 'pm' ? 12 : 0)}${rest}`)

/** A local time has two readings in the hour that a change of the clocks repeats or skips. The earlier comes first. */
const readLocalTime = (text: string): ReadonlyArray<number> => {
  const asUtc = Date.parse(`${text}Z`)
  const withOffsetOf = (time: number): number => asUtc + 60_000 * new Date(time).getTimezoneOffset()
  const readings = [...new Set([asUtc - dayMs, asUtc + dayMs].map(withOffsetOf))].sort((a, b) => a - b)
  const existing = readings.filter((time) => withOffsetOf(time) === time)
  return existing.length > 0 ? existing : readings
}

const parseCalendarTime = (text: string, now: number): ReadonlyArray<number> => {
  const [, day, hours, rest = ':00', typedZone = ''] = calendar.exec(text) ?? []
  // In 2026-12-24-14:03, the end could be a time of day or a zone.
  if (hours === undefined && (day === undefined || typedZone.startsWith('-'))) return []
  const zone = typedZone.replace(/z|utc/, 'Z').replace(/^(.\d\d):?(\d\d)?$/, (_, whole: string, minutes = '00') => `${whole}:${minutes}`)
  const on = (date: string): ReadonlyArray<number> => {
    const time = `${date}T${(hours ?? '').padStart(2, '0')}${rest}`
    return zone === '' && hours !== undefined ? readLocalTime(time) : [Date.parse(time + zone)]
  }
  const today = zone === '' ? timeWithZone(now).slice(0, 10) : dateOf(now - Date.parse(`1970-01-01T00:00${zone}`))
  const yesterday = dateOf(Date.parse(today) - dayMs)
  // A time of day alone means its last occurrence.
  if (day === undefined) return on(on(today).some((time) => time <= now) ? today : yesterday)
  if (day === 'today') return on(today)
  if (day === 'yesterday') return on(yesterday)
  // `Date` would take the 30th of February for a day in March.
  return dateOf(Date.parse(day)) === day ? on(day) : []
}

const dateOf = (time: number): string => (Number.isNaN(time) ? 'invalid' : new Date(time).toISOString().slice(0, 10))
