import type { Message } from '../../../src/raft/messages.js'
import { Hot } from '../../base/rx/hotInternals.js'
import { messageByteLength, writeMessage } from '../../wire/message.js'
import {
  frameHeaderBytes,
  frameType,
  messageHeaderBytes,
  packedHeaderBytes,
  writeFrameHeader,
  writeMessageHeader,
  writePackedHeader,
} from './frame.js'

export interface OutboxLimits {
  /** The limit for each group. */
  readonly maxQueueMessages: number
  readonly maxQueueBytes: number
  readonly maxFrameBytes: number
}

/** Frames that leave in one write. */
export interface FrameBatch {
  readonly frames: number
  readonly bytes: Uint8Array
}

/** The messages of one group, in their order. */
interface Lane {
  readonly group: number
  readonly messages: Message[]
  bytes: number
  /** So many of them are in the present batch. */
  taken: number
}

/** A batch ends with the first frame that reaches this size. */
const batchBytes = 256 << 10

/** Heartbeats, votes and answers are shorter. They do not wait for longer messages of other groups. */
const shortBytes = 512

/**
 * The queue of messages for one peer. At its bound it drops the newest message, not the oldest. AppendEntries build on
 * each other, so a follower can use the messages before a gap and none after it.
 *
 * Groups are served round-robin, so that no group waits for the queue of another. Heartbeats, votes and answers of all
 * groups go first, in one frame. Then come short messages, then a long one of each group in turn:
 *
 *   group 0   |h A A A|
 *   group 1   |h b A|      h: heartbeat, b: short, A: long      batches: (h h) b A A  A A
 */
export class Outbox {
  /** Emits when the queue was empty and no longer is. */
  readonly filled$ = new Hot<void>()
  /** By group, the one whose turn is next first. Only groups with messages have one. */
  private readonly lanes = new Map<number, Lane>()

  constructor(private readonly limits: OutboxLimits) {}

  get size(): number {
    let size = 0
    for (const { messages } of this.lanes.values()) size += messages.length
    return size
  }

  get bytes(): number {
    let sum = 0
    for (const { bytes } of this.lanes.values()) sum += bytes
    return sum
  }

  /**
   * Adds a message. False if its group's queue is full: the message is dropped. An empty queue takes one of any size.
   */
  offer(message: Message, group = 0): boolean {
    const isFilled = this.lanes.size === 0
    let lane = this.lanes.get(group)
    const bytes = framedByteLength(message)
    if (lane === undefined) this.lanes.set(group, (lane = { group, messages: [], bytes: 0, taken: 0 }))
    else if (lane.messages.length >= this.limits.maxQueueMessages || lane.bytes + bytes > this.limits.maxQueueBytes) return false
    lane.messages.push(message)
    lane.bytes += bytes
    if (isFilled) this.filled$.next()
    return true
  }

  /** Takes the next frames, enough for one large write; null if the queue is empty. */
  take(): FrameBatch | null {
    if (this.lanes.size === 0) return null
    const packed: Framed[] = []
    const framed: Framed[] = []
    let byteLength = 0
    const next = (lane: Lane, frames: Framed[], headerBytes: number): void => {
      const message = lane.messages[lane.taken++]!
      const bytes = messageByteLength(message)
      frames.push({ group: lane.group, message, bytes })
      byteLength += headerBytes + bytes
      lane.bytes -= messageHeaderBytes + bytes
      if (lane.taken === lane.messages.length) this.lanes.delete(lane.group)
    }
    if (this.lanes.size > 1) {
      const fitsMore = (): boolean => byteLength + shortBytes < Math.min(batchBytes, this.limits.maxFrameBytes)
      for (const lane of this.lanes.values()) while (fitsMore() && beginsEmpty(lane)) next(lane, packed, packedHeaderBytes)
      for (const lane of this.lanes.values()) while (byteLength < batchBytes && beginsShort(lane)) next(lane, framed, messageHeaderBytes)
    }
    while (this.lanes.size > 0 && byteLength < batchBytes) {
      const [lane] = this.lanes.values()
      next(lane!, framed, messageHeaderBytes)
      // `next` removes a lane that it has emptied. Any other goes to the end, by being set again.
      if (this.lanes.size > 1 && this.lanes.delete(lane!.group)) this.lanes.set(lane!.group, lane!)
    }
    for (const lane of this.lanes.values()) {
      lane.messages.splice(0, lane.taken)
      lane.taken = 0
    }
    return batchOf(packed, framed, byteLength)
  }

  /** Drops all messages and answers their number. */
  clear(): number {
    const { size } = this
    this.lanes.clear()
    return size
  }
}

interface Framed {
  readonly group: number
  readonly message: Message
  readonly bytes: number
}

/**
 * True for a message without content, such as a heartbeat. Others have frames of their own: a log entry that is kept
 * would keep the whole frame in memory.
 */
const isEmpty = (message: Message): boolean => (message._tag === 'AppendEntries' ? message.entries.length === 0 : empty.has(message._tag))
const empty: ReadonlySet<Message['_tag']> = new Set<Message['_tag']>([
  'AppendEntriesReply',
  'PreVote',
  'PreVoteReply',
  'RequestVote',
  'RequestVoteReply',
  'ReadIndex',
  'ReadIndexReply',
])

const beginsEmpty = ({ messages, taken }: Lane): boolean => taken < messages.length && isEmpty(messages[taken]!)
const beginsShort = ({ messages, taken }: Lane): boolean => taken < messages.length && framedByteLength(messages[taken]!) <= shortBytes

const framedByteLength = (message: Message): number => messageHeaderBytes + messageByteLength(message)

/** `byteLength` is that of all messages with their headers, and without the header of the packed frame. */
const batchOf = (packed: ReadonlyArray<Framed>, framed: ReadonlyArray<Framed>, byteLength: number): FrameBatch => {
  const isPacked = packed.length > 0
  const target = Buffer.allocUnsafe(byteLength + (isPacked ? frameHeaderBytes : 0))
  const packedBytes = packed.reduce((sum, { bytes }) => sum + packedHeaderBytes + bytes, 0)
  let at = isPacked ? writeFrameHeader(frameType.packed, packedBytes, target, 0) : 0
  for (const { group, message, bytes } of packed) at = writeMessage(message, target, writePackedHeader(group, bytes, target, at))
  for (const { group, message, bytes } of framed) at = writeMessage(message, target, writeMessageHeader(group, bytes, target, at))
  return { frames: framed.length + (isPacked ? 1 : 0), bytes: target }
}
