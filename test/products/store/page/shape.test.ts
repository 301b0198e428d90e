import { expect, it } from '@jest/globals'
import * as t from 'io-ts'
import * as s from '../../../../src/products/store/format/shape.js'

const scalars = [undefined, null, true, 0, 1, '', 'a', 'b', new Uint8Array(1), [], {}]
const pairs = scalars.flatMap((a) => scalars.flatMap((b) => [[a, b], { a, b }]))
const values: ReadonlyArray<unknown> = [...scalars, ...scalars.flatMap((a) => [[a], { a }]), ...pairs]

it.each<[string, s.Shape<unknown>, t.Mixed]>([
  ['boolean', s.boolean, t.boolean],
  ['literal', s.literal('a', 'b'), t.keyof({ a: null, b: null })],
  ['nullable', s.nullable(s.number), t.union([t.number, t.null])],
  ['union', s.union([s.number, s.string]), t.union([t.number, t.string])],
  ['array', s.array(s.string), t.array(t.string)],
  ['tuple', s.tuple([s.string, s.number]), t.tuple([t.string, t.number])],
  ['type', s.type({ a: s.number, b: s.optional(s.string) }), t.type({ a: t.number, b: t.union([t.string, t.undefined]) })],
  [
    'intersection',
    s.intersection([s.type({ a: s.string }), s.partial({ b: s.number })]),
    t.intersection([t.type({ a: t.string }), t.partial({ b: t.number })]),
  ],
  [
    'intersection of three',
    s.intersection([s.record, s.partial({ a: s.string }), s.type({ b: s.number })]),
    t.intersection([t.UnknownRecord, t.partial({ a: t.string }), t.type({ b: t.number })]),
  ],
])('the shape `%s` takes the values that io-ts decodes', (_, shape, codec) => {
  expect(values.filter(shape.is)).toEqual(values.filter((value) => codec.decode(value)._tag === 'Right'))
})

it('a record is neither a list nor bytes', () => {
  expect([...scalars, Object.create(null)].filter(s.record.is)).toEqual([{}, {}])
})
