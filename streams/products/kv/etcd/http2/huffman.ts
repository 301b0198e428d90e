/*
 * The Huffman code of HPACK (RFC 7541, Appendix B). It is canonical: codes of one length follow each other, in the
 * order of their bytes. So the lengths alone say everything.
 */

/** The number of bits of each byte's code: `a` stands for 10, `u` for 30. */
const lengths = Array.from(
  'dnsssssssoussussssssssusssssssss6aacd68baa8b8666555666666678f6cad67777777777777777777777878djde6' +
    'f56565666577666567655677777fbedskmkkmmmnmnnnnnonoomnonnnnlmnmnnomlkmmnnlnmmolmnnllmlnmnnkmmmnmmn' +
    'qqkjmnmpqqqrrqopjlqrrqrollqqsrrrkoklmllnmmppooqnqrqqrrrrrsrrrrrq',
  (digit) => Number.parseInt(digit, 36),
)

/** The codes of one length: the first of them, and the bytes that they stand for. */
interface SameLength {
  readonly first: number
  readonly bytes: ReadonlyArray<number>
}

const byLength: ReadonlyArray<SameLength> = (() => {
  const all: SameLength[] = []
  let first = 0
  for (let length = 0; length <= 30; length++) {
    const bytes = lengths.flatMap((bits, byte) => (bits === length ? [byte] : []))
    all.push({ first, bytes })
    first = (first + bytes.length) * 2
  }
  return all
})()

/** The text that `encoded` stands for, with a letter for each byte; null if that is no code. */
export const decodeHuffman = (encoded: Uint8Array): string | null => {
  const decoded: number[] = []
  let code = 0
  let length = 0
  for (const byte of encoded) {
    for (let bit = 7; bit >= 0; bit--) {
      code = code * 2 + ((byte >> bit) & 1)
      const { first, bytes } = byLength[++length]!
      const found = bytes[code - first]
      if (found !== undefined) {
        decoded.push(found)
        code = length = 0
      } else if (length === 30) return null
    }
  }
  // The last byte is filled up with ones. They are the beginning of a code that no text has.
  const isFilled = length < 8 && code === 2 ** length - 1
  return isFilled ? Buffer.from(decoded).toString('latin1') : null
}
