import { expect, it } from '@jest/globals'
import { filter, type SchedulerLike } from 'rxjs'
import type { Message, Network } from '../../streams/index.js'
import { cluster, leading, seen } from './cluster.js'

/** n3 hears its leader, but the leader never gets the messages of one kind from it. */
const readAtIgnored = (lost: Message['_tag']) => {
  const { create, network, run, scheduler: time } = cluster()
  // The clock of n3 passes a block of the event loop in one jump, and no timer fires in it.
  let blockedMs = 0
  const scheduler: SchedulerLike = { now: () => time.now() + blockedMs, schedule: time.schedule.bind(time) }
  let isIgnored = false
  const mute: Network = (message$, user) => network.join('n3')(message$.pipe(filter(({ _tag }) => !isIgnored || _tag !== lost)), user)
  const servers = [create('n1'), create('n2'), create('n3', { network: mute, electionPriority: 0, scheduler })]
  for (const server of servers) server.start()
  run(3_000)
  isIgnored = true
  const leader = leading(servers)
  // It misses an entry, which the leader sends again only after an answer.
  network.isolate('n3')
  leader.propose('a')
  run(50)
  network.rejoin('n3')
  const events = seen(servers[2]!.readIndex())
  return { events, run, leader, block: (ms: number) => (blockedMs += ms), heed: () => (isIgnored = false) }
}

it.each(['ReadIndex', 'AppendEntriesReply'] as const)('a read ends after 30 seconds if the leader gets no %s of its server', (lost) => {
  const { events, run, leader } = readAtIgnored(lost)
  run(29_000)
  expect(events).toEqual([])
  run(2_000)
  expect(events).toEqual([{ _tag: 'NotLeader', leader: leader.id }, '|'])
})

it.each(['ReadIndex', 'AppendEntriesReply'] as const)('the time of a slow command does not count, with a late %s', (late) => {
  const { events, run, block, heed } = readAtIgnored(late)
  run(1_000)
  block(40_000)
  run(1_000)
  heed()
  run(2_000)
  expect(events).toMatchObject([{ _tag: 'Read' }, '|'])
})
