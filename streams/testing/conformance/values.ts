import { crc32 } from '../../../src/crc32.js'
import type { HardState, Persist, SnapshotPointer, StoreSnapshot, Write } from '../../../src/raft/effect.js'
import { commandEntry, type Entry } from '../../../src/raft/state/entry.js'
import { logIndex, nodeId, term, writeSeq } from '../../../src/raft/ids.js'
import type { Recovered } from '../../../src/raft/state/server.js'

/* Short forms of the values that are written to a storage and found there. */

export const command = (term_: number, text: string): Entry =>
  commandEntry(
    term(term_),
    Uint8Array.from(text, (c) => c.charCodeAt(0)),
  )

export const hardState = (currentTerm: number, votedFor: string | null = null): HardState => ({
  currentTerm: term(currentTerm),
  votedFor: votedFor === null ? null : nodeId(votedFor),
})

/** A write with defaults for everything that does not matter. */
export const persist = (
  write: Partial<{ [Field in keyof Write]: Write[Field] | number }> & { readonly entries?: ReadonlyArray<Entry> } = {},
): Persist => ({
  _tag: 'Persist',
  seq: writeSeq(1),
  write: {
    snapshot: null,
    hardState: null,
    truncateFrom: null,
    firstIndex: logIndex(1),
    entries: [],
    commitIndex: logIndex(0),
    ...write,
  } as Write,
})

export const describeBytes = (bytes: Uint8Array): string => `${bytes.length} bytes with the checksum ${crc32(bytes)}`

const latin1 = (bytes: Uint8Array): string => {
  let text = ''
  for (const byte of bytes) text += String.fromCharCode(byte)
  return text
}

/** A state as plain values for comparison, independent of the log's structure. */
export const plain = ({ currentTerm, votedFor, log, commitIndex, snapshot }: Recovered) => ({
  currentTerm,
  votedFor,
  commitIndex,
  snapshot,
  base: log.base,
  configuration: log.configuration,
  entries: [...log].map(({ term, kind, command }) => [term, kind, latin1(command)] as const),
})

/** The bytes of snapshot `ref`. No two blocks are equal. */
export const snapshotBytes = (ref: number, size: number): Uint8Array => {
  const bytes = new Uint8Array(size)
  for (let i = 0; i < size; i++) bytes[i] = i * 7 + (i >> 8) * 13 + ref
  return bytes
}

/** The snapshot that `pointer` points to, in pieces of `pieceBytes`. */
export const piecesOf = ({ ref, size, base }: SnapshotPointer, pieceBytes = Math.max(1, size)): ReadonlyArray<StoreSnapshot> => {
  const bytes = snapshotBytes(ref, size)
  return Array.from({ length: Math.max(1, Math.ceil(size / pieceBytes)) }, (_, i) => {
    const offset = i * pieceBytes
    return {
      _tag: 'StoreSnapshot',
      from: null,
      ref,
      base,
      offset,
      data: bytes.subarray(offset, offset + pieceBytes),
      last: offset + pieceBytes >= size,
    }
  })
}
