import { describe, expect, it, jest } from '@jest/globals'
import * as fc from 'fast-check'
import { option } from 'fp-ts'

const loadWith = async (globals: object) => {
  const before = { TextEncoder, TextDecoder }
  Object.assign(globalThis, globals)
  jest.resetModules()
  return import('../src/platform.js').finally(() => Object.assign(globalThis, before))
}

const texts = fc.string({ unit: fc.constantFrom('a', '\0', 'ü', '\uFEFF', '\uFFFD', '\uD83C', '\uDF0D') })
const pieces = fc.constantFrom(
  [0x61],
  [0xef, 0xbb, 0xbf],
  [0xef, 0xbf, 0xbd],
  [0xef, 0xbf],
  [0xf0, 0x9f, 0x8c],
  [0x8d],
  [0xed, 0xa0],
  [0xff],
)
const byteArrays = fc.array(pieces, { maxLength: 4 }).map((all) => Uint8Array.from(all.flat()))

describe.each([
  ['with', {}],
  ['without', { TextEncoder: undefined, TextDecoder: undefined }],
])('UTF-8 is the standard one %s TextEncoder and TextDecoder', (_, globals) => {
  it('when encoding', async () => {
    const { encodeUtf8, encodeUtf8Into } = await loadWith(globals)
    for (const text of await fc.sample(texts, { numRuns: 300 })) {
      const expected = [...new TextEncoder().encode(text)]
      const target = new Uint8Array(3 * text.length)
      expect([...encodeUtf8(text)]).toEqual(expected)
      expect([...target.subarray(0, encodeUtf8Into(text, target))]).toEqual(expected)
    }
  })

  it('when decoding', async () => {
    const { decodeUtf8, decodeUtf8Strictly } = await loadWith(globals)
    for (const bytes of await fc.sample(byteArrays, { numRuns: 500 })) {
      const decode = (fatal: boolean) => new TextDecoder('utf-8', { fatal, ignoreBOM: true }).decode(bytes)
      expect(decodeUtf8(bytes)).toBe(decode(false))
      expect(option.tryCatch(() => decodeUtf8Strictly(bytes))).toEqual(option.tryCatch(() => decode(true)))
    }
  })
})
