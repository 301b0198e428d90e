import { InvalidOption } from '../../../options/invalidOption.js'
import type { IndexDefinition } from '../../../values/rows/contents.js'
import { headOfKey } from '../../../values/rows/order.js'
import { hasFormerReads } from './formerReads.js'
import type { Span } from './span.js'

/*
 * The `next` of a page, as programs get it. In the order of keys it is the last key. In an index it is the last entry,
 * after the name of the index: in another order it would skip rows. Those of older releases lack the name.
 */

const named = /^i:[^\t]*\t(?=[bnt][^\t]*\t)/

const markOf = ({ name }: IndexDefinition): string => `i:${headOfKey(name)}`

export const cursorOf = ({ index }: Span, last: string | null): string | null =>
  last === null || index === null || hasFormerReads() ? last : markOf(index) + last

/** The key or the entry in a cursor. An entry must begin with `prefix`. Throws `InvalidOption`. */
export const placeIn = (cursor: string | null, index: IndexDefinition | null, prefix = ''): string | null => {
  if (cursor === null || hasFormerReads()) return cursor
  const mark = named.exec(cursor)?.[0]
  const place = cursor.slice(mark?.length ?? 0)
  if ((mark === undefined || (index !== null && mark === markOf(index))) && place.startsWith(prefix)) return place
  throw new InvalidOption('after', 'is the `next` of another search: begin again without it')
}
