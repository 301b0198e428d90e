import { describe, expect, it } from '@jest/globals'
import { Broken } from '../../../../../streams/products/kv/etcd/http2/frame.js'
import { type Field, headerBlock, HeaderReader } from '../../../../../streams/products/kv/etcd/http2/hpack.js'

const hex = (text: string): Buffer => Buffer.from(text.replaceAll(' ', ''), 'hex')
const usual: ReadonlyArray<Field> = [
  [':method', 'GET'],
  [':scheme', 'http'],
  [':path', '/'],
  [':authority', 'www.example.com'],
]

describe('the examples of RFC 7541', () => {
  it.each([
    ['C.3', ['8286 8441 0f77 7777 2e65 7861 6d70 6c65 2e63 6f6d', '8286 84be 5808 6e6f 2d63 6163 6865']],
    ['C.4', ['8286 8441 8cf1 e3c2 e5f2 3a6b a0ab 90f4 ff', '8286 84be 5886 a8eb 1064 9cbf']],
  ])('%s: requests of one connection', (_, blocks) => {
    const reader = new HeaderReader(1_000)
    expect(blocks.map((block) => reader.read(hex(block)))).toEqual([usual, [...usual, ['cache-control', 'no-cache']]])
  })

  it('C.6: the oldest fields are forgotten', () => {
    const reader = new HeaderReader(1_000)
    // The table may have 256 bytes.
    reader.read(hex('3fe101'))
    const first = hex(
      '4882 6402 5885 aec3 771a 4b61 96d0 7abe 9410 54d4 44a8 2005 9504 0b81 66e0 82a6 2d1b ff6e 919d 29ad 1718 63c7 8f0b 97c8 e9ae 82ae 43d3',
    )
    expect(reader.read(first)).toEqual([
      [':status', '302'],
      ['cache-control', 'private'],
      ['date', 'Mon, 21 Oct 2013 20:13:21 GMT'],
      ['location', 'https://www.example.com'],
    ])
    expect(reader.read(hex('4883 640e ffc1 c0bf'))[0]).toEqual([':status', '307'])
    // The first status was forgotten for the second.
    expect(() => reader.read(hex('c2'))).toThrow(Broken)
  })
})

it('what is written can be read, however long', () => {
  const fields: ReadonlyArray<Field> = [
    [':status', '200'],
    ['grpc-status', '0'],
    ['grpc-message', 'x'.repeat(20_000)],
    ['empty', ''],
  ]
  expect(new HeaderReader(1 << 16).read(headerBlock(fields))).toEqual(fields)
})

describe('refused are', () => {
  it.each([
    ['a text that is too short', '00 0361'],
    ['a name that never ends', '00 7fffffffffffffff'],
    ['an index of zero', '80'],
    ['a length of the table that ends in zeros for ever', `3f ${'80'.repeat(160)} 00`],
    ['a table that is too long', '3fe21f'],
    ['another length of the table after a field', '82 20'],
    ['a code that no text has', '00 0161 84ffffffff'],
    ['a code that ends too early', '00 0161 8100'],
    ['a code that is filled up with more than a byte', '00 0161 821fff'],
  ])('%s', (_, block) => {
    expect(() => new HeaderReader(1_000).read(hex(block))).toThrow(Broken)
  })
})
