import type { KvReader } from './bytes.js'
import { type Codec, leaseIdCodec } from './codec.js'
import { type LeaseId, revision } from './ids.js'
import { between, from, isSingle, type Key, type KeyRange, single } from '../service/key.js'
import type { KeyValue } from './keyValue.js'

const codes = { Single: 0, Between: 1, From: 2 } as const

/** A range. Most ranges hold one key, which is then written only once. */
export const keyRangeCodec: Codec<KeyRange> = {
  write: (writer, range) => {
    const kind = range.end === null ? 'From' : isSingle(range) ? 'Single' : 'Between'
    writer.byte(codes[kind])
    writer.key(range.start)
    if (kind === 'Between') writer.key(range.end as Key)
  },
  read: (reader) => {
    const code = reader.byte()
    const start = reader.key()
    if (code === codes.Single) return single(start)
    if (code === codes.From) return from(start)
    if (code !== codes.Between) reader.fail(`no range has the code ${code}`)
    const range = between(start, reader.key())
    if (isSingle(range)) reader.fail('a range of one key has a shorter encoding')
    return range
  },
}

/** No key of a store is empty. So a 0 in place of its length says that a lease comes first. */
const leased = 0

/** Reads what comes before the key of a version. */
export const readLease = (reader: KvReader): LeaseId | undefined => (reader.skip(leased) ? leaseIdCodec.read(reader) : undefined)

/** Every version on a disk and in a snapshot passes here. `struct` would look up each field by its name. */
export const keyValueCodec: Codec<KeyValue> = {
  write: (writer, kv) => {
    if (kv.lease !== undefined) {
      writer.byte(leased)
      leaseIdCodec.write(writer, kv.lease)
    }
    writer.key(kv.key)
    writer.bytes(kv.value)
    writer.number(kv.createRevision)
    writer.number(kv.modRevision)
    writer.number(kv.version)
  },
  read: (reader) => {
    const lease = readLease(reader)
    const kv = {
      key: reader.key(),
      value: reader.bytes(),
      createRevision: revision(reader.number()),
      modRevision: revision(reader.number()),
      version: reader.number(),
    }
    return lease === undefined ? kv : { ...kv, lease }
  },
}
