import { plainText } from '../../base/text/plain.js'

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
  /** Its line in the file, counted from 1; 0 for a new row. */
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

/** A comment begins with `//`, or with `#` in place of a row. The text of a value may contain both. */
const comment = /^\s+#.*|(?:^|\s+)\/\/.*/
const commentIn = (line: string): string => (/^\s*value \S\s/.test(line) ? '' : (comment.exec(line)?.[0] ?? ''))

/** Text that is copied from a page may have spaces that only look like the usual one, or that have no width. */
const withPlainSpaces = (text: string): string => text.replace(/\p{Zs}/gu, ' ').replace(/[\u200B\uFEFF]/g, '')

/** Reads a file. A text without a heading has no scenario. Rows before the first heading are a scenario too. */
export const scenariosIn = (text: string): ReadonlyArray<Scenario> => {
  const lines = withPlainSpaces(text).split('\n')
  const between = (from: number, to: number | undefined): Pick<Scenario, 'description' | 'rows'> => {
    const own = lines.slice(from, to).map((line) => line.slice(0, line.length - commentIn(line).length))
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

/**
 * Reads the text that a test gives: only rows, or a file whose headings stand to the left of its rows. All of it may be
 * indented.
 */
export const scenariosInTest = (text: string): ReadonlyArray<Scenario> => {
  const lines = withPlainSpaces(plainText(text)).split('\n')
  const depthOf = (line = ''): number => line.search(/\S/)
  const first = lines.find((line) => line.trim() !== '') ?? ''
  const rowDepth = depthOf(lines.find((line) => /^\s*cluster\s+\d|\S {2,}\S*--/.test(line)))
  const isFile = heading.test(first.trim()) && depthOf(first) < rowDepth
  const isRow = (line: string): boolean => !isFile || depthOf(line) >= rowDepth || /^\s*[^#\s][^.]*?[^.\s] {2,}\S/.test(line)
  const file = lines.map((line) => (isRow(line) ? indent : '') + line.trim()).join('\n')
  if (isFile) return scenariosIn(file)
  // The added heading does not count as a line of the text.
  return scenariosIn(`# Rows\n${file}`).map((scenario) => ({
    ...scenario,
    title: '',
    rows: scenario.rows.map((row) => ({ ...row, line: row.line - 1 })),
  }))
}

/** The rows as lines whose texts begin in the same column. */
export const aligned = (rows: ReadonlyArray<Pick<Row, 'name' | 'text'>>): ReadonlyArray<string> => {
  const width = Math.max(...rows.map(({ name }) => name.length)) + 2
  return rows.map(({ name, text }) => `${name.padEnd(width)}${text}`.trimEnd())
}

/** The same file with other rows. Comments stay. New rows come after the last one, and an empty `where` goes. */
export const withRows = (text: string, scenarios: ReadonlyArray<Scenario>): string => {
  const lines: (string | null)[] = text.split('\n')
  for (const { rows } of scenarios) {
    const written = aligned(rows).map((line) => indent + line)
    let last = 0
    for (const [i, { name, text, line }] of rows.entries()) {
      if (line === 0) lines[last] = `${lines[last]!}\n${written[i]!}`
      else if (name === 'where' && text === '') lines[line - 1] = null
      else {
        last = line - 1
        lines[last] = written[i]! + commentIn(lines[last]!)
      }
    }
  }
  return lines.filter((line) => line !== null).join('\n')
}
