import { jsonPieces, toJson } from '../../../../src/values/json.js'
import { measureOf } from '../../../../src/values/measure.js'
import { isRecord } from '../../../../src/values/state.js'
import { internals, isTable } from '../../../../src/values/tableInternals.js'
import { indexesOf, showRows } from './showRows.js'
import { eachPart, type Notation } from '../../../replica/admin/notations.js'

/** The JSON of a value, with a summary in the place of each table. */
const outlineOf = (value: unknown): Iterable<string> => {
  if (isTable(value))
    return [
      JSON.stringify({ $table: { rows: value.size, indexes: indexesOf(value[internals].contents).map(({ fields }) => fields.join()) } }),
    ]
  return isRecord(value) && measureOf(value).hasTable ? eachPart(value, outlineOf) : jsonPieces(value, Infinity, toJson)
}

export const storeNotation: Notation = {
  toPlain: (value) => value,
  piecesOf: outlineOf,
  showTable: (value, range, write) => (isTable(value) ? showRows(value[internals].contents, range, write) : null),
}
