/*
 * The leader of a `scanMachine` annotates each command with its outcome. Raft's rules never look inside, but every
 * server can take the annotation off, so a member without the `scanMachine` still reads commands and snapshots.
 *
 *   mark (8) | kind (1) | length of the content (4) | content | annotation
 */

const mark = [0xff, 0x72, 0x78, 0x73, 0x9c, 0x3e, 0xd1, 0x06]

export const headerBytes = 13

/** The kinds with their numbers in the log. Those from `State` on hold no command. */
export const Kind = {
  /** A command or a snapshot as its codec has made it. Bytes without the mark are of this kind too. */
  Plain: 0,
  /** A command on its way to a second leader. It may have blocked the first one. */
  Resent: 1,
  Snapshot: 2,
  Applied: 3,
  /** The reducer has thrown or declined. */
  Failed: 4,
  /** The whole state of the leader. */
  State: 5,
  /** An annotation that is too long for one entry goes ahead of it in pieces. */
  FirstPiece: 6,
  Piece: 7,
} as const
export type Kind = (typeof Kind)[keyof typeof Kind]

export const noBytes: Uint8Array = new Uint8Array(0)

const isMarked = (bytes: Uint8Array): boolean => bytes[0] === 0xff && mark.every((byte, i) => bytes[i] === byte)

const contentEnd = (bytes: Uint8Array): number => headerBytes + (bytes[9]! | (bytes[10]! << 8) | (bytes[11]! << 16)) + bytes[12]! * 2 ** 24

export const annotate = (kind: Kind, content: Uint8Array, annotation = noBytes): Uint8Array => {
  const { length } = content
  const bytes = new Uint8Array(headerBytes + length + annotation.length)
  bytes.set([...mark, kind, length, length >>> 8, length >>> 16, length >>> 24])
  bytes.set(content, headerBytes)
  bytes.set(annotation, headerBytes + length)
  return bytes
}

/** A user's own bytes may begin with the mark. They are wrapped then, so that no server takes them for an outcome. */
export const escapeMark = (bytes: Uint8Array): Uint8Array => (isMarked(bytes) ? annotate(Kind.Plain, bytes) : bytes)

export const kindIn = (bytes: Uint8Array): Kind => (isMarked(bytes) ? (bytes[8] as Kind) : Kind.Plain)

export const hasCommand = (bytes: Uint8Array): boolean => kindIn(bytes) < Kind.State

/** The command in an entry, or the state in a snapshot. It is a copy, because a codec may read its whole `buffer`. */
export const contentIn = (bytes: Uint8Array): Uint8Array =>
  isMarked(bytes) ? new Uint8Array(bytes.subarray(headerBytes, contentEnd(bytes))) : bytes

export const annotationIn = (bytes: Uint8Array): Uint8Array => bytes.subarray(contentEnd(bytes))
