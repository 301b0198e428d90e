import { expect, it } from '@jest/globals'
import * as t from 'io-ts'
import { json } from '../../streams/index.js'

const refusalOf = (codec: t.Mixed, value: unknown): string => {
  try {
    json(codec).encode(value)
    return 'accepted'
  } catch (error) {
    return (error as TypeError).message
  }
}

const Retry = t.type({ times: t.number })
const Day = new t.Type<Date, string>(
  'Day',
  (value) => value instanceof Date,
  (value, context) => (typeof value === 'string' ? t.success(new Date(value)) : t.failure(value, context, 'must be a day')),
  (day) => day.toISOString(),
)
const Tagged = t.union([t.type({ kind: t.literal('pay'), cents: t.number }), t.strict({ kind: t.literal('end'), at: Day })])

it.each<[string, t.Mixed, unknown]>([
  ['value: expected number', t.number, 'secret'],
  ['value.retry.times: expected number', t.type({ retry: Retry }), { retry: {} }],
  ['value.1.times: expected number', t.array(Retry), [{ times: 1 }, {}]],
  ['value.7.times: expected number', t.record(t.string, Retry), { 7: {} }],
  ['value.times: expected number; value.id: expected string', t.readonly(t.intersection([Retry, t.partial({ id: t.string })])), { id: 1 }],
  ['value.id: expected string, or expected null', t.type({ id: t.union([t.string, t.null]) }), { id: 1 }],
  ['value.retry.times: expected number', t.type({ retry: t.union([t.null, Retry]) }), { retry: {} }],
  ['value.cents: expected number', Tagged, { kind: 'pay' }],
  ['value.kind: expected the tag of a member of the union', t.readonly(Tagged), { kind: 'buy' }],
  ['value.until: must be a day', t.type({ from: Day, until: Day }), { from: new Date(0) }],
])('an error of io-ts names the field: %s', (fault, codec, value) => {
  expect(refusalOf(codec, value)).toBe(`it is not a valid ${codec.name}: ${fault}`)
})

it('the message is short for many faults with long keys', () => {
  const value = Object.fromEntries(Array.from({ length: 5_000 }, (_, i) => [String(i).padEnd(1_000, 'x'), null]))
  expect(refusalOf(t.record(t.string, t.number), value)).toMatch(/^.{0,1000}; and more$/)
})

it('a codec without the errors of io-ts is named', () => {
  const codec = json({ name: 'Own', encode: (value) => value, decode: () => ({ _tag: 'Left' as const, left: ['no', null] }) })
  expect(() => codec.encode(1)).toThrow(/^it is not a valid Own$/)
})
