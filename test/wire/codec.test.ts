import { describe, expect, it } from '@jest/globals'
import { createRaft, memoryNetwork, memoryStorage, scanMachine } from '../../streams/index.js'
import * as fc from 'fast-check'
import { bytes, json, utf8 } from '../../streams/wire/codec.js'

describe('a codec decodes the value that it encoded', () => {
  it('bytes, which stay the same object', () => {
    const command = Uint8Array.of(1, 2)
    expect(bytes.decode(bytes.encode(command))).toBe(command)
  })

  it('utf8, for any text that is one', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: 'binary' }), (text) => {
        expect(utf8.decode(utf8.encode(text))).toBe(text)
      }),
    )
    expect(utf8.decode(utf8.encode('\uFEFFbyte order mark'))).toBe('\uFEFFbyte order mark')
  })

  it('json, for any JSON value', async () => {
    const { encode, decode } = json<fc.JsonValue>()
    await fc.assert(
      fc.property(fc.jsonValue({ stringUnit: 'binary' }), (value) => {
        expect(decode(encode(value))).toEqual(JSON.parse(JSON.stringify(value)))
      }),
    )
  })
})

it.each(['half a pair \uD800', undefined, 5, { a: 1 }, Uint8Array.of(1)])('utf8 refuses %p, which would arrive changed', (value) => {
  expect(() => utf8.encode(value as string)).toThrow('the codec json()')
})

describe('json', () => {
  it.each([
    ['value is NaN', Number.NaN],
    ['value.a[1].b is Infinity', { a: [0, { b: Infinity }] }],
    ['value.a is a Map', { a: new Map([[1, 2]]) }],
    ['value[0] is a Set', [new Set([1])]],
    ['value.a is a Uint8Array', { a: Uint8Array.of(1) }],
    ['value.a is an Error', { a: new Error('why') }],
    ['value is a Promise', Promise.resolve(1)],
    ['value[1] is undefined', [1, undefined]],
    ['value.at is an invalid Date', { at: new Date(Number.NaN) }],
  ])('refuses what it would lose: %s', (where, value) => {
    expect(() => json().encode(value)).toThrow(`${where}, which JSON does not give back`)
  })

  it('takes what has a JSON of its own, instances, absent fields and any text', () => {
    const value = {
      at: new Date(0),
      absent: undefined,
      point: new (class {
        x = 1
      })(),
      text: '\uD800',
      none: null,
    }
    expect(json().decode(json().encode(value))).toEqual({ at: '1970-01-01T00:00:00.000Z', point: { x: 1 }, text: '\uD800', none: null })
  })

  it.each([undefined, () => 1, Symbol('s')])('refuses %p, which has no JSON: no server could decode it', (value) => {
    expect(() => json().encode(value)).toThrow('has no JSON: propose a value that has.')
  })

  it('passes on the errors of JSON', () => {
    expect(() => json().encode(1n)).toThrow(TypeError)
    expect(() => json().decode(new Uint8Array(0))).toThrow(SyntaxError)
  })
})

describe('a Date in a command', () => {
  const proposing = (options: object, command: unknown, how?: object) => () =>
    createRaft({ id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(['n1']), ...options }).propose(command as never, how)
  const stateMachine = scanMachine(() => undefined, {})
  const refusal = 'value.bids[0].at is a Date, which JSON does not give back: send its getTime() or its toISOString().'

  it.each([
    ['a plain server with json()', { codec: json() }, undefined],
    ['a scan', { stateMachine }, undefined],
    ['a scan, with an idempotency key', { stateMachine }, { idempotencyKey: 'a' }],
  ])('is refused by %s', (_, options, how) => {
    expect(proposing(options, { bids: [{ at: new Date(0) }] }, how)).toThrow(refusal)
  })

  it('is left to a codec of your own, and other values keep their toJSON', () => {
    const codec = { ...json(), encode: (at: Date) => json().encode(at) }
    expect(proposing({ codec }, new Date(0))).not.toThrow()
    expect(proposing({ stateMachine }, { link: new URL('https://example.org') })).not.toThrow()
  })
})
