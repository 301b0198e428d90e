import { describe, expect, it } from '@jest/globals'
import { either } from 'fp-ts'
import { key, keyOfBytes } from '../../../src/products/service/key.js'
import { decodePiece, encodePiece } from '../../../streams/products/kv/url.js'
import { isText, keyOfText, textOfKey } from '../../../streams/products/kv/text.js'

const byteOrderMark = '\uFEFFbegins'

describe('a key and its text', () => {
  it.each(['', 'plain', 'grün', byteOrderMark])('%j is text, and stays as it is', (text) => {
    const made = keyOfText(text)
    expect(either.isRight(made) && [isText(made.right), textOfKey(made.right)]).toEqual([true, text])
  })

  it('bytes that are not UTF-8 are no text, and their text has U+FFFD', () => {
    const strange = keyOfBytes(Uint8Array.of(0x61, 0xff))
    expect([isText(strange), textOfKey(strange)]).toEqual([false, 'a\uFFFD'])
  })
})

describe('a key as a part of a URL', () => {
  it.each(['', 'a~b', 'a b', '100 %', 'a\u007F', 'grün', byteOrderMark])('%j comes back', (text) => {
    const made = either.toUnion(keyOfText(text)) as ReturnType<typeof key>
    expect(decodePiece(encodePiece(made))).toEqual(either.right(made))
  })

  it.each([' ', '\u007F', 'ü'])('%j must be percent-encoded', (character) => {
    expect(decodePiece(`a${character}`)).toEqual(either.left(expect.stringContaining('percent-encoded')))
  })

  it.each(['!', '~'])('%j need not be', (character) => {
    expect(decodePiece(character)).toEqual(either.right(key(character)))
  })
})
