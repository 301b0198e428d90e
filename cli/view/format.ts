export { count, counted, duration, size } from '../../streams/products/kv/monitor/format.js'

const two = (n: number): string => String(n).padStart(2, '0')

/** The time of day on this machine: `14:03:07`. */
export const clock = (at: number): string => {
  const date = new Date(at)
  return [date.getHours(), date.getMinutes(), date.getSeconds()].map(two).join(':')
}

/** A time in the zone of this machine, as the command line reads it again: `2026-12-24T14:03:07.250+01:00`. */
export const timeWithZone = (at: number): string => {
  const minutes = -new Date(at).getTimezoneOffset()
  const zone = `${minutes < 0 ? '-' : '+'}${two(Math.floor(Math.abs(minutes) / 60))}:${two(Math.abs(minutes) % 60)}`
  return Number.isNaN(minutes) ? String(at) : new Date(at + minutes * 60_000).toISOString().replace('Z', zone)
}

const eighths = ['▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'] as const

/** A row of small bars. The highest bar is the highest value; zero is a blank of the same width. */
export const sparkline = (values: ReadonlyArray<number>): string => {
  const top = Math.max(1, ...values)
  return values.map((value) => (value <= 0 ? '·' : (eighths[Math.min(7, Math.floor((value / top) * 8))] ?? '█'))).join('')
}

/** A bar of `width` cells, of which the given part is full. */
export const bar = (part: number, width: number): string => {
  const full = Math.round(Math.min(1, Math.max(0, part)) * width)
  return '█'.repeat(full) + '░'.repeat(width - full)
}
