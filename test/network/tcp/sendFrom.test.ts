import { expect, it } from '@jest/globals'
import { Socket } from 'node:net'
import { messageSeq, nodeId, term } from '../../../src/raft/ids.js'
import type { PeerCounts } from '../../../streams/network/tcp/counts.js'
import { Outbox } from '../../../streams/network/tcp/outbox.js'
import { sendFrom } from '../../../streams/network/tcp/sendFrom.js'
import { eventLoop } from '../../server/eventLoop.js'

const sender = () => {
  const loop = eventLoop()
  const happened: string[] = []
  const outbox = new Outbox({ maxQueueMessages: 10, maxQueueBytes: 1_000, maxFrameBytes: 1_000 })
  const socket = Object.assign(new Socket(), { write: () => happened.push('write') > 0 })
  sendFrom(outbox, socket, { framesOut: 0, bytesOut: 0 } as PeerCounts, loop.clock)
  const offer = (group = 0) =>
    outbox.offer({ _tag: 'ReadIndex', from: nodeId('n1'), to: nodeId('n2'), seq: messageSeq(1), term: term(1) }, group)

  /** Sends a frame as a timer or a socket would. Says whether it has left before the next callback. */
  const leavesAtOnce = async (afterMs: number) => {
    loop.pass(afterMs)
    offer()
    await Promise.resolve()
    const hasLeft = outbox.size === 0
    loop.turn()
    return hasLeft
  }
  return { ...loop, happened, offer, leavesAtOnce }
}

it.each([
  [100, ['write', 'work', 'work']],
  [49, ['write', 'work', 'work']],
  [10, ['work', 'work', 'write']],
])('frames after a silence of %d ms leave in one write, in the order %j', async (silentMs, order) => {
  const { clock, pass, turn, happened, offer } = sender()
  const work = () => {
    happened.push('work')
    pass(80)
  }
  pass(silentMs)
  clock.schedule(() => {
    offer()
    offer()
  })
  clock.schedule(work)
  clock.schedule(work)
  for (let turns = 0; turns < 5; turns++) await Promise.resolve().then(turn)
  expect(happened).toEqual(order)
})

it('after each stall, the answers leave at once too, although the notice of the lag went first', async () => {
  const { leavesAtOnce } = sender()
  for (const afterMs of [850, 3, 3, 850, 3, 3]) expect(await leavesAtOnce(afterMs)).toBe(true)
})

it('under a steady load, frames wait for the end of the turn, so that they gather', async () => {
  const { leavesAtOnce } = sender()
  const left = []
  for (const afterMs of [100, 10, 10, 10, 10, 10, 10, 10]) left.push(await leavesAtOnce(afterMs))
  expect(left).toEqual([true, true, true, false, false, false, false, false])
})

it('after a silence, the heartbeats of many groups leave in two writes', async () => {
  const { clock, pass, turn, happened, offer } = sender()
  pass(100)
  for (let group = 0; group < 10; group++) clock.schedule(() => offer(group))
  for (let turns = 0; turns < 20; turns++) await Promise.resolve().then(turn)
  expect(happened).toEqual(['write', 'write'])
})
