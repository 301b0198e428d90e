import { constants, gunzipSync, gzipSync } from 'node:zlib'
import { concatBytes } from '../../../../src/bytes.js'
import { crc32 } from '../../../../src/crc32.js'
import { atOnce, type TimeSliced } from '../../../../src/timeSlices.js'
import {
  type BaseContents,
  type BaseHeader,
  decodeBase,
  decodeSegment,
  encodeBase,
  encodeSegment,
  lacksTime,
  type SegmentContents,
  timeOfEntry,
} from '../../../../src/products/store/archive/contents.js'
import {
  type ArchiveObject,
  type Base,
  type BaseSummary,
  formatName,
  type Segment,
  type SegmentSummary,
} from '../../../../src/products/store/archive/names.js'
import type { ReplicaState } from '../../../../src/products/store/log/replica.js'
import { inPieces } from '../log/snapshots.js'
import { randomHex } from '../../../storage/disk/randomHex.js'
import { describeThrown } from '../../../base/text/thrown.js'

/* Turns bases and segments into the named, compressed objects of a sink, and back. */

/** An object that is ready for `put`. */
export interface Packed<Described extends ArchiveObject> {
  readonly object: Described
  readonly data: Uint8Array
}

/** The bytes that are compressed or checked in one time slice. */
const sliceBytes = 1 << 18

/** Cuts and joins pieces to about `sliceBytes`. It yields null while it collects them. */
function* resize(pieces: Iterable<Uint8Array>): Generator<Uint8Array | null, void> {
  const collected: Uint8Array[] = []
  let length = 0
  for (const piece of pieces) {
    for (let at = 0; at < piece.length; at += sliceBytes) {
      const part = piece.subarray(at, at + sliceBytes)
      collected.push(part)
      length += part.length
      if (length < sliceBytes) continue
      yield concatBytes(collected.splice(0))
      length = 0
    }
    yield null
  }
  if (length > 0) yield concatBytes(collected)
}

/** Each time slice writes a gzip member of its own. That leaves Node's thread pool to the log. */
function* pack<Summary extends BaseSummary | SegmentSummary>(
  summary: Summary,
  pieces: Iterable<Uint8Array>,
): TimeSliced<{ readonly object: Summary & Pick<ArchiveObject, 'name' | 'bytes' | 'crc'>; readonly data: Uint8Array }> {
  const members: Uint8Array[] = []
  let crc = 0
  for (const piece of resize(pieces)) {
    if (piece !== null) {
      const member = gzipSync(piece, { level: constants.Z_BEST_SPEED })
      members.push(member)
      crc = crc32(member, crc)
    }
    yield
  }
  const data = concatBytes(members)
  const stored = { bytes: data.length, crc }
  return { object: { ...summary, ...stored, name: formatName(summary, stored, randomHex(4)) }, data }
}

/** The name and the contents come from one value of the replica, so they cannot disagree. */
export const packBase = (
  replica: ReplicaState,
  { history, timeMs, ...header }: Omit<BaseHeader, 'index'> & Pick<Base, 'history' | 'timeMs'>,
): TimeSliced<Packed<Base>> => {
  const { appliedIndex: index, version } = replica
  return pack(
    { _tag: 'Base', history, index, version, timeMs },
    encodeBase({ ...header, index }, { [Symbol.iterator]: inPieces(replica).pieces }),
  )
}

/** The segment must have an entry. `timeMs` counts unless its last change has a time. */
export function* packSegment(
  contents: SegmentContents,
  summary: Pick<Segment, 'history' | 'version' | 'commands' | 'timeMs'>,
): TimeSliced<Packed<Segment>> {
  const { after, entries } = contents
  const { index, command } = entries.at(-1)!
  const times: number[] = []
  let endsUntimed = true
  for (const entry of entries) {
    const time = timeOfEntry(entry)
    if (time !== null) times.push(time)
    endsUntimed = time === null && (endsUntimed || lacksTime(entry))
    yield
  }
  const [fromMs = summary.timeMs] = times.sort((a, b) => a - b)
  const timeMs = Math.max(times.at(-1) ?? 0, endsUntimed ? summary.timeMs : 0)
  return yield* pack({ _tag: 'Segment', ...summary, after, index, fromMs, timeMs, checksum: crc32(command) }, encodeSegment(contents))
}

/** Returns true if these are the bytes that were written under the object's name. */
export function* isIntact({ bytes, crc }: ArchiveObject, data: Uint8Array): TimeSliced<boolean> {
  if (!ArrayBuffer.isView(data)) throw new Error("the sink's get must resolve with a Uint8Array")
  let sum = 0
  for (let at = 0; at < data.length; at += sliceBytes) {
    sum = crc32(data.subarray(at, at + sliceBytes), sum)
    yield
  }
  return data.length === bytes && sum === crc
}

const unpack = <Contents>(
  object: ArchiveObject,
  data: Uint8Array,
  decode: (bytes: Uint8Array) => Contents,
  fitsName: (contents: Contents) => boolean,
): Contents => {
  try {
    if (!atOnce(isIntact(object, data))) throw new Error('it is damaged')
    // The memory of many small chunks would not return to the operating system.
    const contents = decode(gunzipSync(data, { chunkSize: Math.max(constants.Z_DEFAULT_CHUNK, data.length) }))
    if (!fitsName(contents)) throw new Error('it holds other entries than its name says')
    return contents
  } catch (cause) {
    throw new Error(`The object ${object.name} cannot be read: ${cause instanceof Error ? cause.message : describeThrown(cause)}.`, {
      cause,
    })
  }
}

/** Throws an error that names the object. */
export const unpackBase = (base: Base, data: Uint8Array): BaseContents =>
  unpack(base, data, decodeBase, ({ index }) => index === base.index)

/** Throws an error that names the object. */
export const unpackSegment = (segment: Segment, data: Uint8Array): SegmentContents =>
  unpack(segment, data, decodeSegment, ({ after, entries }) => after === segment.after && entries.at(-1)?.index === segment.index)
