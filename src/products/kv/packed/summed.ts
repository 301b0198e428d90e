import { crc32 } from '../../../crc32.js'
import { InvariantViolation } from '../../../raft/error.js'
import type { TimeSliced } from '../../../timeSlices.js'
import type { KeyValue } from '../keyValue.js'

/** A block or a long value, with the CRC-32 that it got when it was first packed. */
export interface Summed {
  readonly bytes: Uint8Array
  readonly checksum: number
}

export const summed = (bytes: Uint8Array): Summed => ({ bytes, checksum: crc32(bytes) })

export const isIntact = ({ bytes, checksum }: Summed): boolean => crc32(bytes) === checksum

/** Damaged bytes must not get a new checksum or replace the log, from which a restart makes them anew. */
export const mustBeIntact = (packed: Summed): void => {
  if (isIntact(packed)) return
  const advice = 'Keys have changed in the memory of this server. Check its hardware, and start it again: its disk has the right keys.'
  throw new InvariantViolation('a packed block never changes', advice)
}

/** So many bytes are summed in about a millisecond. */
export const bytesPerTimeSlice = 1 << 20
const maxShortBytes = 1_024

/** True for a version whose value is not copied into its block. */
export const isLong = (kv: KeyValue | null): boolean => kv !== null && kv.value.length > maxShortBytes

/** The long values of one packing. Each is summed once in its life, however many records have it. */
export class LongValues {
  private readonly known = new Map<Uint8Array, Summed>()
  private bytesOfTimeSlice = 0

  /** Notes a value that was packed before. */
  keep(value: Summed): Summed {
    this.known.set(value.bytes, value)
    return value
  }

  of({ value }: KeyValue): Summed {
    return this.known.get(value) ?? this.keep(summed(value))
  }

  /** Does the work of `of` in advance: a block may have hundreds of megabytes of long values. */
  *summing(...versions: ReadonlyArray<KeyValue | null>): TimeSliced<void> {
    for (const kv of versions) {
      if (kv === null || !isLong(kv) || this.known.has(kv.value)) continue
      this.bytesOfTimeSlice += this.of(kv).bytes.length
      if (this.bytesOfTimeSlice < bytesPerTimeSlice) continue
      this.bytesOfTimeSlice = 0
      yield
    }
  }
}
