import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { BehaviorSubject, of, VirtualTimeScheduler } from 'rxjs'
import { atOnce } from '../../../../src/timeSlices.js'
import { parseState } from '../../../../src/products/store/log/stateLines.js'
import {
  findWrongHash,
  findWrongIndex,
  parseIndexes,
  serializeWithIndexes,
  storedHashesOf,
} from '../../../../src/products/store/log/storedIndexes.js'
import { type LineReader, readLine } from '../../../../src/values/rows/lineReader.js'
import { linesIn } from '../../../../src/values/rows/lines.js'
import { type State, tablesIn } from '../../../../src/values/state.js'
import { internals } from '../../../../src/values/tableInternals.js'
import { buildOwnIndexes } from '../../../../src/products/store/versions/migration.js'
import { readInPieces } from '../../../../streams/products/store/restart/readInPieces.js'
import { table, tableFrom } from '../../../../streams/store.js'

const indexed = table<{ tags: string[]; rank?: number }>().index('tags').index('both', ['tags', 'rank'])
const initial = { alone: indexed, box: { inner: indexed } }

const text = fc.string({ unit: fc.constantFrom('a', 'b', '\n', '\t', 'é', '😀', '\ud800', '\ufeff', 'x'.repeat(700)), maxLength: 4 })
const rows = fc.dictionary(text, fc.record({ tags: fc.array(text, { maxLength: 3 }), rank: fc.integer() }, { requiredKeys: ['tags'] }))

const stateOf = (alone: State, inner: State) =>
  atOnce(buildOwnIndexes({ initial }, { alone: tableFrom(alone), box: { inner: tableFrom(inner) } }))

const storedTextOf = (state: State) => [...serializeWithIndexes(state, 'n1')].join('')

const contentsOf = (state: State) =>
  tablesIn(state).map((placed) => {
    const { contents } = placed.table[internals]
    const indexes = contents.indexes.map((index) => ({ ...index, entries: [...linesIn(index.entries!)] }))
    return { ...contents, rows: [...linesIn(contents.rows)], indexes }
  })

function* parse(reader: LineReader, isTrusted = false) {
  const storedHashOf = storedHashesOf(() => isTrusted)
  return (yield* parseIndexes(reader, yield* parseState(reader, storedHashOf), initial)).state
}

it('pieces of any length give the rows, sizes, hashes and indexes that were built from the values', async () => {
  await fc.assert(
    fc.property(rows, rows, fc.integer({ min: 20, max: 5_000 }), fc.boolean(), (alone, inner, pieceBytes, isTrusted) => {
      const state = stateOf(alone, inner)
      const bytes = new TextEncoder().encode(storedTextOf(state))
      const scheduler = new VirtualTimeScheduler()
      const results: State[] = []
      const read = (offset: number) => of(bytes.slice(offset, offset + pieceBytes))
      readInPieces({ size: bytes.length, read }, (reader) => parse(reader, isTrusted), scheduler).subscribe((result) =>
        results.push(result),
      )
      scheduler.flush()
      expect(results.map(contentsOf)).toEqual([contentsOf(state)])
      expect([atOnce(findWrongIndex(results[0]!)), atOnce(findWrongHash(results[0]!))]).toEqual([null, null])
    }),
    { numRuns: 40 },
  )
})

it.each([
  ['a missing entry', 'ta\tk\t\n', '', 'tags'],
  ['a further entry', 'tb\tk\t\n', 'tb\tk\t\ntc\tk\t\n', 'tags'],
  ['entries out of order', 'ta\tk\t\ntb\tk\t\n', 'tb\tk\t\nta\tk\t\n', 'tags'],
  ['a wrong count of the rows that are left out', '0}\nta\tb\t', '1}\nta\tb\t', 'both'],
])('the comparison of an index with its rows finds %s', (_, right, wrong, name) => {
  const data = Buffer.from(storedTextOf(stateOf({}, { k: { tags: ['a', 'b'] } })).replace(right, wrong))
  expect(atOnce(findWrongIndex(atOnce(parse({ data }))))).toBe(`${name} of box.inner`)
})

it('only a trusted hash is taken from the snapshot, and the comparison finds a row that has changed under it', () => {
  const data = Buffer.from(storedTextOf(stateOf({}, { k: { tags: [], text: 'right' } })).replace('right', 'wrong'))
  expect([true, false].map((isTrusted) => atOnce(findWrongHash(atOnce(parse({ data }, isTrusted)))))).toEqual(['box.inner', null])
})

it('asks for the next piece before it parses the previous one, and for no more than that', () => {
  const events: string[] = []
  const read = (offset: number) => {
    events.push(`read ${offset / 2}`)
    return new BehaviorSubject(new TextEncoder().encode(`${offset / 2}\n`)) // A read need not complete.
  }
  function* parseThree(reader: LineReader) {
    for (let count = 0; count < 3; count++) events.push(`parse ${Number(yield* readLine(reader))}`)
  }
  const scheduler = new VirtualTimeScheduler()
  readInPieces({ size: 6, read }, parseThree, scheduler).subscribe()
  scheduler.flush()
  expect(events).toEqual(['read 0', 'read 1', 'parse 0', 'read 2', 'parse 1', 'parse 2'])
})
