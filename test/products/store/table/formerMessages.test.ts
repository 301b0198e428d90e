import { expect, it } from '@jest/globals'
import { runUnderFormat } from '../../../../src/products/store/table/formerReads.js'
import { table } from '../../../../streams/store.js'

const rows = table<{ at: number }>()

it.each<[string, () => unknown]>([
  ['The key of a row is a text, not a number.', () => rows.get(1 as never)],
  ['after: must be a text, not 1', () => rows.range({ after: 1 as never })],
  ['form: is no option here', () => rows.range({ form: 'a' } as never)],
])('an entry of format 3 still stores: %s', (message, read) => {
  expect(() => runUnderFormat({ logFormat: 3 }, read)).toThrow(message)
})
