import type { ComponentChildren } from 'preact'

export type Totals = ReadonlyArray<readonly [name: string, value: ComponentChildren]>

interface SummaryProps {
  readonly verdict: { readonly health: string; readonly summary: string; readonly findings: ReadonlyArray<string> }
  readonly totals: Totals
}

/**
 * A verdict in its colour, beside the main figures. Old figures would pass for the present, so `Unknown` shows none.
 */
export const Summary = ({ verdict: { health, summary, findings }, totals }: SummaryProps) => (
  <div class={`summary ${health}`}>
    <div class="verdict" role="status">
      <strong>{health}</strong>
      <p>{summary}</p>
      <p class="findings">
        {findings.length === 0 && health !== 'Unknown'
          ? 'Nothing needs attention.'
          : findings.map((finding) => <span key={finding}>{finding} </span>)}
      </p>
    </div>
    <dl class="totals">
      {totals.map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{health === 'Unknown' ? '–' : value}</dd>
        </div>
      ))}
    </dl>
  </div>
)
