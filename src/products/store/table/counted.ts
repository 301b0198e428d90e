import type { TimeSliced } from '../../../timeSlices.js'
import type { LoggedIndexes } from '../format/versioned.js'
import { countIndexBytes, counts } from '../../../values/rows/contents.js'
import type { Fields } from '../../../values/rows/entries.js'
import { internals } from '../../../values/tableInternals.js'
import { type PlacedTable, type State, tablesIn, withPartAt } from '../../../values/state.js'
import { tableOf } from './table.js'

/*
 * Each server builds the indexes of its own code, and all must refuse the same commands. So the leader names its
 * indexes in the log, and those count for the limit of size at every server.
 */

export const indexesOf = (tables: ReadonlyArray<PlacedTable>): LoggedIndexes =>
  tables.flatMap(({ path, table }) =>
    table[internals].contents.indexes.map(({ fields }) => ({ path: path as ReadonlyArray<string>, fields })),
  )

/** True if exactly these indexes count for the size of the state. */
export const areCounted = (indexes: LoggedIndexes, state: State): boolean =>
  tablesIn(state).every(({ path, table }) => counts(table[internals].contents, indexesAt(path, indexes)))

/** The state for whose size they do. */
export function* withCountedIndexes(indexes: LoggedIndexes, state: State): TimeSliced<State> {
  let next = state
  for (const { path, table } of tablesIn(state)) {
    const contents = yield* table[internals].making()
    const counted = yield* countIndexBytes(contents, indexesAt(path, indexes))
    if (counted !== contents) next = withPartAt(next, path, tableOf(counted))
  }
  return next
}

const indexesAt = ([name, field]: PlacedTable['path'], indexes: LoggedIndexes): ReadonlyArray<Fields> =>
  indexes.filter(({ path }) => path[0] === name && path[1] === field).map(({ fields }) => fields)
