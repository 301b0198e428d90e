import { expect, it } from '@jest/globals'
import { atOnce } from '../../../src/service/timeSlices.js'
import { EditBuffer } from '../../../src/store/changes/editBuffer.js'
import type { Edit, RowEdit } from '../../../src/store/changes/edits.js'
import { tableFrom } from '../../../streams/store.js'

const state = { box: { count: 0, rows: tableFrom({ a: { n: 0 } }).index('n') } }
const ofRows = (...rows: [string, RowEdit['next']][]): Edit => ({
  delta: null,
  tables: [{ field: 'rows', isCleared: false, rows: rows.map(([head, next]) => ({ head, next })) }],
})
const written = (editing: EditBuffer) => (atOnce(editing.flush()) as typeof state).box

it('gives each command the patches from the row before it, and writes the last one', () => {
  const editing = new EditBuffer(state)
  const edits = [ofRows(['a\t', '{"n":1}']), ofRows(['a\t', '{"n":1,"m":2}']), ofRows(['a\t', null]), ofRows(['a\t', '{"n":3}'])]
  expect(edits.map((edit) => atOnce(editing.apply(edit, 'box'))).map((patches) => patches())).toEqual([
    [{ op: 'replace', path: ['box', 'rows', 'a', 'n'], value: 1 }],
    [{ op: 'add', path: ['box', 'rows', 'a', 'm'], value: 2 }],
    [{ op: 'remove', path: ['box', 'rows', 'a'] }],
    [{ op: 'add', path: ['box', 'rows', 'a'], value: { n: 3 } }],
  ])
  expect([...written(editing).rows.range('n', {})]).toEqual([['a', { n: 3 }]])
})

it('leaves out all of an edit that does not fit, and keeps those before it', () => {
  const editing = new EditBuffer(state)
  atOnce(editing.apply(ofRows(['b\t', '{"n":1}']), 'box'))
  const mismatch = {
    ...ofRows(['a\t', null], ['c\t', { patches: [] }]),
    delta: { patches: [{ op: 'replace', path: ['count'], value: 1 }] },
  }
  expect(() => atOnce(editing.apply(mismatch as Edit, 'box'))).toThrow()
  const { count, rows } = written(editing)
  expect([count, [...rows.keys()]]).toEqual([0, ['a', 'b']])
})
