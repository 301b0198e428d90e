import { expect, it } from '@jest/globals'
import { atOnce } from '../../../../src/timeSlices.js'
import { buildIndexes, type Contents, withIndexes } from '../../../../src/values/rows/contents.js'
import { linesIn } from '../../../../src/values/rows/lines.js'
import { filterRows, mapRows, slice, type Table, tableFrom } from '../../../../streams/store.js'
import { type AnyTable, internals } from '../../../../src/values/tableInternals.js'
import { pureStore } from '../../../../streams/testing.js'

interface Row {
  owner: string
  seat?: number
  tags: string[]
}

const rows: Record<string, Row> = {
  a: { owner: 'ann', seat: 1, tags: ['x'] },
  b: { owner: 'ben', seat: 2, tags: [] },
  c: { owner: 'ann', tags: [] },
}
const initial = tableFrom(rows).index('owner').index('place', ['owner', 'seat']).index('tags')
const slices = { seats: slice({ name: 'seats', initial, reducers: {} }) }

const contentsOf = (table: unknown): Contents => (table as AnyTable)[internals].contents
const entriesIn = ({ indexes }: Contents) => indexes.map(({ entries }) => [...linesIn(entries!)])

it.each<[string, string[], (table: Table<Row>) => unknown]>([
  ['adds a field', ['owner', 'place'], (table) => mapRows(table, (row) => ({ ...row, cents: 5 }))],
  ['gives the last row a seat', ['owner'], (table) => mapRows(table, (row) => ({ ...row, seat: row.seat ?? 3 }))],
  ['changes the first owner', [], (table) => mapRows(table, (row, key) => (key === 'a' ? { ...row, owner: 'cy' } : row))],
  ['changes an array', ['owner', 'place'], (table) => mapRows(table, (row) => ({ ...row, tags: ['y'] }))],
  ['changes the keys', [], (table) => tableFrom([...table].map(([key, row]) => [`${key}1`, row] as const))],
  ['drops the last row', [], (table) => filterRows(table, (_, key) => key !== 'c')],
])('a migration that %s keeps the indexes %j, and builds the others', (_, kept, change) => {
  const former = pureStore({ slices }).migrate({ seats: initial }, 1)
  const { migrate } = pureStore({ slices, version: 2, migrations: { 2: (state) => ({ seats: change(state['seats'] as Table<Row>) }) } })
  const [before, after] = [contentsOf(former.seats), contentsOf(migrate(former, 1).seats)]
  expect(after.indexes.filter((index) => before.indexes.includes(index)).map(({ name }) => name)).toEqual(kept)
  expect(entriesIn(after)).toEqual(entriesIn(atOnce(buildIndexes(withIndexes({ ...after, indexes: [] }, before.indexes)))))
})
