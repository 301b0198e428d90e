import { expect, it } from '@jest/globals'
import { newestLogFormat } from '../../../../src/values/formats.js'
import { reduceOffline } from '../../../../src/products/store/lead/offline.js'
import { applyEntriesSliced } from '../../../../src/products/store/log/apply.js'
import { emptyReplica } from '../../../../src/products/store/log/replica.js'
import { RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'
import { answer, slice, table } from '../../../../streams/store.js'

const box = slice({
  name: 'box',
  initial: { list: [0], rows: table<number>() },
  reducers: (reducer) => ({
    counted: reducer(({ rows }) => rows.set('a', (rows.get('a') ?? 0) + 1)),
    listed: reducer(({ list }) => void list.push(0)),
    asked: reducer(() => answer('x'.repeat(40_000))),
  }),
})
const rootReducer = new RootReducer({ box })

it.each([
  ['after each entry, however small', box.counted(), 1, 1],
  ['among many small changes of rows', box.counted(), 1_000, 10],
  ['after each change of a list, which may be long', box.listed(), 20, 20],
  ['after each long answer', box.asked(), 20, 20],
])('a follower can pause %s', (_, command, count, minPauses) => {
  const replica = { ...emptyReplica(rootReducer), version: 1, logFormat: newestLogFormat }
  const entries = reduceOffline(
    rootReducer,
    { replica, lastIndex: 0 },
    Array.from({ length: count }, () => command),
  )
  const committed = entries.map((bytes, at) => ({ index: at + 1, term: 1, command: bytes }))
  const pauses = [...applyEntriesSliced({ rootReducer, version: 1, migrations: {} }, replica, committed)]
  expect(pauses.length).toBeGreaterThanOrEqual(minPauses)
})
