import type { KvResult } from '../../../../src/products/kv/result.js'
import { BTreeEx } from 'sorted-btree/extended/index.js'
import { Writer } from '../../../../src/products/kv/bytes.js'
import { ascii, type Codec, keyCodec, leaseIdCodec, natural, struct, usedAtCodec } from '../../../../src/products/kv/codec.js'
import type { Serial, SessionId } from '../../../../src/products/service/ids.js'
import { keyOfBytes } from '../../../../src/products/service/key.js'
import type { Lease } from '../../../../src/products/kv/leaseTable.js'
import { resultCodec } from '../../../../src/products/kv/resultCodec.js'
import type { RememberedAnswer, SessionCall } from '../../../../src/products/service/sessions.js'
import { leftCodec } from '../../../../src/products/kv/snapshotWriting.js'
import type { Draft, KvStore } from '../../../../src/products/kv/store.js'
import type { SortedTree } from '../../../../src/products/service/sortedMap.js'
import type { TimeSliced } from '../../../../src/timeSlices.js'
import type { Used } from '../../../../src/products/service/usedTable.js'
import { Damage } from './damage.js'
import type { Database } from './database.js'
import type { Row } from './pages.js'
import { nameOf } from './rowKeys.js'
import { readRow, takeRow } from './row.js'

/* A store's tables of clients and leases. They are in memory, and each change is a row in `others`. */

interface MemoryTable<K, V> {
  /** The first byte of its rows. It must never change. */
  readonly code: number
  readonly of: (store: KvStore) => SortedTree<K, V>
  readonly name: Codec<K>
  readonly value: Codec<V>
  readonly restore: (draft: Draft, name: K, value: V) => void
}

const table = <K, V>(of: MemoryTable<K, V>): MemoryTable<unknown, unknown> => of as MemoryTable<unknown, unknown>

const used = <V>(value: Codec<V>): Codec<Used<V>> => struct<Used<V>>({ usedAt: usedAtCodec, bytes: natural(), value } as never)
const word: Codec<number> = { write: (writer, n) => writer.word(n), read: (reader) => reader.word() }
const answerCodec = struct<RememberedAnswer<KvResult>>({ hash: word, result: resultCodec })

const tables: ReadonlyArray<MemoryTable<unknown, unknown>> = [
  table({
    code: 1,
    of: ({ clients }) => clients.sessions.copy(),
    name: natural<SessionId>(),
    value: used(natural<Serial>()),
    restore: ({ clients }, id, session) => clients.sessions.set(id, session),
  }),
  table({
    code: 2,
    of: ({ clients }) => clients.answers.copy(),
    name: struct<SessionCall>({ session: natural(), serial: natural() }),
    value: answerCodec,
    restore: ({ clients }, call, answer) => clients.answers.set(call, answer, undefined),
  }),
  table({
    code: 3,
    of: ({ clients }) => clients.idempotencyKeys.copy(),
    name: keyCodec,
    value: used(answerCodec),
    restore: ({ clients }, name, answer) => clients.idempotencyKeys.set(name, answer),
  }),
  table({
    code: 4,
    of: ({ leases }) => leases.leases.copy(),
    name: leaseIdCodec,
    value: used(struct<Lease>({ ttlMs: natural(), leftMs: leftCodec })),
    restore: ({ leases }, id, lease) => leases.leases.set(id, lease),
  }),
  table({
    code: 5,
    of: ({ leases }) => leases.keys.copy(),
    name: ascii,
    value: keyCodec,
    restore: ({ leases }, leaseKey, key) => leases.keys.set(leaseKey, key, undefined),
  }),
]

/** The tables of a store as they are now. Later changes of the store copy what they change. */
export type MemoryTables = ReadonlyArray<SortedTree<unknown, unknown>>
export const tablesOf = (store: KvStore): MemoryTables => tables.map(({ of }) => of(store))

const writer = new Writer()

const rowOf = ({ code, name }: MemoryTable<unknown, unknown>, k: unknown): Buffer => {
  name.write(writer, k)
  return Buffer.concat([Buffer.of(code), nameOf(keyOfBytes(writer.take()))])
}

/** The row that says how many rows the tables had at an index. Former releases leave it as it is. */
const countRow = Buffer.of(0xff)

export const writeCount = ({ others }: Database, now: MemoryTables, appliedIndex: number): void => {
  writer.number(appliedIndex)
  writer.number(now.reduce((rows, { size }) => rows + size, 0))
  others.put(countRow, takeRow(writer))
}

/** Each key with a lease has a row, so there may be millions. */
const rowsPerTimeSlice = 1_024

/**
 * Checks the `count` rows of `others` after that of the state: each is whole and has its key, and none is missing.
 * Yields the number of rows so far.
 */
export function* checkingTables(rows: Iterable<Row>, count: number, appliedIndex: number): Generator<number, void> {
  let checked = 0
  for (const { key, value } of rows) {
    const reader = readRow(value)
    if (key.equals(countRow)) {
      if (reader.number() === appliedIndex && reader.number() !== count - 1) throw new Damage('a session or a lease is missing')
    } else if (!tables.some((table) => table.code === key[0] && rowOf(table, table.name.read(reader)).equals(key)))
      throw new Damage('a session or a lease is not where it was written')
    if (++checked % rowsPerTimeSlice === 0) yield checked
  }
}

/** Writes the rows in which `now` differs from `former`. Its cost follows the changes, not the size. */
export const writeTables = ({ others }: Database, former: MemoryTables, now: MemoryTables): void =>
  tables.forEach((table, i) => {
    const { name, value } = table
    const put = (k: unknown, v: unknown): void => {
      name.write(writer, k)
      value.write(writer, v)
      const row = takeRow(writer)
      others.put(rowOf(table, k), row)
    }
    const remove = (k: unknown): void => others.remove(rowOf(table, k))
    BTreeEx.prototype.diffAgainst.call(now[i], former[i] as never, put, remove, put)
  })

/** Puts the rows of all tables into a store that has none. */
export function* readingTables({ others }: Pick<Database, 'others'>, draft: Draft): TimeSliced<void> {
  let read = 0
  for (const { code, name, value, restore } of tables)
    for (const { value: row } of others.getRange({ start: Buffer.of(code), end: Buffer.of(code + 1) })) {
      const reader = readRow(row)
      restore(draft, name.read(reader), value.read(reader))
      if (++read % rowsPerTimeSlice === 0) yield
    }
}
