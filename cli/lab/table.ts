import { type Line, piece, widthOf } from '../view/paint.js'
import type { Behaviour, LabMetrics } from './behaviour.js'
import type { LabResult } from './run.js'

const nameWidth = 25
const widths = { seconds: 6, rpcs: 8, bytes: 12, commits: 9, handoutRpcs: 15, handoutBytes: 12 } as const

const whole = (n: number): string => n.toLocaleString('en')

const cells = (texts: ReadonlyArray<string>): string =>
  Object.values(widths)
    .map((width, i) => (texts[i] ?? '').padStart(width))
    .join('')
    .trimEnd()

const metricsOf = ({ seconds, rpcs, bytes, commits }: LabMetrics): ReadonlyArray<string> => [
  seconds.toFixed(1),
  whole(rpcs),
  whole(bytes),
  whole(commits),
]

/** The line above the table. On the right are the metrics of the handout's example. */
export const heading: Line = [
  piece(`  ${' '.repeat(nameWidth)}${cells(['s', 'RPCs', 'bytes', 'commits', 'handout: RPCs', 'bytes'])}`, 'dim'),
]

/**
 * A line of the lab's own table: our metrics, and the handout's on the right; or the section of the paper and the
 * reason of a failure.
 */
export const row = ({ name, section, handout }: Behaviour, result: LabResult): Line => {
  const mark = result.ok ? piece('✓ ', 'green') : piece('✗ ', 'red')
  const named = piece(name.padEnd(nameWidth))
  if (result.failure !== null)
    return [mark, named, piece(`  ${(section ?? '').padEnd(6)}`, 'dim'), piece(`  ${result.failure.split('\n')[0]!}`, 'red')]
  const beside = handout === null ? [] : [whole(handout.rpcs), whole(handout.bytes)]
  const metrics = piece(cells([...metricsOf(result), ...beside]))
  return result.warnings.length === 0 ? [mark, named, metrics] : [mark, named, metrics, piece(`  ${result.warnings.join('; ')}`, 'yellow')]
}

/** The greatest metrics of two results. */
export const greatest = (a: LabResult, b: LabResult): LabResult => ({
  ...a,
  seconds: Math.max(a.seconds, b.seconds),
  rpcs: Math.max(a.rpcs, b.rpcs),
  bytes: Math.max(a.bytes, b.bytes),
  commits: Math.max(a.commits, b.commits),
})

export const tableWidth = widthOf(heading)
