import { describe, expect, it } from '@jest/globals'
import { type Incarnation, nodeId } from '../../../src/raft/ids.js'
import { LostMessages } from '../../../streams/network/lostMessages.js'
import { Counts } from '../../../streams/network/tcp/counts.js'
import { Outboxes } from '../../../streams/network/tcp/outboxes.js'
import { VirtualScheduler } from '../../../streams/base/time/heapScheduler.js'
import { incarnationOf, vote } from './cluster.js'

const [n2, n3] = [nodeId('n2'), nodeId('n3')]
const [a, b, c] = ['a', 'b', 'c'].map((digit) => incarnationOf(digit) as Incarnation) as [Incarnation, Incarnation, Incarnation]

describe('the outboxes', () => {
  const made = () => new Outboxes({ maxQueueMessages: 10, maxQueueBytes: 1_000, maxFrameBytes: 20 << 20 })

  it('to a server that is called are those of the call; after it, those of its answers', () => {
    const outboxes = made()
    expect(outboxes.to(n2, null)).toBeUndefined()
    const answer = outboxes.answer({ from: n2, incarnation: a })
    expect(outboxes.to(n2, null)).toBe(answer)
    const call = outboxes.call(n2)
    expect(outboxes.to(n2, a)).toBe(call)
    call.offer(vote('n1', 'n2', 1))
    expect([outboxes.hangUp(n2), outboxes.hangUp(n2), call.size]).toEqual([1, 0, 0])
    expect(outboxes.to(n2, a)).toBe(answer)
  })

  it('to a server that calls are those of the named data directory, otherwise of the latest caller', () => {
    const outboxes = made()
    const [first, second] = [a, b].map((incarnation) => outboxes.answer({ from: n2, incarnation }))
    expect([a, b, c, null].map((named) => outboxes.to(n2, named))).toEqual([first, second, second, second])
    const again = outboxes.answer({ from: n2, incarnation: a })
    expect(outboxes.to(n2, null)).toBe(again)
  })

  it('are forgotten with their connection, but not with a former one of the same caller', () => {
    const outboxes = made()
    const caller = { from: n2, incarnation: a }
    const [former, present] = [outboxes.answer(caller), outboxes.answer(caller)]
    former.offer(vote('n1', 'n2', 1))
    expect([outboxes.forget(caller, former), outboxes.to(n2, null)]).toEqual([1, present])
    expect([outboxes.forget(caller, present), outboxes.to(n2, null)]).toEqual([0, undefined])
  })

  it('report what waits for a server, and nothing waits after `clear`', () => {
    const outboxes = made()
    const both = [outboxes.call(n2), outboxes.answer({ from: n2, incarnation: a })]
    for (const outbox of both) outbox.offer(vote('n1', 'n2', 1))
    const { size, bytes } = outboxes.waitingFor(n2)
    expect([size, bytes]).toEqual([2, both[0]!.bytes + both[1]!.bytes])
    expect(outboxes.waitingFor(n3)).toEqual({ size: 0, bytes: 0 })
    outboxes.clear()
    expect(outboxes.waitingFor(n2)).toEqual({ size: 0, bytes: 0 })
  })
})

it('lost messages are reported once for each server and turn, until the end', () => {
  const scheduler = new VirtualScheduler()
  const lost = new LostMessages(scheduler)
  const reported: unknown[] = []
  lost.unreachable$.subscribe((event) => reported.push('peer' in event && event.peer))
  for (const peer of [n2, n3, n2]) lost.to(peer)
  expect(reported).toEqual([])
  scheduler.runUntil(0)
  lost.to(n2)
  scheduler.runUntil(0)
  expect(reported).toEqual(['n2', 'n3', 'n2'])
  lost.to(n3)
  lost.end()
  scheduler.runUntil(0)
  expect(reported).toHaveLength(3)
})

it('counts are reported by name, in their order, with what waits; a server that is forgotten counts anew', () => {
  const [counts, outboxes] = [new Counts(), new Outboxes({ maxQueueMessages: 10, maxQueueBytes: 1_000, maxFrameBytes: 20 << 20 })]
  let changes = 0
  counts.changed$.subscribe(() => changes++)
  counts.dropped(n2) // It is not known yet.
  counts.of(n3)
  counts.of(n2).framesIn++
  counts.dropped(n2)
  counts.connected(1)
  counts.reject('limit')
  outboxes.call(n2).offer(vote('n1', 'n2', 1))
  const { connections, rejected, peers } = counts.snapshot(outboxes)
  expect([connections, rejected.limit, rejected.frame, changes]).toEqual([1, 1, 0, 2])
  expect(peers).toMatchObject([
    { peer: 'n2', framesIn: 1, dropped: 1, queuedMessages: 1 },
    { peer: 'n3', framesIn: 0, queuedMessages: 0 },
  ])
  counts.forget(n2)
  expect(counts.of(n2)).toMatchObject({ framesIn: 0, dropped: 0, trouble: 'not connected yet' })
})
