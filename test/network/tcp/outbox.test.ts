import { describe, expect, it } from '@jest/globals'
import { commandEntry } from '../../../src/raft/state/entry.js'
import { logIndex, messageSeq, nodeId, term } from '../../../src/raft/ids.js'
import type { Message } from '../../../src/raft/messages.js'
import { admit } from '../../../streams/network/inbound.js'
import { FrameReader, frameType, messageIn, readPacked } from '../../../streams/network/tcp/frame.js'
import { Outbox } from '../../../streams/network/tcp/outbox.js'

const append = (seq: number, commandBytes = 100): Message => ({
  _tag: 'AppendEntries',
  from: nodeId('n1'),
  to: nodeId('n2'),
  seq: messageSeq(seq),
  term: term(1),
  leaderId: nodeId('n1'),
  prevLogIndex: logIndex(0),
  prevLogTerm: term(0),
  leaderCommit: logIndex(0),
  entries: [commandEntry(term(1), new Uint8Array(commandBytes))],
})

const limits = { maxQueueMessages: 1_000, maxQueueBytes: 10 << 20, maxFrameBytes: 20 << 20 }

/** The numbers of the messages in a batch. */
const numbers = (bytes: Uint8Array): ReadonlyArray<number> => {
  const found: number[] = []
  new FrameReader(20 << 20).push(bytes, (_, payload) => {
    const event = admit(messageIn(payload))
    if (event._tag === 'Received' && 'seq' in event.message) found.push(event.message.seq)
    return true
  })
  return found
}

/** The frames in these bytes. */
const framesIn = (bytes: Uint8Array) => {
  const found: { readonly type: number; readonly payload: Uint8Array }[] = []
  new FrameReader(20 << 20).push(bytes, (type, payload) => found.push({ type, payload }) > 0)
  return found
}

describe('the outbox', () => {
  it('gives its messages as frames, in order, and is then empty', () => {
    const outbox = new Outbox(limits)
    for (const seq of [1, 2, 3]) outbox.offer(append(seq))
    const batch = outbox.take()!
    expect({ frames: batch.frames, numbers: numbers(batch.bytes) }).toEqual({ frames: 3, numbers: [1, 2, 3] })
    expect([outbox.take(), outbox.size, outbox.bytes]).toEqual([null, 0, 0])
  })

  it('gives at most what one write should hold', () => {
    const outbox = new Outbox(limits)
    for (const seq of [1, 2, 3, 4]) outbox.offer(append(seq, 100_000))
    expect([outbox.take(), outbox.take(), outbox.take()].map((batch) => batch && numbers(batch.bytes))).toEqual([[1, 2, 3], [4], null])
  })

  it('takes a message of any size when it is empty', () => {
    const outbox = new Outbox({ maxQueueMessages: 10, maxQueueBytes: 100, maxFrameBytes: 20 << 20 })
    expect([outbox.offer(append(1, 1_000)), outbox.offer(append(2, 0))]).toEqual([true, false])
    expect(numbers(outbox.take()!.bytes)).toEqual([1])
    expect(outbox.offer(append(3, 1_000))).toBe(true)
  })

  it('gives short messages of every group first, then one long message of each in turn', () => {
    const outbox = new Outbox(limits)
    for (const seq of [1, 2, 3, 4]) outbox.offer(append(seq, 100_000), 7)
    outbox.offer(append(5, 100_000), 8)
    for (const seq of [6, 7]) outbox.offer(append(seq), 9)
    expect([outbox.take(), outbox.take(), outbox.take()].map((batch) => batch && numbers(batch.bytes))).toEqual([
      [6, 7, 1, 5, 2],
      [3, 4],
      null,
    ])
  })

  it('gives the heartbeats of all groups in one frame, before all else, and in the order of each group', () => {
    const outbox = new Outbox(limits)
    const heartbeat = (seq: number): Message => ({ ...append(seq), entries: [] }) as Message
    for (const group of [7, 8, 9]) outbox.offer(heartbeat(group), group)
    outbox.offer(append(1), 7)
    outbox.offer(heartbeat(2), 7)
    const { frames, bytes } = outbox.take()!
    const reported = (message: Uint8Array) => {
      const event = admit(message)
      return event._tag === 'Received' && 'seq' in event.message ? event.message.seq : event._tag
    }
    const [packed, ...others] = framesIn(bytes)
    const read: string[] = []
    expect(readPacked(packed!.payload, (group, message) => read.push(`${group}: ${reported(message)}`))).toBe(true)
    expect(readPacked(packed!.payload.subarray(0, -1), () => undefined)).toBe(false)
    expect([packed!.type, frames]).toEqual([frameType.packed, 3])
    expect([read, others.map(({ payload }) => reported(messageIn(payload)))]).toEqual([
      ['7: 7', '8: 8', '9: 9'],
      [1, 2],
    ])
  })

  it('packs no more than a frame may hold', () => {
    const outbox = new Outbox({ ...limits, maxFrameBytes: 1_000 })
    for (let group = 1; group <= 100; group++) outbox.offer({ ...append(group), entries: [] } as Message, group)
    const lengths: number[] = []
    new FrameReader(1_000).push(outbox.take()!.bytes, (_, payload) => lengths.push(payload.length) > 0)
    expect(Math.max(...lengths)).toBeLessThan(1_000)
    expect(lengths.length).toBeLessThan(100)
  })

  it('has a bound for each group', () => {
    const outbox = new Outbox({ maxQueueMessages: 1, maxQueueBytes: 1_000, maxFrameBytes: 20 << 20 })
    expect([7, 7, 8].map((group) => outbox.offer(append(1), group))).toEqual([true, false, true])
  })

  it('says when it is no longer empty, and only then', () => {
    const outbox = new Outbox(limits)
    let filled = 0
    outbox.filled$.subscribe(() => filled++)
    outbox.offer(append(1))
    outbox.offer(append(2))
    expect(filled).toBe(1)
    outbox.take()
    outbox.offer(append(3))
    expect(filled).toBe(2)
    outbox.clear()
    outbox.offer(append(4))
    expect(filled).toBe(3)
  })
})
