import { either } from 'fp-ts'
import { parseJson } from '../escapedKeys.js'
import { decodeUtf8 } from '../platform.js'
import { annotate, annotationBytesIn, annotationIn, contentIn, escapeMark, headerBytes, kindIn, noBytes } from '../raft/annotated.js'
import * as Kind from '../raft/annotatedKinds.js'
import type { TimeSliced } from '../timeSlices.js'
import { lineFeed } from '../values/rows/byteLines.js'
import { isBytes } from '../values/plain.js'
import { readJson, writeJson } from './annotation.js'
import type { Code } from './code.js'
import { compareSeed, type SeedHistory } from './fields.js'
import { readTable, writeLines } from './keys/stored.js'
import { type KeyTable, noKeys, type Outline, outlineOf, sizeOf } from '../idempotency/table.js'
import { dataOf, firstReplica, readState, type Replica, withNewFields } from './replica.js'
import { isLongJson, jsonInSlices } from './slices.js'

/** The annotation of a snapshot, which stands beside the state. */
interface SnapshotAnnotation extends Pick<Replica, 'origin' | 'pieces' | 'deleted'> {
  readonly seeds: SeedHistory | null
  /** True if the deltas apply to the state as a JSON value, and not to its bytes. */
  readonly isJson: boolean
  /** The lines of the idempotency keys follow this JSON after a line feed, so that readers need not parse them. */
  readonly keys?: Outline
}

/** False if only this server's reducer could have computed the state, and its codec has prevented that. */
export const canSnapshot = ({ stored, value }: Replica): boolean => stored !== undefined || either.isRight(value)

/** A snapshot without idempotency keys. */
export const snapshotOf = <S>(code: Code<S>, replica: Replica<S>, data = dataOf(code, replica)): Uint8Array =>
  replica.isAnnotated ? annotate(Kind.Snapshot, data, writeJson(describe(replica))) : escapeMark(data)

/** True if the state is long, or has idempotency keys, which may be far larger than the state. */
export const needsSlices = ({ stored }: Replica, keys: KeyTable): boolean => keys !== noKeys || isLongJson(stored)

/** A snapshot that does not block its server. */
export function* snapshotInSlices<S>(code: Code<S>, replica: Replica<S>, keys: KeyTable): TimeSliced<Uint8Array> {
  const data = isLongJson(replica.stored) ? yield* jsonInSlices(replica.stored) : dataOf(code, replica)
  if (keys === noKeys) return snapshotOf(code, replica, data)
  const json = writeJson({ ...describe(replica), keys: outlineOf(keys) })
  const room = 1 + sizeOf(keys)
  const snapshot = annotate(Kind.Snapshot, data, json, json.length + room)
  snapshot[snapshot.length - room] = lineFeed
  yield* writeLines(keys, partsOf(snapshot).lines)
  return snapshot
}

const describe = ({ origin, stored, fields, deleted, pieces }: Replica): SnapshotAnnotation => ({
  origin,
  pieces,
  deleted,
  seeds: fields.history,
  isJson: stored !== undefined && !isBytes(stored),
})

export const restoreKeys = (snapshot: Uint8Array): KeyTable => {
  const { keys } = kindIn(snapshot) === Kind.Snapshot ? annotationOf(snapshot) : {}
  return keys === undefined ? noKeys : readTable(keys, partsOf(snapshot).lines)
}

/** Where the annotation begins in a snapshot with this header and size. */
export const annotationStartOf = (header: Uint8Array, size: number): number =>
  kindIn(header) === Kind.Snapshot ? size - annotationBytesIn(header) : size

/** A snapshot for readers, from the start of one with keys. Null if that start ends before the lines of the keys. */
export const withoutKeys = (start: Uint8Array, annotationStart: number): Uint8Array | null => {
  const end = start.indexOf(lineFeed, annotationStart)
  return end === -1 ? null : annotate(Kind.Snapshot, start.subarray(headerBytes, annotationStart), start.subarray(annotationStart, end))
}

export const restoreReplica = <S>(code: Code<S>, snapshot: Uint8Array): Replica<S> => {
  const first = firstReplica(code)
  const data = contentIn(snapshot)
  // Only `value` has such a state, so a field that it hid would be lost.
  const keepingUnknown: Code<S> = { ...code, forReaders: (decode) => decode() }
  if (kindIn(snapshot) !== Kind.Snapshot) return { ...first, origin: 'Reducer', value: readState(keepingUnknown, data, first.fields) }
  const { origin, pieces, deleted, seeds, isJson } = annotationOf(snapshot)
  if (origin === 'Seed') return { ...first, pieces, isAnnotated: true }
  const fields = compareSeed(code.seed, seeds)
  const stored: unknown = isJson ? parseJson(decodeUtf8(data)) : data
  return {
    origin,
    stored: origin === 'Log' ? stored : undefined,
    value: readState(origin === 'Log' ? code : keepingUnknown, stored, fields),
    fields,
    deleted,
    pieces,
    isAnnotated: true,
  }
}

/** The state in a snapshot, as bytes for readers. */
export const stateIn = <S>(code: Code<S>, snapshot: Uint8Array): Uint8Array => {
  const { origin, seeds = null } = kindIn(snapshot) === Kind.Snapshot ? annotationOf(snapshot) : {}
  return origin === 'Seed' ? code.seedData.slice() : withNewFields(code, contentIn(snapshot), compareSeed(code.seed, seeds))
}

const annotationOf = (snapshot: Uint8Array): SnapshotAnnotation => readJson(partsOf(snapshot).json) as SnapshotAnnotation

const partsOf = (snapshot: Uint8Array): { readonly json: Uint8Array; readonly lines: Uint8Array } => {
  const annotation = annotationIn(snapshot)
  const end = annotation.indexOf(lineFeed)
  return end === -1 ? { json: annotation, lines: noBytes } : { json: annotation.subarray(0, end), lines: annotation.subarray(end + 1) }
}
