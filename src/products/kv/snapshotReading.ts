import type { KvResult } from './result.js'
import type { KvReader } from './bytes.js'
import { leaseIdCodec, usedAtCodec } from './codec.js'
import type { Divisions } from './division/state.js'
import { type Revision, revision } from './ids.js'
import { serial, sessionId } from '../service/ids.js'
import { keyValueCodec } from './keyCodec.js'
import { type KeyValue, sizeOf } from './keyValue.js'
import { everyKeyHasLease, moveKey } from './leaseTable.js'
import type { KvLimits } from './limits.js'
import { sizeOfResult } from './result.js'
import { resultCodec } from './resultCodec.js'
import type { RememberedAnswer } from '../service/sessions.js'
import { changeCodes, leftCodec } from './snapshotWriting.js'
import { addRevision, change, type Draft, emptyDraft } from './store.js'
import { deleteOf, putOf } from './write.js'

const recordsPerPart = 256
const bytesPerPart = 1 << 20

/**
 * The part of a snapshot that was read so far. Between two time slices a base may replace what the draft has in memory.
 */
export interface SnapshotPart {
  readonly draft: Draft
  /** True when all keys with which the history begins were read. */
  readonly hasAllKeys: boolean
}

/** Reads what `snapshotBody` wrote, as a draft. The reader keeps any fault. */
export function* readBody(reader: KvReader, limits: KvLimits, hasLeases: boolean, { incoming }: Divisions): Generator<SnapshotPart, Draft> {
  const appliedIndex = reader.number()
  const last = revision(reader.number())
  const first = revision(reader.number())
  if (first < 1 || first > last) reader.fail('its revisions do not fit together')

  let [records, bytes] = [0, 0]
  /** Counts a record. True if it ends a time slice. */
  const fillsPart = (size: number): boolean => {
    if (++records < recordsPerPart && (bytes += size) < bytesPerPart) return false
    records = bytes = 0
    return true
  }
  // The keys of a copy have the revisions of the old group.
  const after = revision(Math.max(first, incoming?.position?.revision ?? 0))
  const draft = emptyDraft(limits, appliedIndex, first)
  for (let rest = reader.number(), former = ''; rest > 0 && reader.sound; rest--) {
    const kv = keyValueCodec.read(reader)
    if (kv.key <= former || !isVersionBefore(after, kv)) reader.fail('a key does not fit to those before it')
    draft.keys.set(kv.key, kv, undefined)
    moveKey(draft.leases, null, kv)
    draft.liveBytes += sizeOf(kv)
    former = kv.key
    if (fillsPart(sizeOf(kv))) yield { draft, hasAllKeys: false }
  }
  const part: SnapshotPart = { draft, hasAllKeys: true }
  yield part

  while (draft.revision < last && reader.sound) {
    let endsPart = false
    for (let rest = reader.number(); rest > 0 && reader.sound; rest--) {
      const key = reader.key()
      const former = draft.keys.get(key)
      const code = reader.byte()
      if (code > changeCodes.leasedPut) reader.fail(`no change has the code ${code}`)
      const lease = code === changeCodes.leasedPut ? leaseIdCodec.read(reader) : undefined
      const value = code === changeCodes.delete ? null : reader.bytes()
      if (value !== null) change(draft, putOf(draft, key, value, lease))
      else if (former !== undefined) change(draft, deleteOf(draft, former))
      else reader.fail('a key is deleted that is not there')
      if (!fillsPart(key.length + (value?.length ?? 0) + (former?.value.length ?? 0))) continue
      endsPart = true
      if (rest > 1) yield part
    }
    addRevision(draft)
    // Only whole revisions can be packed.
    if (endsPart) yield part
  }
  for (const _ of readClients(reader, draft)) yield part
  if (hasLeases) for (const _ of readLeases(reader, draft)) yield part
  return draft
}

export function* readLeases(reader: KvReader, { appliedIndex, leases: table }: Draft): Generator<void, void> {
  table.isUsed = true
  for (let rest = reader.number(), former = 0; rest > 0 && reader.sound; rest--) {
    const id = leaseIdCodec.read(reader)
    const grantedAt = usedAtCodec.read(reader)
    if (grantedAt <= former || grantedAt > appliedIndex) reader.fail('a lease does not fit to those before it')
    if (table.leases.get(id) !== undefined) reader.fail('a lease is there twice')
    former = grantedAt
    table.leases.set(id, { usedAt: grantedAt, bytes: 0, value: { ttlMs: reader.number(), leftMs: leftCodec.read(reader) } })
    if (rest % recordsPerPart === 0) yield
  }
  if (!(yield* everyKeyHasLease(table))) reader.fail('a key names a lease that is not there')
}

const isVersionBefore = (first: Revision, { createRevision, modRevision, version: v }: KeyValue): boolean =>
  createRevision >= 1 && createRevision <= modRevision && modRevision < first && v >= 1

export function* readClients(reader: KvReader, { appliedIndex, clients }: Draft): Generator<void, void> {
  const { sessions, idempotencyKeys } = clients
  const readAnswer = (): RememberedAnswer<KvResult> => ({ hash: reader.word(), result: resultCodec.read(reader) })
  const checkUse = (usedAt: number, former: number) => {
    if (usedAt <= former || usedAt > appliedIndex) reader.fail('a last use does not fit to those before it')
  }
  for (let rest = reader.number(), former = 0; rest > 0 && reader.sound; rest--) {
    const session = sessionId(reader.number())
    const usedAt = reader.number()
    const firstUnanswered = serial(reader.number())
    checkUse(usedAt, former)
    if (sessions.get(session) !== undefined) reader.fail('a session is there twice')
    former = usedAt

    let size = 0
    for (let left = reader.number(), below = firstUnanswered - 1; left > 0 && reader.sound; left--) {
      const at = serial(reader.number())
      if (at <= below) reader.fail('a serial does not fit to those before it')
      const answer = readAnswer()
      clients.answers.set({ session, serial: at }, answer, undefined)
      size += sizeOfResult(answer.result)
      below = at
    }
    sessions.set(session, { usedAt, bytes: size, value: firstUnanswered })
    yield
  }
  for (let rest = reader.number(), former = 0; rest > 0 && reader.sound; rest--) {
    const name = reader.key()
    const usedAt = usedAtCodec.read(reader)
    checkUse(usedAt, former)
    if (idempotencyKeys.get(name) !== undefined) reader.fail('an idempotency key is there twice')
    former = usedAt
    const value = readAnswer()
    idempotencyKeys.set(name, { usedAt, bytes: sizeOfResult(value.result), value })
    if (rest % recordsPerPart === 0) yield
  }
}
