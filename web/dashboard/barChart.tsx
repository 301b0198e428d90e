import { count } from '../../streams/products/kv/monitor/format.js'
import { scaleTop } from './metrics.js'

interface BarChartProps {
  /** For readers who cannot see it. */
  readonly label: string
  /** Follows each number of the vertical scale. */
  readonly unit: string
  /** `from` and `to` are parts of the width, from 0 to 1. `kind` is a class. */
  readonly bars: ReadonlyArray<{
    readonly from: number
    readonly to: number
    readonly value: number
    readonly title: string
    readonly kind?: string
  }>
  readonly ticks: ReadonlyArray<{ readonly at: number; readonly text: string }>
}

const percent = (part: number): string => `${part * 100}%`

/** Bars between two scales. Positions are in percent, so that its text has the same size at any width. */
export const BarChart = ({ label, unit, bars, ticks }: BarChartProps) => {
  const top = scaleTop(Math.max(0, ...bars.map(({ value }) => value)))
  return (
    <div class="chart">
      <svg role="img" aria-label={label}>
        {[0, 0.5, 1].map((part) => (
          <g key={part} class={part === 0 ? 'base' : ''}>
            <line x1="0" x2="100%" y1={percent(1 - part)} y2={percent(1 - part)} />
            <text x="-6" y={percent(1 - part)} dy="0.35em" text-anchor="end">
              {top >= 2_000 && part > 0 ? `${count((top * part) / 1_000)}k` : count(top * part)}
              {unit}
            </text>
          </g>
        ))}
        {bars.map(({ from, to, value, title, kind }) => {
          const height = value === 0 ? 0 : Math.max(0.015, value / top)
          return (
            <rect class={kind} x={percent(from)} width={percent((to - from) * 0.85)} y={percent(1 - height)} height={percent(height)}>
              <title>{title}</title>
            </rect>
          )
        })}
        {ticks.map(({ at, text }) => (
          <text key={text} x={percent(at)} y="100%" dy="1.4em" text-anchor="middle">
            {text}
          </text>
        ))}
      </svg>
    </div>
  )
}
