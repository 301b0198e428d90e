import { expect, it } from '@jest/globals'
import { filter } from 'rxjs'
import type { Message, Network } from '../../../streams/index.js'
import { cluster, leading, seen } from './cluster.js'

/** n3 hears its leader, but the leader never gets the messages of one kind from it. */
const readAtIgnored = (lost: Message['_tag']) => {
  const { create, network, run } = cluster()
  let isIgnored = false
  const mute: Network = (message$, user) => network.join('n3')(message$.pipe(filter(({ _tag }) => !isIgnored || _tag !== lost)), user)
  const servers = [create('n1'), create('n2'), create('n3', { network: mute, electionPriority: 0 })]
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
  return { events, run, leader }
}

it.each(['ReadIndex', 'AppendEntriesReply'] as const)('a read ends after 30 seconds if the leader gets no %s of its server', (lost) => {
  const { events, run, leader } = readAtIgnored(lost)
  run(29_000)
  expect(events).toEqual([])
  run(2_000)
  expect(events).toEqual([{ _tag: 'NotLeader', leader: leader.id }, '|'])
})
