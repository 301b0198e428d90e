import { either } from 'fp-ts'
import { authCodec } from './auth/codec.js'
import { isUsed, noAuth } from './auth/state.js'
import { type BadBytes, KvReader, Writer } from './bytes.js'
import { crc32 } from '../../crc32.js'
import { divisionsCodec, noDivisions } from './division/state.js'
import { checkOrNull, type KeysCheck, keysCheckCodec } from './keysCheck.js'
import { alarmsCodec, allLimits, historyIdOrNull, shardCodec } from './head.js'
import { layoutOf, magic, readImageHeader } from './image.js'
import { type KvLimits, limitsFrom } from './limits.js'
import { allKeys, isDivided } from './part.js'
import { readBody, type SnapshotPart } from './snapshotReading.js'
import { snapshotBody } from './snapshotWriting.js'
import { atOnce } from '../../timeSlices.js'
import { seal, type KvStore } from './store.js'
import { imageReading } from './packed/imageReading.js'
import { blocksLayout } from './packed/imageWriting.js'
import { needsPacking, packingDraft } from './packed/packing.js'

/*
 * The portable snapshot, which every server reads. A large store also has an image (image.ts).
 *
 *   'R' 'X' 'K' 'V'
 *   9, the last hash check or nothing, and the divisions; only since the first division
 *   else 8 and the last hash check; only since the first one
 *   the version of all that follows: 7 since the log has set limits, else 6 if other groups hold some of the keys,
 *                    else 5 since the first user or role was made,
 *                    else 4 since the first lease was granted, else 3 if there are alarms, else 2
 *   the id of the history, or nothing; not in version 1
 *   the alarms; only from version 3 on
 *   appliedIndex  revision  compactRevision
 *   the keys just before compactRevision
 *   for each revision from compactRevision on: its changes, each a key and its value or nothing
 *   the sessions in order of use, each with its remembered answers; the idempotency keys likewise
 *   the leases, in the order in which they were granted; only from version 4 on
 *   the users and roles; only from version 5 on
 *   the shard; only from version 6 on
 *   the limits; only from version 7 on
 *   CRC-32 of all this
 *
 * The current keys are what the changes make of the older ones, so nothing is written twice, and nothing depends on how
 * the store came to be: equal stores give equal bytes on every server. Alarms are rare, and a program that knows none
 * reads the snapshots without them.
 */

const version = 9
const versionWithoutDivisions = 8
const versionWithoutCheck = 7
const versionWithoutLimits = 6
const versionWithoutShard = 5
const versionWithoutAuth = 4
const versionWithoutLeases = 3
const versionWithoutAlarms = 2
const versionWithoutHistory = 1
const checksumBytes = 4
const bytesPerTimeSlice = 64 * 1024

/** Why this version cannot restore a snapshot from these bytes. */
export type SnapshotError =
  /** The bytes do not begin as a snapshot of a key/value store does. */
  | { readonly _tag: 'NoSnapshot' }
  /** This release cannot read the format `version`. Run the release that wrote it, or a later one. */
  | { readonly _tag: 'UnknownSnapshotVersion'; readonly version: number }
  /** The snapshot is incomplete, or its bytes have changed. Take it from another server. */
  | { readonly _tag: 'DamagedSnapshot'; readonly reason: string }

/** A snapshot error as a sentence that says what to do. */
export const snapshotErrorMessage = (error: SnapshotError): string => {
  switch (error._tag) {
    case 'NoSnapshot':
      return 'These bytes are not a snapshot of a key/value store: give the bytes that encodeSnapshot made.'
    case 'UnknownSnapshotVersion':
      return `This snapshot has format ${error.version}, this program reads formats ${versionWithoutHistory} to ${version}: run the version that wrote it, or a newer one.`
    case 'DamagedSnapshot':
      return `The snapshot is damaged: ${error.reason}. Take it from another server.`
  }
}

/**
 * The whole state as bytes: equal stores give equal bytes, on every server. A large store takes long; see
 * `snapshotPieces`.
 */
export const encodeSnapshot = (store: KvStore): Uint8Array => {
  const pieces = [...snapshotPieces(store)]
  const whole = new Uint8Array(pieces.reduce((length, piece) => length + piece.length, 0))
  let at = 0
  for (const piece of pieces) {
    whole.set(piece, at)
    at += piece.length
  }
  return whole
}

/**
 * The same bytes in pieces of up to 256 records or some 64 KiB. A store never changes, so you may wait as long as you
 * like between two pieces.
 */
export function* snapshotPieces(store: KvStore): Generator<Uint8Array, void> {
  const end = new Writer()
  end.word(yield* checkedBody(store))
  yield end.take()
}

/**
 * A number for comparing the whole states, with sessions, of servers that have applied the same entries. It is the
 * CRC-32 of the snapshot.
 */
export const digest = (store: KvStore): number => atOnce(checkedBody(store))

/**
 * The store in a snapshot. It never throws, and reports damaged bytes as a value.
 *
 * @param limits those that differ from the defaults, for a snapshot without limits: the log had set none
 */
export const decodeSnapshot = (bytes: Uint8Array, limits: Partial<KvLimits> = {}): either.Either<SnapshotError, KvStore> =>
  atOnce(snapshotReading(bytes, limits))

/**
 * `decodeSnapshot` in time slices of some hundred records. Other work can run between two time slices. The last one
 * returns the store.
 */
