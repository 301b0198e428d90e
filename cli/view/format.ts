export { count, counted, duration, size } from '../../streams/api/eventLog/format.js'

const two = (n: number): string => String(n).padStart(2, '0')

/** The time of day on this machine: `14:03:07`. */
export const clock = (at: number): string => {
  const date = new Date(at)
  return [date.getHours(), date.getMinutes(), date.getSeconds()].map(two).join(':')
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
