/** A chart of horizontal bars. Each panel has a bar for each name, and a scale of its own that begins at zero. */
export interface BarChart {
  readonly title: string
  readonly note: string
  /** The bars of the first name stand out. */
  readonly names: ReadonlyArray<string>
  readonly panels: ReadonlyArray<Panel>
}

interface Panel {
  readonly title: string
  readonly values: ReadonlyArray<number>
}

const width = 840
const margin = 16
const namesWidth = 112
const valueWidth = 72
const top = 72
const rowHeight = 28

const style = `<style>
svg { --paper: #ffffff; --ink: #24292f; --faint: #57606a; --other: #8c959f; --own: #1a7f64 }
@media (prefers-color-scheme: dark) { svg { --paper: #0d1117; --ink: #e6edf3; --faint: #8b949e; --other: #6e7681; --own: #2ea583 } }
text { font: 13px system-ui, -apple-system, 'Segoe UI', 'DejaVu Sans', sans-serif; fill: var(--ink) }
.title { font-size: 15px; font-weight: 600 } .panel { font-weight: 600 } .note { font-size: 12px; fill: var(--faint) }
.paper { fill: var(--paper) } .own { fill: var(--own) } .other { fill: var(--other) }
</style>`

const escaped = (words: string): string => words.replaceAll('&', '&amp;').replaceAll('<', '&lt;')
const text = (kind: string, x: number, y: number, words: string): string =>
  `<text class="${kind}" x="${x}" y="${y}">${escaped(words)}</text>`
const topOf = (row: number): number => top + row * rowHeight

const panelAt = (x: number, longest: number, { title, values }: Panel): ReadonlyArray<string> => [
  text('panel', x, top - 10, title),
  ...values.flatMap((value, row) => {
    const length = Math.round((longest * value) / Math.max(...values))
    return [
      `<rect class="${row === 0 ? 'own' : 'other'}" x="${x}" y="${topOf(row)}" width="${length}" height="20" rx="2"/>`,
      text('value', x + length + 6, topOf(row) + 15, value.toLocaleString('en')),
    ]
  }),
]

/** Draws a chart as SVG, in the colours of a light or a dark page. */
export const bars = ({ title, note, names, panels }: BarChart): string => {
  const height = topOf(names.length) + 32
  const panelWidth = Math.floor((width - margin - namesWidth) / panels.length)
  const inWords = panels.map((panel) => `${panel.title}: ${names.map((name, row) => `${name} ${panel.values[row]!}`).join(', ')}.`)
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" width="${width}" height="${height}" role="img">`,
    `<title>${escaped(title)}</title>`,
    `<desc>${escaped(inWords.join(' '))}</desc>`,
    style,
    `<rect class="paper" width="${width}" height="${height}" rx="8"/>`,
    text('title', margin, 28, title),
    ...names.map((name, row) => text('name', margin, topOf(row) + 15, name)),
    ...panels.flatMap((panel, i) => panelAt(margin + namesWidth + i * panelWidth, panelWidth - valueWidth, panel)),
    text('note', margin, height - 14, note),
    '</svg>\n',
  ].join('\n')
}
