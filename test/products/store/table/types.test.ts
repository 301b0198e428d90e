import { expect, it } from '@jest/globals'
import * as t from 'io-ts'
import { answer, slice, type StateOf, table } from '../../../../streams/store.js'
import { RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'
import { where } from '../../../../streams/ws.js'
import { type Booking, booking, box } from './box.js'

/* Mistakes with tables. The compiler refuses them, or a sentence does, or both. */

const { bookings } = (new RootReducer({ box }).initial as StateOf<{ box: typeof box }>).box

it('a wrong name or value of an index does not compile', () => {
  // @ts-expect-error -- no such index
  expect(() => bookings.by('seat', 1)).toThrow('The table has no index seat')
  // @ts-expect-error -- no such index
  expect(() => where(bookings, 'seat', 1)).toThrow("add `.index('seat')`")
  // @ts-expect-error -- no index has null
  expect(() => bookings.by('owner', null)).toThrow('only texts, numbers and booleans')
  expect(() => bookings.by('place', ['a', NaN])).toThrow('and booleans, not NaN.')
  // @ts-expect-error -- one value too many
  expect(() => bookings.by('place', ['a', 1, 2])).toThrow('got 3 values')
  // @ts-expect-error -- no such option
  expect(() => bookings.range({ form: 'a' })).toThrow('is not an option here')
  // @ts-expect-error -- keys are texts
  expect(() => bookings.get(1)).toThrow('The key of a row must be a string')
  // @ts-expect-error -- only a draft changes
  expect(bookings.set).toBeUndefined()
  // @ts-expect-error -- a seat is a number
  bookings.range('place', { from: ['a', '1'] })
  // @ts-expect-error -- a tag is a text
  bookings.by('tags', 1)
  // @ts-expect-error -- no such field
  table<Booking>().index('place', ['show', 'row'])
})

it('a table is refused in a row, a payload, an answer and a new field', () => {
  const odd = slice({
    name: 'odd',
    initial: { rows: table<unknown>(), bookings, other: null as unknown },
    reducers: (reducer) => ({
      taken: reducer(t.unknown, () => undefined),
      nested: reducer(({ rows }) => rows.set('a', { bookings })),
      answered: reducer(({ rows }) => answer(rows)),
      added: reducer((draft) => void (draft.other = bookings)),
      aliased: reducer((draft) => void (draft.other = draft.rows)),
      // @ts-expect-error -- a seat is a number
      mistyped: reducer((draft) => draft.bookings.set('a', { ...booking('ann'), seat: '1' })),
    }),
  })
  const rootReducer = new RootReducer({ odd })
  const why = 'a table, which can only be a slice, or a field of one'
  expect(() => rootReducer.validate(odd.taken(bookings))).toThrow(why)
  for (const command of [odd.nested(), odd.answered(), odd.added(), odd.aliased()])
    expect(rootReducer.reduce(rootReducer.initial, command, 1).problem).toContain(why)
})
