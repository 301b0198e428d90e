import { describe, expect, it } from '@jest/globals'
import { either } from 'fp-ts'
import * as fc from 'fast-check'
import { readFileSync, writeFileSync } from 'node:fs'
import { anonymous, apply, emptyStore, encodeRequest, get, historyId, key, leaseId, type Txn } from '../../../src/products/kv/index.js'
import { decodeRequest, inNameOf } from '../../../src/products/kv/requestCodec.js'
import { encodeResult } from '../../../src/products/kv/resultCodec.js'
import { decodeResult } from './decodeResult.js'
import { versionOf } from '../../../src/products/kv/versions.js'
import { aRequest, aResult } from './arbitraries.js'
import { golden } from './golden.js'
import { right } from './right.js'

/** Valid bytes, some of them changed, dropped or added. */
const mutated = (bytes: fc.Arbitrary<Uint8Array>): fc.Arbitrary<Uint8Array> =>
  fc
    .tuple(bytes, fc.array(fc.tuple(fc.constantFrom('set', 'drop', 'add'), fc.nat(), fc.nat({ max: 255 })), { maxLength: 4 }))
    .map(([sound, damages]) => {
      const damaged = [...sound]
      for (const [how, where, byte] of damages) {
        const at = where % (damaged.length + 1)
        if (how === 'set' && at < damaged.length) damaged[at] = byte
        if (how === 'drop') damaged.splice(at, 1)
        if (how === 'add') damaged.splice(at, 0, byte)
      }
      return Uint8Array.from(damaged)
    })

describe.each([
  { what: 'request', encode: encodeRequest, decode: decodeRequest, some: aRequest },
  { what: 'result', encode: encodeResult, decode: decodeResult, some: aResult },
] as ReadonlyArray<{
  what: string
  encode: (a: unknown) => Uint8Array
  decode: (bytes: Uint8Array) => either.Either<{ reason: string }, unknown>
  some: fc.Arbitrary<unknown>
}>)('the bytes of a $what', ({ encode, decode, some }) => {
  it('decode to the same value', async () => {
    await fc.assert(
      fc.property(some, (a) => {
        expect(decode(encode(a))).toEqual(either.right(a))
      }),
      { numRuns: 1000 },
    )
  })

  it('decode to a value with exactly this encoding, or are refused with a reason', async () => {
    let refused = 0
    const anyBytes = fc.oneof(fc.uint8Array({ maxLength: 60 }), mutated(some.map(encode)))
    await fc.assert(
      fc.property(anyBytes, (bytes) => {
        const decoded = decode(bytes)
        if (either.isLeft(decoded)) refused++
        const again = either.isLeft(decoded) ? bytes : encode(decoded.right)
        const reason = either.isLeft(decoded) ? decoded.left.reason : 'none is needed'
        expect(again).toEqual(bytes)
        expect(reason).not.toBe('')
      }),
      { numRuns: 5000 },
    )
    expect(refused).toBeGreaterThan(100)
  })

  it('are refused if they end too early', async () => {
    await fc.assert(
      fc.property(some.map(encode), fc.nat(), (bytes, n) => {
        expect(decode(bytes.subarray(0, n % bytes.length))).toMatchObject({ _tag: 'Left', left: { _tag: 'BadBytes' } })
      }),
    )
  })
})

