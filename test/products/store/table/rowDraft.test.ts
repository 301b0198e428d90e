import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { current, Immer, isDraft, produce } from 'immer'
import { draftRow } from '../../../../src/products/store/table/rowDraft.js'

type Row = Record<string, unknown>

const edits = {
  read: (row: Row, key: string) => row[key],
  assign: (row: Row, key: string, n: number) => (row[key] = n),
  nest: (row: Row, key: string, n: number) => (row[key] = [n]),
  push: (row: Row, key: string, n: number) => Array.isArray(row[key]) && row[key].push(n),
  remove: (row: Row, key: string) => Reflect.deleteProperty(row, key),
  look: (row: Row) => current(row),
}
const edit = fc.tuple(fc.constantFrom(edits.assign, ...Object.values(edits)), fc.constantFrom('a', 'b', 'list', 'added'), fc.nat(2))
const base = (): Row => ({ a: 0, b: 1, list: [0] })

describe('the draft of a row', () => {
  it('changes as a draft of immer does, also in the order of its keys', () =>
    fc.assert(
      fc.property(fc.array(edit, { maxLength: 5 }), (all) => {
        const recipe = (row: Row) => all.forEach(([apply, key, n]) => apply(row, key, n))
        const draft = draftRow(new Immer(), base(), () => undefined)
        recipe(draft.row as Row)
        expect(JSON.stringify(draft.changed() ?? base())).toBe(JSON.stringify(produce(base(), recipe)))
        expect(isDraft(draft.row)).toBe(true)
      }),
      { numRuns: 500 },
    ))

  it.each(['a', 'list'])('has no change after a read of %s', (key) => {
    const draft = draftRow(new Immer(), base(), () => undefined)
    edits.read(draft.row as Row, key)
    expect(draft.changed()).toBeUndefined()
  })
})
