import { expect, it } from '@jest/globals'
import { Socket } from 'node:net'
import { messageSeq, nodeId, term } from '../../../../src/raft/ids.js'
import type { PeerCounts } from '../../../../streams/raft/network/tcp/counts.js'
import { Outbox } from '../../../../streams/raft/network/tcp/outbox.js'
import { sendFrom } from '../../../../streams/raft/network/tcp/sendFrom.js'
import { eventLoop } from '../../server/eventLoop.js'

it.each([
  [100, ['write', 'work', 'work']],
  [49, ['write', 'work', 'work']],
  [10, ['work', 'work', 'write']],
])('frames after a silence of %d ms leave in one write, in the order %j', async (silentMs, order) => {
  const { clock, pass, turn } = eventLoop()
  const happened: string[] = []
  const outbox = new Outbox({ maxQueueMessages: 10, maxQueueBytes: 1_000, maxFrameBytes: 1_000 })
  const socket = Object.assign(new Socket(), { write: () => happened.push('write') > 0 })
  sendFrom(outbox, socket, { framesOut: 0, bytesOut: 0 } as PeerCounts, clock)
  const work = () => {
    happened.push('work')
    pass(80)
  }
  pass(silentMs)
  clock.schedule(() => {
    for (const seq of [1, 2])
      outbox.offer({ _tag: 'ReadIndex', from: nodeId('n1'), to: nodeId('n2'), seq: messageSeq(seq), term: term(1) }, 0)
  })
  clock.schedule(work)
  clock.schedule(work)
  for (let turns = 0; turns < 5; turns++) await Promise.resolve().then(turn)
  expect(happened).toEqual(order)
})
