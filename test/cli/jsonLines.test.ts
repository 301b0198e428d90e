import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { entryIn, lineOf } from '../../cli/client/jsonLines.js'
import { key, keyOfBytes } from '../../src/products/kv/index.js'

const encode = (text: string): Uint8Array => new TextEncoder().encode(text)
const read = (text: string) => entryIn({ number: 7, text, endByte: 0 })

describe('an exported line', () => {
  it('is text if the value is text, and base64 if not', () => {
    expect(lineOf({ key: key('a'), value: encode('1\n"ü"') })).toBe('{"key":"a","value":"1\\n\\"ü\\""}')
    expect(lineOf({ key: key('a'), value: Uint8Array.of(0xff) })).toBe('{"key":"a","base64":"/w=="}')
  })

  it('gives back every byte, also those that look like a byte order mark', async () => {
    const anyValue = fc.oneof(
      fc.uint8Array(),
      fc.string({ unit: 'binary' }).map(encode),
      fc.constant(Uint8Array.of(0xef, 0xbb, 0xbf, 0x61)),
    )
    await fc.assert(
      fc.property(fc.string({ unit: 'grapheme', minLength: 1 }), anyValue, (name, value) => {
        const entry = read(lineOf({ key: keyOfBytes(encode(name)), value })!)
        expect([entry.key, [...(typeof entry.value === 'string' ? encode(entry.value) : entry.value)]]).toEqual([name, [...value]])
      }),
    )
  })

  it('does not exist for a key that is not text', () => {
    expect(lineOf({ key: key('\xff'), value: encode('1') })).toBeNull()
  })

  it.each(['a', '7', 'null', '{"key":"a"}', '{"value":"1"}', '{"key":1,"value":"1"}'])('is not %s', (text) => {
    expect(() => read(text)).toThrow('line 7 is not {"key":"…","value":"…"}')
  })
})
