import type { LeaderLimit, LeaderRefusal } from '../../src/raft/messages.js'
import { type WireReader, writeName, writeU32 } from './bytes.js'

/* The fields of Propose and ProposeReply that no other message has. */

/** The limits, by their number in `refusal`. */
const limits: ReadonlyArray<readonly [number, LeaderLimit]> = [
  [2, 'maxUncommittedEntries'],
  [3, 'maxUncommittedBytes'],
  [4, 'maxUnapplied'],
  [5, 'maxLogBytes'],
  [6, 'maxPendingWrites'],
]

/** The size of `commands` in bytes: their number, then each after its length. */
export const commandsByteLength = (commands: ReadonlyArray<Uint8Array>): number =>
  commands.reduce((bytes, command) => bytes + 4 + command.length, 4)

export const writeCommands = (commands: ReadonlyArray<Uint8Array>, target: Uint8Array, offset: number): number => {
  writeU32(commands.length, target, offset)
  let at = offset + 4
  for (const command of commands) {
    writeU32(command.length, target, at)
    target.set(command, at + 4)
    at += 4 + command.length
  }
  return at
}

/** The commands, as views of the reader's bytes; null if there are more than `maxCommands`. */
export const readCommands = (reader: WireReader, maxCommands: number): ReadonlyArray<Uint8Array> | null => {
  const count = reader.u32()
  if (count > maxCommands) return null
  const commands: Uint8Array[] = []
  while (commands.length < count && !reader.isBeyond) commands.push(reader.sized(Number.POSITIVE_INFINITY))
  return commands
}

export const refusalByteLength = (refusal: LeaderRefusal | null): number => (refusal?._tag === 'Transferring' ? 2 + refusal.to.length : 1)

export const writeRefusal = (refusal: LeaderRefusal | null, target: Uint8Array, offset: number): number => {
  if (refusal?._tag === 'Transferring') {
    target[offset] = 1
    return writeName(refusal.to, target, offset + 1)
  }
  target[offset] = refusal === null ? 0 : limits.find(([, name]) => name === refusal.limit)![0]
  return offset + 1
}

/** The refusal, or an unknown number. */
export const readRefusal = (reader: WireReader): unknown => {
  const number = reader.u8()
  if (number === 0) return null
  if (number === 1) return { _tag: 'Transferring', to: reader.name() }
  const limit = limits.find(([known]) => known === number)?.[1]
  return limit === undefined ? number : { _tag: 'Overloaded', limit }
}
