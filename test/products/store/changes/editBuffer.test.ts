import { expect, it } from '@jest/globals'
import { atOnce } from '../../../../src/timeSlices.js'
import { EditBuffer } from '../../../../src/products/store/changes/editBuffer.js'
import { type Edit, RowEdit } from '../../../../src/products/store/changes/edits.js'
import { tableFrom } from '../../../../streams/store.js'

const state = { box: { count: 0, rows: tableFrom({ a: { n: 0 } }).index('n') } }
const ofRows = (...rows: [string, RowEdit['next']][]): Edit => ({
  delta: null,
  tables: [{ field: 'rows', isCleared: false, rows: rows.map(([head, next]) => new RowEdit(head, next, null)) }],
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

it('gives readers a cleared table with its new rows, and without those of later commands', () => {
  const editing = new EditBuffer(state)
  const tables = [{ field: 'rows', isCleared: true, rows: [new RowEdit('b\t', '{"n":1}', null)] }]
  const patches = atOnce(editing.apply({ delta: null, tables }, 'box'))
  atOnce(editing.apply(ofRows(['c\t', '{"n":2}']), 'box'))
  expect([...written(editing).rows.keys()]).toEqual(['b', 'c'])
  expect(JSON.parse(JSON.stringify(patches()))).toEqual([{ op: 'replace', path: ['box', 'rows'], value: { b: { n: 1 } } }])
})

it('pauses after each row that was long, also if it is short now or deleted', () => {
  const long = { text: 'x'.repeat(100_000) }
  const editing = new EditBuffer({ box: { rows: tableFrom({ a: long, b: long }) } })
  const edit = ofRows(['a\t', null], ['b\t', { patches: [{ op: 'remove', path: ['text'] }] }])
  expect([...editing.apply(edit, 'box')]).toHaveLength(2)
  expect([...editing.flush()]).toHaveLength(2)
})
