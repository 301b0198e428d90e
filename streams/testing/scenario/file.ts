/*
 * A file of scenarios is a page of Markdown. Each scenario has a heading, a description, and its rows as a block of
 * code:
 *
 *     # Heartbeats prevent elections (§5.2)
 *
 *     A follower arms its timer whenever it hears its leader.
 *
 *         cluster     3
 *         n1 timeout  5ms
 *
 *         time        0....5....10...
 *         n1 role     f----c-L-------
 */

/** A row of a scenario: a name, at least two spaces, and a text. */
export interface Row {
  readonly name: string
  readonly text: string
  /** Its line in the file, counted from 1. */
  readonly line: number
}

/** A scenario as it stands in its file. */
export interface Scenario {
  readonly title: string
  /** The section of the paper that it shows, such as `§5.2`. */
  readonly section: string
  readonly description: string
  readonly line: number
  readonly rows: ReadonlyArray<Row>
}

const indent = '    '
const heading = /^ {0,3}#\s+(.+?)(?: \(([^()]*(?:§|[Ss]ection \d|Figure)[^()]*)\))?\s*$/
/** Every indented line with text is a row, and so is a line with a gap before marbles. So none is passed over. */
const rowForm = /^(?:\s+|(?=.*\S {2,}\S*---))(\S+(?: \S+)*)(?:\s+(.*))?$/

/** Text that is copied from a page may have spaces that only look like the usual one, or that have no width. */
const withPlainSpaces = (text: string): string => text.replace(/\p{Zs}/gu, ' ').replace(/[\u200B\uFEFF]/g, '')

/** Reads a file. A text without a heading has no scenario. Rows before the first heading are a scenario too. */
export const scenariosIn = (text: string): ReadonlyArray<Scenario> => {
  const lines = withPlainSpaces(text).split('\n')
  const between = (from: number, to: number | undefined): Pick<Scenario, 'description' | 'rows'> => {
    const own = lines.slice(from, to)
    const description = own.filter((line) => !rowForm.test(line)).join('\n')
    const rows = own.flatMap((line, i): ReadonlyArray<Row> => {
      const [, name, value = ''] = rowForm.exec(line) ?? []
      return name === undefined ? [] : [{ name, text: value.trim(), line: from + i + 1 }]
    })
    return { description: description.trim(), rows }
  }
  const begins = lines.flatMap((line, i) => (heading.test(line) ? [i] : []))
  const titled = begins.map((begin, i): Scenario => {
    const [, title = '', section = ''] = heading.exec(lines[begin]!)!
    return { title, section, line: begin + 1, ...between(begin + 1, begins[i + 1]) }
  })
  const untitled = { title: 'The rows before the first heading', section: '', line: 1, ...between(0, begins[0] ?? 0) }
  return untitled.rows.length === 0 ? titled : [untitled, ...titled]
}

/** The same file with other rows. Their names stay; a row `where` may come after the last row, or go. */
export const withRows = (text: string, scenarios: ReadonlyArray<Scenario>): string => {
  const lines: (string | null)[] = text.split('\n')
  for (const { rows } of scenarios) {
    const width = Math.max(...rows.map(({ name }) => name.length)) + 2
    const write = ({ name, text }: Row): string => `${indent}${name.padEnd(width)}${text}`.trimEnd()
    let last = 0
    for (const row of rows) {
      if (row.line > 0) {
        last = row.line
        lines[row.line - 1] = row.text === '' && row.name === 'where' ? null : write(row)
      } else lines[last - 1] = `${lines[last - 1]!}\n${write(row)}`
    }
  }
  return lines.filter((line) => line !== null).join('\n')
}
