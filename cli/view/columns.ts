import { printable } from '../../streams/base/text/printable.js'
import { cellsOf } from './width.js'

/** Texts as lines, each column as wide as its widest text. */
export const columns = (texts: ReadonlyArray<ReadonlyArray<string>>): string => {
  const rows = texts.map((row) => row.map(printable))
  const widths = rows[0]!.map((_, column) => Math.max(...rows.map((row) => cellsOf(row[column]!))))
  const lineOf = (row: ReadonlyArray<string>): string =>
    row.map((text, column) => text + ' '.repeat(widths[column]! - cellsOf(text))).join('  ')
  return rows.map((row) => `${lineOf(row).trimEnd()}\n`).join('')
}
