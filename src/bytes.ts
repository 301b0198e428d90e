/** One array that shares its memory with nothing, so that its receiver may keep, change or transfer it. */
export const joinIntoCopy = (pieces: ReadonlyArray<Uint8Array>): Uint8Array => {
  const whole = new Uint8Array(pieces.reduce((sum, { length }) => sum + length, 0))
  let at = 0
  for (const piece of pieces) {
    whole.set(piece, at)
    at += piece.length
  }
  return whole
}

/** The same bytes, but a single piece is not copied. */
export const concatBytes = (pieces: ReadonlyArray<Uint8Array>): Uint8Array => (pieces.length === 1 ? pieces[0]! : joinIntoCopy(pieces))
