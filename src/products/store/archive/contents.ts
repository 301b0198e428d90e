import { decodeUtf8, encodeUtf8 } from '../../../platform.js'
import * as shape from '../format/shape.js'
import { decodeEntry } from '../log/entry.js'
import type { CommittedEntry } from '../log/replica.js'
import { lineFeed } from '../../../values/rows/byteLines.js'

/*
 * The contents of an archive's objects, before compression (docs/inside/formats.md). Each begins with a line of JSON.
 * In a base the snapshot follows. In a segment each entry follows as a line `[index,term,length]`, its bytes and a line
 * feed. The decoders throw an error whose message continues a sentence about the object.
 */

const format = 1

/** The CRC-32 of an entry. It is null if the writer knew that entry only through a snapshot. */
const Checksum = shape.nullable(shape.number)

const BaseHeader = shape.type({ cluster: shape.string, index: shape.number, term: shape.number, checksum: Checksum })
/** A restore keeps the cluster version. The bases of releases before 0.9.0 lack it. */
const Versioned = shape.type({ clusterVersion: shape.optional(shape.number) })
export type BaseHeader = shape.TypeOf<typeof BaseHeader> & Partial<shape.TypeOf<typeof Versioned>>

/** Names the entry before the segment's first, so that a reader detects gaps and forks. */
const SegmentHeader = shape.type({ after: shape.number, afterChecksum: Checksum })

const EntryHeader = shape.tuple([shape.number, shape.number, shape.number])

/** A base. With `index` and `data` it is a snapshot. */
export type BaseContents = BaseHeader & { readonly data: Uint8Array }
export type SegmentContents = shape.TypeOf<typeof SegmentHeader> & { readonly entries: ReadonlyArray<CommittedEntry> }

const encodeLine = (value: unknown): Uint8Array => encodeUtf8(`${JSON.stringify(value)}\n`)

export function* encodeBase(header: BaseHeader, snapshot: Iterable<Uint8Array>): Generator<Uint8Array, void> {
  const { cluster, index, term, checksum, clusterVersion } = header
  yield encodeLine({ format, cluster, index, term, checksum, clusterVersion })
  yield* snapshot
}

export function* encodeSegment({ after, afterChecksum, entries }: SegmentContents): Generator<Uint8Array, void> {
  const separator = Uint8Array.of(lineFeed)
  yield encodeLine({ format, after, afterChecksum })
  for (const { index, term, command } of entries) yield* [encodeLine([index, term, command.length]), command, separator]
}

const decodeLine = <T>(codec: shape.Shape<T>, bytes: Uint8Array): readonly [value: T, rest: Uint8Array] => {
  const end = bytes.indexOf(lineFeed) + 1
  const value: unknown = JSON.parse(decodeUtf8(bytes.subarray(0, end)))
  if (!codec.is(value)) throw new Error('it has an invalid header')
  return [value, bytes.subarray(end)]
}

const decodeHeader: typeof decodeLine = (codec, bytes) => {
  const [found] = decodeLine(shape.type({ format: shape.number }), bytes)
  if (found.format !== format) throw new Error(`it has format ${found.format}, which needs a newer release of rxraft`)
  return decodeLine(codec, bytes)
}

export const decodeBase = (bytes: Uint8Array): BaseContents => {
  const [{ cluster, index, term, checksum, clusterVersion }, data] = decodeHeader(
    shape.type({ ...BaseHeader.props, ...Versioned.props }),
    bytes,
  )
  return { cluster, index, term, checksum, clusterVersion, data }
}

export const decodeSegment = (bytes: Uint8Array): SegmentContents => {
  const [{ after, afterChecksum }, body] = decodeHeader(SegmentHeader, bytes)
  const entries: CommittedEntry[] = []
  for (let rest = body; rest.length > 0;) {
    const [[index, term, length], data] = decodeLine(EntryHeader, rest)
    if (data[length] !== lineFeed) throw new Error(`its entry ${index} is incomplete`)
    entries.push({ index, term, command: data.subarray(0, length) })
    rest = data.subarray(length + 1)
  }
  return { after, afterChecksum, entries }
}

/** The leader's time in an entry. Only changes and migrations have one, and only since 0.5.0. */
export const timeOfEntry = ({ command }: CommittedEntry): number | null => {
  const entry = decodeEntry(command)
  return entry?._tag === 'Changes' || entry?._tag === 'Raise' ? (entry.now ?? null) : null
}

/** True for a change or a migration that a leader of 0.4.0 has written. */
export const lacksTime = ({ command }: CommittedEntry): boolean => {
  const entry = decodeEntry(command)
  return (entry?._tag === 'Changes' || entry?._tag === 'Raise') && entry.now === undefined
}
