/* Long answers are made in chunks. The next chunk is made when the socket has taken the one before it. */

/** The characters or bytes that are made and written to a socket at once. */
export const chunkBytes = 64 << 10

/** Joins small pieces, so that each chunk except the last has at least `chunkBytes`. */
export function* inChunksOf(pieces: Iterable<string>): Generator<string> {
  let chunk = ''
  for (const piece of pieces) {
    chunk += piece
    if (chunk.length < chunkBytes) continue
    yield chunk
    chunk = ''
  }
  if (chunk !== '') yield chunk
}

/** Bytes as views of the same memory. */
export function* chunksOf(bytes: Uint8Array): Generator<Uint8Array> {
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
