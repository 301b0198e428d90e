import { expect, it } from '@jest/globals'
import { from, map } from 'rxjs'
import { peersOf } from '../../../../streams/products/kv/gateway/peers.js'
import { createKvServer } from '../../../../streams/products/kv/server/kvServer.js'
import type { Network } from '../../../../streams/network/network.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import { seededRandom, virtualTime } from '../../../virtualTime.js'
import { ids, last, record } from '../server/cluster.js'

const withoutRuns =
  (network: Network): Network =>
  (message$, user) =>
    from(network(message$, user)).pipe(
      map((event) => (event._tag === 'Received' ? { _tag: event._tag, message: event.message, incarnation: event.incarnation! } : event)),
    )

it('a follower asks the leader, also over a network that passes on no runs', () => {
  const { scheduler, random, network, run } = virtualTime(seededRandom(1))
  const servers = ids.map((id, i) => {
    const storage = memoryStorage(ids, { incarnation: `${i}`.repeat(32) })
    return createKvServer({ id, network: withoutRuns(network.join(id)), storage, scheduler, random })
  })
  for (const server of servers) server.start()
  run(3_000)
  const leader = servers.find(({ raft }) => last(raft.role$) === 'Leader')!
  const server = servers.find((other) => other !== leader)!
  const transfer$ = peersOf({ server, scheduler }).transfer(leader.id, server.id, null)
  expect(transfer$).not.toBeNull()
  const ends = record(transfer$!).values
  run(1_000)
  expect([ends, last(server.raft.role$)]).toMatchObject([[{ _tag: 'Transferred' }], 'Leader'])
})
