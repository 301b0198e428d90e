import { either } from 'fp-ts'
import type { HardState } from '../../../src/raft/effect.js'
import { type Identity, namesOf } from './identity.js'
import { hardStateByteLength, readHardState, writeHardState } from './payload.js'
import { originOf, readRecord, recordHeaderBytes, sealRecord, u48Bytes } from './record.js'

/*
 * A second copy of term and vote, in a file with two slots. Writes alternate between the slots, so a torn write leaves
 * the other one. A slot is a record (record.ts) with a number of its own:
 *
 *   durable u48 | currentTerm u48 | votedFor, ASCII, empty for none
 *
 * `durable` is the durable marker: every write to the log up to this number was on disk. It stands here and not in the
 * log, so that a loss of the log's end does not lose the marker too.
 *
 * A change of term or vote is acknowledged when log and slot are both synced. The two syncs run side by side, and only
 * elections cause them. So the second copy costs nothing in normal work.
 */

export interface Slot {
  readonly number: number
  readonly hardState: HardState
  readonly durable: number
}

/** The slots are so far apart that they never share a sector or a page. */
const slotBytes = 4_096
export const voteFileBytes = 2 * slotBytes

export const slotOffset = (number: number): number => (number % 2) * slotBytes

const originFor = (identity: Identity): number => originOf(['vote', ...namesOf(identity)])

export const encodeSlot = (identity: Identity, { number, hardState, durable }: Slot): Buffer => {
  const slot = Buffer.alloc(recordHeaderBytes + u48Bytes + hardStateByteLength(hardState))
  const end = writeHardState(hardState, slot, slot.writeUIntLE(durable, recordHeaderBytes, u48Bytes))
  sealRecord(slot, 0, end, { kind: 'vote', write: number, last: true, origin: originFor(identity), targetAt: slotOffset(number) })
  return slot
}

/** The newer one of the good slots; null if there is none. */
export const readSlots = (file: Buffer, identity: Identity): Slot | null => {
  const [even, odd] = [0, 1].map((n) => slotAt(file, slotOffset(n), identity))
  if (!even || !odd) return even ?? odd ?? null
  return even.number > odd.number ? even : odd
}

const slotAt = (file: Buffer, at: number, identity: Identity): Slot | null => {
  const record = readRecord(file, at, originFor(identity))
  if (record?.kind !== 'vote' || record.payload.length < u48Bytes) return null
  const hardState = readHardState(record.payload.subarray(u48Bytes))
  return hardState === null ? null : { number: record.write, hardState, durable: record.payload.readUIntLE(0, u48Bytes) }
}

/** True if a server may have `a` after it had `b`: a later term, or a first vote in the same term. */
const isNewer = (a: HardState, b: HardState): boolean =>
  a.currentTerm > b.currentTerm || (a.currentTerm === b.currentTerm && a.votedFor !== null && b.votedFor === null)

export const isSame = (a: HardState, b: HardState): boolean => a.currentTerm === b.currentTerm && a.votedFor === b.votedFor

/**
 * Chooses between term and vote of the log and of the slot. The newer one wins. At worst that vote was never sent. A
 * forgotten vote would be worse: it may be given twice (§5.2). Left with the reason if it is not clear which is newer.
 */
export const reconcile = (log: HardState, logIsTorn: boolean, slot: Slot | null): either.Either<string, HardState> => {
  if (slot === null) {
    // A crash tears only one slot. Here both are damaged, and the torn end of the log may have held a vote.
    return logIsTorn
      ? either.left('neither of its slots is good, and the end of the log is torn, so the last vote is not known')
      : either.right(log)
  }
  const { hardState } = slot
  if (isSame(log, hardState) || isNewer(log, hardState)) return either.right(log)
  return isNewer(hardState, log)
    ? either.right(hardState)
    : either.left(
        `it holds a vote for ${hardState.votedFor ?? 'no server'} in term ${hardState.currentTerm}, and the log one for ${log.votedFor ?? 'no server'}`,
      )
}
