import type { Index } from '../rows/contents.js'
import { isDotted } from '../rows/entries.js'
import { hasFormerReads } from './formerReads.js'
import { warnOnce } from './warnings.js'

/** A search with values for this many fields would miss rows that the index leaves out. Throws, or warns once. */
export const checkLeftOut = ({ name, fields, withNull, leftOut = 0 }: Index, searched: number): void => {
  if (leftOut === 0 || hasFormerReads()) return
  const dotted = fields.find(isDotted)
  if (dotted !== undefined)
    throw new TypeError(
      `The index ${name} finds no row by ${dotted}, because it reads no nested field: copy that value into a field of the row.`,
    )
  if (withNull === undefined && searched < fields.length)
    warnOnce(
      `A search by the first fields of the index ${name} misses rows that have no value in another of ${fields.join(', ')}. ` +
        'To find them, give `index` the option `{ withNull: true }`. If that is meant, give `{ withNull: false }`.',
    )
}