export function* snapshotReading(
  bytes: Uint8Array,
  limits: Partial<KvLimits> = {},
): Generator<void, either.Either<SnapshotError, KvStore>> {
  if (layoutOf(bytes) === blocksLayout) return either.mapLeft(damaged)(yield* imageReading(bytes, limitsFrom(limits)))
  const end = Math.max(0, bytes.length - checksumBytes)
  const reader = new KvReader(bytes.subarray(0, end))
  const itsVersion = readVersion(reader)
  if (either.isLeft(itsVersion)) return itsVersion

  let sum = 0
  for (let at = 0; at < end; at += bytesPerTimeSlice) {
    sum = crc32(bytes.subarray(at, Math.min(at + bytesPerTimeSlice, end)), sum)
    yield
  }
  if (new KvReader(bytes.subarray(end)).word() !== sum) reader.fail('its checksum does not match')

  for (const reading = readStore(reader, itsVersion.right, limits); ; yield) {
    const step = reading.next()
    if (step.done === true) return step.value
    if (reader.sound && isPackedNow(step.value)) yield* packingDraft(step.value.draft)
  }
}

/** A base answers for all of its revision. So if it has some of the keys before the history, it must get the rest. */
const isPackedNow = ({ draft, hasAllKeys }: SnapshotPart): boolean =>
  draft.pending.length === 0 && (needsPacking(draft) || (hasAllKeys && draft.history.base?.revision === draft.revision))

/** Reads the beginning of a snapshot: the version of its format. */
export const readVersion = (reader: KvReader): either.Either<SnapshotError, number> => {
  if (reader.word() !== magic) return either.left({ _tag: 'NoSnapshot' })
  const itsVersion = reader.byte()
  return reader.sound && (itsVersion < versionWithoutHistory || itsVersion > version)
    ? either.left({ _tag: 'UnknownSnapshotVersion', version: itsVersion })
    : either.right(itsVersion)
}

const readCheck = (reader: KvReader, itsVersion: number): KeysCheck | null => {
  if (itsVersion > versionWithoutDivisions) return checkOrNull.read(reader)
  return itsVersion > versionWithoutCheck ? keysCheckCodec.read(reader) : null
}

/** The hash check in the first bytes of a snapshot; null if they have none. */
export const hashCheckIn = (beginning: Uint8Array): KeysCheck | null => {
  const image = new KvReader(beginning)
  const header = readImageHeader(image)
  if (header !== null) return image.sound ? header.hashCheck : null
  const reader = new KvReader(beginning)
  const itsVersion = readVersion(reader)
  const found = either.isLeft(itsVersion) ? null : readCheck(reader, itsVersion.right)
  return reader.sound ? found : null
}

/** Reads the rest of a snapshot, up to its checksum. */
export function* readStore(
  reader: KvReader,
  firstVersion: number,
  limits: Partial<KvLimits>,
): Generator<SnapshotPart, either.Either<SnapshotError, KvStore>> {
  const hashCheck = readCheck(reader, firstVersion)
  const divisions = firstVersion > versionWithoutDivisions ? divisionsCodec.read(reader) : noDivisions
  const itsVersion = firstVersion > versionWithoutCheck ? reader.byte() : firstVersion
  if (itsVersion < versionWithoutHistory || itsVersion > versionWithoutCheck) reader.fail(`no store has the format ${itsVersion}`)
  const historyId = itsVersion > versionWithoutHistory ? historyIdOrNull.read(reader) : null
  const alarms = itsVersion > versionWithoutAlarms ? alarmsCodec.read(reader) : []
  const body = yield* readBody(reader, limitsFrom(limits), itsVersion > versionWithoutLeases, divisions)
  const auth = itsVersion > versionWithoutAuth ? authCodec.read(reader) : noAuth
  const shard = itsVersion > versionWithoutShard ? shardCodec.read(reader) : allKeys
  const areLimitsSet = itsVersion > versionWithoutLimits
  const limitsInForce = areLimitsSet ? allLimits.read(reader) : body.limits
  const draft = { ...body, limits: limitsInForce, areLimitsSet, historyId, alarms, hashCheck, auth, shard, divisions }
  return either.mapLeft(damaged)(reader.done(seal(draft)))
}

const damaged = ({ reason, at }: BadBytes): SnapshotError => ({ _tag: 'DamagedSnapshot', reason: `${reason} (at byte ${at})` })

/** A snapshot without its checksum, in pieces. Returns the checksum. */
export function* checkedBody(store: KvStore): Generator<Uint8Array, number> {
  const header = new Writer()
  header.word(magic)
  const { historyId, alarms, hashCheck, divisions } = store
  if (divisions !== noDivisions) {
    header.byte(version)
    checkOrNull.write(header, hashCheck)
    divisionsCodec.write(header, divisions)
  } else if (hashCheck !== null) {
    header.byte(versionWithoutDivisions)
    keysCheckCodec.write(header, hashCheck)
  }
  const itsVersion = versionFor(store)
  header.byte(itsVersion)
  historyIdOrNull.write(header, historyId)
  if (itsVersion > versionWithoutAlarms) alarmsCodec.write(header, alarms)
  const first = header.take()
  let sum = crc32(first)
  yield first
  for (const piece of snapshotBody(store)) {
    sum = crc32(piece, sum)
    yield piece
  }
  if (itsVersion <= versionWithoutAuth) return sum
  const last = new Writer()
  authCodec.write(last, store.auth)
  if (itsVersion > versionWithoutShard) shardCodec.write(last, store.shard)
  if (itsVersion > versionWithoutLimits) allLimits.write(last, store.limits)
  const piece = last.take()
  yield piece
  return crc32(piece, sum)
}

/** The oldest version that can hold the store, so that older programs can read it for as long as possible. */
const versionFor = ({ areLimitsSet, shard, auth, leases, alarms }: KvStore): number => {
  if (areLimitsSet) return versionWithoutCheck
  if (isDivided(shard)) return versionWithoutLimits
  if (isUsed(auth)) return versionWithoutShard
  if (leases.isUsed) return versionWithoutAuth
  return alarms.length > 0 ? versionWithoutLeases : versionWithoutAlarms
}
