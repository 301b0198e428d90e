import { of, type SchedulerLike, Subscription } from 'rxjs'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import { messageByteLength } from '../../../../streams/wire/message.js'
import { withThinLinks } from '../../../../streams/testing/simulate/thinLinks.js'
import { cluster, leading, now, type Server } from '../../../server/cluster.js'
import type { Scenario } from './scenario.js'

const ids = ['n1', 'n2', 'n3']
const long = new Uint8Array(200_000)
const leads = ({ role$ }: Server): boolean => now(role$) === 'Leader'

/** A leader steps down because its disk hangs, and goes on talking with a follower over links of 1 Gbit/s. */
const failoverMs = (seed: number, talk: (former: Server, follower: Server) => unknown): number => {
  const { create, network, run, scheduler } = cluster({
    seed,
    server: { tolerateSlowness: true, diskStallMs: 1_000, answer: () => of(long) },
  })
  const hanging = new Set<string>()
  const diskOf = (id: string): SchedulerLike => ({
    now: () => scheduler.now(),
    schedule: (...work: Parameters<SchedulerLike['schedule']>) => (hanging.has(id) ? new Subscription() : scheduler.schedule(...work)),
  })
  const servers = ids.map((id, i) =>
    create(id, {
      network: withThinLinks(network.join(id), { bytesPerMs: () => 125_000, sizeOf: messageByteLength, scheduler }),
      storage: memoryStorage(ids, { scheduler: diskOf(id), writeMs: 1, incarnation: String(i + 1).repeat(32) }),
    }),
  )
  for (const server of servers) server.start()
  run(2_000)
  const former = leading(servers)
  const follower = servers.find((server) => server !== former)!
  const talkWhile = (holds: () => boolean): number => {
    const since = scheduler.now()
    while (holds() && scheduler.now() < 90_000) {
      talk(former, follower)
      follower.readIndex()
      run(100)
    }
    return scheduler.now() - since
  }
  hanging.add(former.id)
  former.propose('never stored')
  talkWhile(() => leads(former))
  return talkWhile(() => !servers.some(leads))
}

/** Even seeds try its long answers, and odd seeds its long questions. */
export const formerLeader: Scenario = {
  name: 'former leader',
  checks: ['late election'],
  run: (seed) => {
    const ms = failoverMs(seed, (former, follower) =>
      (seed % 2 === 0 ? follower.ask(former.id, Uint8Array.of(1)) : former.ask(follower.id, long))!.subscribe(),
    )
    return ms < 1_000 ? [] : [{ check: 'late election', why: `the bytes of a former leader have put off the election for ${ms} ms` }]
  },
}
