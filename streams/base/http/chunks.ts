/* Long answers are made in slices. The next slice is made when the socket has taken the one before it. */

/** The characters or bytes that are made and written to a socket at once. */
export const chunkBytes = 64 << 10

/** Joins small pieces, so that each slice except the last has at least `chunkBytes`. */
export function* inChunksOf(pieces: Iterable<string>): Generator<string> {
  let slice = ''
  for (const piece of pieces) {
    slice += piece
    if (slice.length < chunkBytes) continue
    yield slice
    slice = ''
  }
  if (slice !== '') yield slice
}

/** Bytes as views of the same memory. */
export function* slicesOf(bytes: Uint8Array): Generator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += chunkBytes) yield bytes.subarray(at, at + chunkBytes)
}

/** The pieces of all items, with a comma between two items. */
export function* commaSeparated<T>(items: Iterable<T>, pieces: (item: T) => Iterable<string>): Generator<string> {
  let isFirst = true
  for (const item of items) {
    if (!isFirst) yield ','
    isFirst = false
    yield* pieces(item)
  }
}
