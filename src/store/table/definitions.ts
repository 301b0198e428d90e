import * as shape from '../format/shape.js'
import { withIndexes } from '../rows/contents.js'
import { type State, tablesIn, withPartAt } from '../values/state.js'
import { internals } from '../values/tableInternals.js'
import { tableOf } from './table.js'

/* The log names only the fields of an index. A backup has whole definitions, so a search in it finds the same rows. */

export const IndexDefinitions = shape.readonlyArray(
  shape.type({
    /** The path of the table, as JSON. */
    table: shape.string,
    name: shape.string,
    fields: shape.readonlyArray(shape.string),
    withNull: shape.boolean,
  }),
)
export type IndexDefinitions = shape.TypeOf<typeof IndexDefinitions>

export const definitionsIn = (state: State): IndexDefinitions =>
  tablesIn(state).flatMap(({ path, table }) =>
    table[internals].contents.indexes.map(({ name, fields, withNull = false }) => ({
      table: JSON.stringify(path),
      name,
      fields,
      withNull,
    })),
  )

/** The state whose tables have these indexes. None of them is built yet. */
export const withDefinitions = (state: State, definitions: IndexDefinitions): State =>
  tablesIn(state).reduce((next, { path, table }) => {
    const own = definitions.filter((one) => one.table === JSON.stringify(path))
    return withPartAt(next, path, tableOf(withIndexes(table[internals].contents, own)))
  }, state)
