import type { KvResult } from './result.js'
import { isUsed } from './auth/state.js'
import { Writer } from './bytes.js'
import { leaseIdCodec, naturalOrNull, usedAtCodec } from './codec.js'
import { writesAt } from './history.js'
import { nextRevision, revision } from './ids.js'
import { serial } from '../service/ids.js'
import { everything } from '../service/key.js'
import { keyValueCodec } from './keyCodec.js'
import type { Write } from './keyValue.js'
import type { LeaseTable } from './leaseTable.js'
import { isDivided } from './part.js'
import { stateAt } from './past.js'
import { resultCodec } from './resultCodec.js'
import type { Clients, RememberedAnswer } from '../service/sessions.js'
import type { KvStore } from './store.js'
import { pagesOf } from './tree.js'

const pieceBytes = 64 * 1024
/** Thousands of small records fit into those bytes, and would take longer than a heartbeat on a busy machine. */
const pieceRecords = 256

/** Writes one piece after another. */
export class PieceWriter extends Writer {
  private records = 0

  /** Counts a record that was written. */
  isFull(): boolean {
    return ++this.records >= pieceRecords || this.length >= pieceBytes
  }

  override take(): Uint8Array {
    this.records = 0
    return super.take()
  }
}

/** The change that a revision makes to a key. */
export const changeCodes = { delete: 0, put: 1, leasedPut: 2 } as const
export const leftCodec = naturalOrNull<number>()

/**
 * A store without header and checksum, in pieces. It takes references to all parts first, because an older store is
 * slower to read.
 */
export function* snapshotBody(store: KvStore): Generator<Uint8Array, void> {
  const { appliedIndex, compactRevision, history } = store
  const base = stateAt(store, revision(compactRevision - 1), everything)
  const hasLeases = store.leases.isUsed || isUsed(store.auth) || isDivided(store.shard) || store.areLimitsSet
  const writeTables = tablesWriter(store, hasLeases)

  const writer = new PieceWriter()
  writer.number(appliedIndex)
  writer.number(store.revision)
  writer.number(compactRevision)
  writer.number(base.size)
  let left = base.size
  for (const page of pagesOf(base, everything)) {
    for (const kv of page) {
      keyValueCodec.write(writer, kv)
      if (writer.isFull()) yield writer.take()
    }
    if ((left -= page.length) === 0) break
    // A page may take long and have few keys.
    yield writer.take()
  }
  for (let r = compactRevision; r <= store.revision; r = nextRevision(r)) {
    const { count, pages } = writesAt(history, r)
    writer.number(count)
    for (const page of pages) {
      for (const write of page) {
        writeChange(writer, write)
        if (writer.isFull()) yield writer.take()
      }
      if (page.length < count) yield writer.take()
    }
  }
  yield* writeTables(writer)
  yield writer.take()
}

/** Takes the sessions, idempotency keys and leases of a store now, and gives the function that writes them later. */
export const tablesWriter = (store: KvStore, hasLeases: boolean): ((writer: PieceWriter) => Generator<Uint8Array, void>) => {
  const [clients, leases] = [clientsInOrder(store.clients), store.leases.leases.inOrderOfUse()]
  return function* (writer) {
    yield* writeClients(writer, clients)
    if (hasLeases) yield* writeLeases(writer, leases)
  }
}

const writeChange = (writer: Writer, { key, kv }: Write): void => {
  writer.key(key)
  writer.byte(kv === null ? changeCodes.delete : kv.lease === undefined ? changeCodes.put : changeCodes.leasedPut)
  if (kv?.lease !== undefined) leaseIdCodec.write(writer, kv.lease)
  if (kv !== null) writer.bytes(kv.value)
}

function* writeLeases(writer: PieceWriter, leases: ReturnType<LeaseTable['leases']['inOrderOfUse']>): Generator<Uint8Array, void> {
  writer.number(leases.size)
  for (const [id, { usedAt: grantedAt, value }] of leases.entries) {
    const { ttlMs, leftMs } = value
    leaseIdCodec.write(writer, id)
    usedAtCodec.write(writer, grantedAt)
    writer.number(ttlMs)
    leftCodec.write(writer, leftMs)
    if (writer.isFull()) yield writer.take()
  }
}

const clientsInOrder = ({ sessions, answers, idempotencyKeys }: Clients<KvResult>) => ({
  sessions: sessions.inOrderOfUse(),
  answers: answers.copy(),
  idempotencyKeys: idempotencyKeys.inOrderOfUse(),
})

function* writeClients(writer: PieceWriter, clients: ReturnType<typeof clientsInOrder>): Generator<Uint8Array, void> {
  const { sessions, answers, idempotencyKeys } = clients
  const writeAnswer = ({ hash, result }: RememberedAnswer<KvResult>): void => {
    writer.word(hash)
    resultCodec.write(writer, result)
  }
  writer.number(sessions.size)
  for (const [session, { usedAt, value: firstUnanswered }] of sessions.entries) {
    writer.number(session)
    writer.number(usedAt)
    writer.number(firstUnanswered)
    const low = { session, serial: firstUnanswered }
    writer.number(answers.forRange(low, { session, serial: serial(Infinity) }, false))
    for (const [call, answer] of answers.entries(low)) {
      if (call.session !== session) break
      writer.number(call.serial)
      writeAnswer(answer)
      if (writer.isFull()) yield writer.take()
    }
    if (writer.isFull()) yield writer.take()
  }
  writer.number(idempotencyKeys.size)
  for (const [name, { usedAt, value }] of idempotencyKeys.entries) {
    writer.key(name)
    usedAtCodec.write(writer, usedAt)
    writeAnswer(value)
    if (writer.isFull()) yield writer.take()
  }
}