describe('decoding', () => {
  it('refuses the first code that has no meaning', () => {
    const comparing = (relation: '=' | '>'): Uint8Array => {
      const range = { start: key('a'), end: key('b') }
      const compares = [{ _tag: 'Version', range, relation, operand: 1 } as const]
      return encodeRequest({ caller: anonymous, command: { _tag: 'Txn', compares, success: [], failure: [] } })
    }
    const [first, last] = [comparing('='), comparing('>')]
    const place = first.findIndex((byte, i) => byte !== last[i])
    const next = last.with(place, last[place]! + 1)
    expect(decodeRequest(next)).toMatchObject({ _tag: 'Left', left: { reason: 'no relation has the code 4' } })
  })

  const put = encodeRequest({ caller: anonymous, command: { _tag: 'Put', key: key('a'), value: Uint8Array.of(1, 2), prevKv: false } })

  it.each([
    { bytes: [], reason: 'the bytes end too early' },
    { bytes: [9], reason: 'no caller has the code 9' },
    { bytes: [0, 99], reason: 'no command has the code 99' },
    { bytes: [0, 9, 0], reason: '1 bytes too many' },
    { bytes: [0, 3, 1, 97, 200, 1, 1], reason: '200 bytes are announced, 1 are left' },
    { bytes: [0, 3, 1, 97, 0, 2], reason: 'a flag is 0 or 1, not 2' },
    { bytes: [0, 8, 0x81, 0], reason: 'a number is longer than it needs to be' },
    { bytes: [0, 8, 255, 255, 255, 255, 255, 255, 255, 16], reason: 'a number is larger than 2^53 - 1' },
    { bytes: [0, 8, 128, 128, 128, 128, 128, 128, 128, 128, 128, 1], reason: 'a number is larger than 2^53 - 1' },
    { bytes: [0, 7, 0, 1, 8], reason: 'no operation of a transaction has the code 8' },
    { bytes: [0, 7, 1, 7], reason: 'no comparison has the code 7' },
    { bytes: [0, 5, 1, 1, 97, 2, 97, 0, 0], reason: 'a range of one key has a shorter encoding' },
    { bytes: [1, 5, 1, 1, 9], reason: 'a session cannot register another' },
  ])('says what is wrong with $bytes', ({ bytes, reason }) => {
    expect(decodeRequest(Uint8Array.from(bytes))).toMatchObject({ _tag: 'Left', left: { reason } })
  })

  it('takes 2^53 - 1, and deep transactions since version 6', () => {
    const compact = Uint8Array.of(0, 8, 255, 255, 255, 255, 255, 255, 255, 15)
    expect(right(decodeRequest(compact)).command).toEqual({ _tag: 'Compact', revision: Number.MAX_SAFE_INTEGER })

    const nested = (depth: number): Txn => ({ _tag: 'Txn', compares: [], success: depth === 0 ? [] : [nested(depth - 1)], failure: [] })
    expect(decodeRequest(encodeRequest({ caller: anonymous, command: nested(8) }))).toMatchObject({ _tag: 'Right' })
    const deep = encodeRequest({ caller: anonymous, command: nested(9) })
    expect(decodeRequest(deep)).toMatchObject({ right: { command: nested(9) } })
    // Logs of former releases may hold these bytes, and no server has executed them.
    expect(decodeRequest(deep.subarray(1))).toMatchObject({ left: { reason: 'nested deeper than 8' } })
    expect([nested(8), nested(9)].map(versionOf)).toEqual([1, 6])
    expect(decodeRequest(encodeRequest({ caller: anonymous, command: nested(2000) }))).toMatchObject({ _tag: 'Left' })
  })

  it("copies: a later change of an entry's bytes does not reach the store", () => {
    const entry = Buffer.from(put)
    const { store } = apply(emptyStore(), 1, entry)
    entry.fill(0)
    const kv = right(get(store, key('a')))
    expect(kv?.value).toEqual(Uint8Array.of(1, 2))
    expect(Buffer.isBuffer(kv?.value)).toBe(false)
  })

  it('bytes that are not a command get an answer, count as applied, and change nothing else', () => {
    const before = emptyStore()
    const { store, result, events } = apply(before, 5, Uint8Array.of(0, 99))
    expect(result).toEqual({ _tag: 'Malformed', reason: 'no command has the code 99 (at byte 2)' })
    expect(events).toEqual([])
    expect({ ...store, clients: before.clients }).toEqual({ ...before, appliedIndex: 5 })
  })
})

describe('a request in the name of a user', () => {
  const request = { caller: anonymous, command: { _tag: 'Register' } } as const
  const history = historyId('0123456789abcdef')
  const [ann, eve] = ['ann', 'eve'].map((name) => ({ name: key(name), authRevision: 1 }))

  it.each([request, { ...request, history }])('has no other user: %j', (request) => {
    for (const bytes of [encodeRequest(request), encodeRequest({ ...request, user: eve! })]) {
      expect(decodeRequest(inNameOf(bytes, ann))).toEqual(either.right({ ...request, user: ann }))
      expect(decodeRequest(inNameOf(bytes, undefined))).toEqual(either.right(request))
    }
  })

  it('stays as it is if it cannot be read', () => {
    const unreadable = encodeRequest({ ...request, user: eve! }).slice(0, -1)
    expect(inNameOf(unreadable, ann)).toBe(unreadable)
  })
})

describe('encoding', () => {
  it.each([-1, 0.5, NaN, Infinity, 2 ** 53])('throws on %d, which is not a valid number', (n) => {
    expect(() => encodeRequest({ caller: anonymous, command: { _tag: 'Expire', unusedSince: n, limit: 1 } })).toThrow(RangeError)
  })

  it.each(['', '9f86d081884c7d6', '9f86d081884c7d650', '9F86d081884c7d65'])('%j is not an id of a lease, and is not encoded', (id) => {
    expect(() => encodeRequest({ caller: anonymous, command: { _tag: 'RevokeLease', id: leaseId(id) } })).toThrow('16 hexadecimal digits')
  })

  it('throws on a key that is not a binary string', () => {
    expect(() => encodeRequest({ caller: anonymous, command: { _tag: 'Get', key: key('€'), revision: null } })).toThrow(
      'make it with keyOfBytes',
    )
  })
})

describe('the golden bytes', () => {
  const file = new URL('golden/codec.txt', import.meta.url)
  const lines = golden.map(([name, bytes]) => `${name} ${Buffer.from(bytes).toString('hex')}`)
  if (process.env['GOLDEN'] === 'write') writeFileSync(file, lines.join('\n') + '\n')

  // Bytes in a log must stay readable forever.
  it('have not changed since the format was fixed', () => {
    expect(lines).toEqual(readFileSync(file, 'utf8').trim().split('\n'))
  })
})

it.each([['hello'], [[1, 300]]])('%j in the place of a value is refused, and does not become other bytes', (value) => {
  const command = { _tag: 'Put', key: 'a', value, prevKv: false }
  expect(() => encodeRequest({ caller: { _tag: 'Anonymous' }, command } as never)).toThrow('must be a Uint8Array')
})
