import { readPacked } from './payload.js'

/*
 * Entries are views of the bytes they were read from, and a view keeps all of those bytes in memory. So a few entries
 * that survive a truncation would keep the whole 64 MiB segment. For this reason each payload is copied once, into
 * blocks of 64 KiB or more. The copy costs little compared with the checksum of the same bytes.
 */

const blockBytes = 1 << 16

/** Returns the bytes from which the packed entries of a record are read. */
export type PayloadPool = (payload: Uint8Array, firstIndex: number) => Uint8Array

/**
 * Copies payloads into blocks of its own. It leaves out the entries up to `snapshotIndex`: the log is about to drop
 * them, and the process would not give the memory of their blocks back.
 */
export const createPayloadPool = (snapshotIndex: number): PayloadPool => {
  let block = new Uint8Array(0)
  let used = 0
  return (payload, firstIndex) => {
    const covered = snapshotIndex + 1 - firstIndex
    if (covered > 0 && covered >= (readPacked(payload)?.length ?? 0)) return payload
    if (payload.length > blockBytes / 4) return new Uint8Array(payload)
    if (used + payload.length > block.length) {
      block = new Uint8Array(blockBytes)
      used = 0
    }
    block.set(payload, used)
    return block.subarray(used, (used += payload.length))
  }
}
