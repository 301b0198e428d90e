import { crc32 } from '../../src/crc32.js'

/*
 * The time of a batch, which its reducers get as `now`. Each try has its own, so the stamp is the last field of the
 * entry, and no part of what makes a retry the same batch.
 */

const [comma, closingBrace] = [0x2c, 0x7d]

/** The text of an entry with the time, if it is a batch. */
export const stamped = (entry: string, now: number): string =>
  entry.startsWith('{"_tag":"Reduce') ? `${entry.slice(0, -1)},"now":${Math.floor(now)}}` : entry

/** The checksum that a stamped entry had before. */
export const unstampedChecksum = (entry: Uint8Array): number =>
  crc32(Uint8Array.of(closingBrace), crc32(entry.subarray(0, entry.lastIndexOf(comma))))
