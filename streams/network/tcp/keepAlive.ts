import { frameOf, frameType } from './frame.js'

/*
 * "I am here", from either end. It also says how many writes are on the sender's disk, so that an older copy of that
 * disk is noticed:
 *
 *   written u64 of group 0, then for each other group: group u32 | written u64
 *
 * Version 4 has only the first number. A sender that does not report its run, and has no other groups, sends nothing.
 */

const groupBytes = 4
const writtenBytes = 8

/** How many writes of a group are on the disk of its server. */
export type Written = readonly [group: number, written: number]

/** Group 0 comes first. Without it there is no other group either. */
export const keepAlive = (groups: ReadonlyArray<Written>): Uint8Array => {
  const payload = Buffer.alloc(groups.length === 0 ? 0 : groups.length * (groupBytes + writtenBytes) - groupBytes)
  let at = 0
  for (const [group, written] of groups) {
    if (group !== 0) at = payload.writeUInt32LE(group, at)
    at = payload.writeBigUInt64LE(BigInt(written), at)
  }
  return frameOf(frameType.alive, payload)
}

/** The content of a keep-alive. Numbers that no server counts to are left out. */
export const writtenIn = (payload: Uint8Array): ReadonlyArray<Written> => {
  const bytes = Buffer.from(payload.buffer, payload.byteOffset, payload.length)
  const groups: Written[] = []
  for (let at = -groupBytes; at + groupBytes + writtenBytes <= bytes.length; at += groupBytes + writtenBytes) {
    const written = Number(bytes.readBigUInt64LE(at + groupBytes))
    if (Number.isSafeInteger(written)) groups.push([at < 0 ? 0 : bytes.readUInt32LE(at), written])
  }
  return groups
}
