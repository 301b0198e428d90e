import { Writer } from '../../../../src/products/kv/bytes.js'
import { natural, struct } from '../../../../src/products/kv/codec.js'
import { divisionsCodec, noDivisions } from '../../../../src/products/kv/division/state.js'
import type { Revision } from '../../../../src/products/kv/ids.js'
import { checkOrNull, keysCheckCodec } from '../../../../src/products/kv/keysCheck.js'
import { headCodec, type StoreHead } from '../../../../src/products/kv/head.js'
import type { Term } from '../../../../src/raft/ids.js'
import { storageError } from '../../../storage/disk/errors.js'
import type { Database } from './database.js'
import type { Sums } from './record.js'
import { readRow, takeRow } from './row.js'

/** The row that says what a state is. All other rows are true since this one was written. */
export interface StateRow {
  readonly head: StoreHead
  /** The term of the last command. 0: it came in a snapshot, which does not say it. */
  readonly term: Term
  readonly sums: Sums
  /** Older revisions were removed. */
  readonly compacted: Revision
}

/**
 * Format 2 has the last hash check at its end, and format 3 also the divisions. A state without them has format 1,
 * which older releases read.
 */
const format = 3
const row = Buffer.of(0)
const codec = struct<StateRow>({
  head: headCodec,
  term: natural<Term>(),
  sums: struct<Sums>({ keys: natural(), pastBytes: natural() }),
  compacted: natural<Revision>(),
})

export const writeState = ({ others }: Database, state: StateRow): void => {
  const writer = new Writer()
  const { hashCheck = null, divisions = noDivisions } = state.head
  writer.byte(divisions !== noDivisions ? format : hashCheck === null ? 1 : 2)
  codec.write(writer, state)
  if (divisions !== noDivisions) {
    checkOrNull.write(writer, hashCheck)
    divisionsCodec.write(writer, divisions)
  } else if (hashCheck !== null) keysCheckCodec.write(writer, hashCheck)
  others.put(row, takeRow(writer))
}

/** Null if the database was not completed. */
export const readState = ({ others }: Database, file: string): StateRow | null => {
  const bytes = others.getBinary(row)
  return bytes === undefined ? null : decodeState(bytes, file)
}

export const isState = (name: Buffer): boolean => name.equals(row)

export const decodeState = (bytes: Uint8Array, file: string): StateRow => {
  const reader = readRow(bytes)
  const found = reader.byte()
  if (found < 1 || found > format) throw unknownFormat(file, found)
  const state = codec.read(reader)
  if (found === 1) return state
  const more =
    found === 2
      ? { hashCheck: keysCheckCodec.read(reader) }
      : { hashCheck: checkOrNull.read(reader), divisions: divisionsCodec.read(reader) }
  return { ...state, head: { ...state.head, ...more } }
}

const unknownFormat = (file: string, found: number): unknown =>
  storageError(
    'Unsupported',
    `${file} has format ${found}, and this program knows format ${format}: run the version that wrote it, or a newer one.`,
  )
