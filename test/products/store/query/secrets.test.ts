import { describe, expect, it } from '@jest/globals'
import { atOnce } from '../../../../src/timeSlices.js'
import { TrackedRun } from '../../../../src/products/store/query/tracking.js'
import { selectForPage } from '../../../../src/products/store/query/pageResult.js'
import { query, type Selection, tableFrom } from '../../../../streams/store.js'

const rows = tableFrom({ a: { room: 'x', at: 10 }, b: { room: 'x', at: 20 } })
  .index('at')
  .index('time', ['room', 'at'])

/** A state that has its secret as a number, as a count of rows, and as the presence of a record. */
const stateWith = (secret: number) => ({
  rows,
  hidden: {
    secret,
    room: 'x',
    votes: tableFrom(Array.from({ length: secret }, (_, i) => [`v${i}`, {}] as const)),
    bans: { ann: secret === 10 ? {} : null },
    sale: secret === 10 ? {} : null,
  },
  incident: secret === 10 ? {} : null,
})

type Select = (state: ReturnType<typeof stateWith>) => Selection<unknown>

/** What a page gets, which has asked with the numbers 10 and 15. */
const sent = (select: Select, secret: number) => {
  const cursors = { seal: () => '', open: () => null }
  const selecting = { name: 'one', query: query({ select }), args: [10, 15], cursors, maxSize: { rows: 9, bytes: 9_000 } }
  return atOnce(selectForPage(new TrackedRun(stateWith(secret)), { user: null, version: 1, now: 0 }, selecting)).result
}

describe('a page gets the same for two states that differ only in a secret', () => {
  it.each<[string, Select]>([
    ['`limit`', ({ rows, hidden }) => rows.range({ limit: hidden.secret })],
    ['`limit`, which the rows just reach', ({ rows, hidden }) => rows.by('time', ['x'], { limit: hidden.secret - 7 })],
    ['lower bound, which a row has too', ({ rows, hidden }) => rows.range('at', { from: hidden.secret + 10 })],
    ['lower bound of a later field', ({ rows, hidden }) => rows.range('time', { from: ['x', hidden.secret + 10] })],
    ['count of rows', ({ rows, hidden }) => rows.range('at', { from: hidden.votes.range().size - 1 })],
    ['record that is there or not', ({ rows, hidden }) => rows.range('at', { from: hidden.bans.ann ? 1 : 2 })],
    ['slice that is there or not', ({ rows, incident }) => rows.range({ limit: incident ? 5 : 50 })],
    ['field of a slice that is there or not', ({ rows, hidden }) => rows.range({ limit: hidden.sale ? 5 : 50 })],
  ])('%s', (_, select) => expect(sent(select, 9)).toEqual(sent(select, 10)))
})

describe('a page can repeat a search', () => {
  it.each<[string, Select, ReadonlyArray<unknown>]>([
    ['before any read, with its limit', ({ rows }) => rows.by('time', ['y'], { limit: 5 }), ['time', ['y'], { limit: 5 }]],
    ['in a table that is a field of a slice', ({ hidden }) => hidden.votes.range({ from: 'w' }), [{ from: 'w' }]],
    ['with a limit that its size shows', ({ rows, hidden }) => rows.range({ limit: hidden.secret - 8 }), [{ limit: 1 }]],
    ['without another limit', ({ rows, hidden }) => rows.range({ limit: hidden.secret, reverse: true }), [{ reverse: true }]],
    ['for a value that its rows show', ({ rows, hidden }) => rows.by('time', [hidden.room]), ['time', ['x']]],
    [
      'for the first value of a range that its rows show',
      ({ rows, hidden: { room } }) => rows.range('time', { from: [room], to: [room, 15] }),
      ['time', { from: ['x'], to: ['x', 15] }],
    ],
  ])('%s', (_, select, args) => expect(sent(select, 9).sources[0]!.search?.args).toEqual(args))
})
