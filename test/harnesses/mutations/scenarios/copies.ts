import { interval, map, merge, mergeMap } from 'rxjs'
import { type Incarnation, nodeId } from '../../../../src/raft/ids.js'
import type { Network, NetworkEvent, NetworkUser } from '../../../../streams/network/network.js'
import { memoryNetwork } from '../../../../streams/network/memory/memoryNetwork.js'
import { createRaft, type Raft } from '../../../../streams/server/createRaft.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import { seeded } from '../../../../streams/testing/random.js'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import { utf8 } from '../../../../streams/wire/codec.js'
import { findings, type Scenario, spread } from './scenario.js'

const ids = ['n1', 'n2', 'n3'] as const
type Id = (typeof ids)[number]
const incarnationOf = (id: Id): Incarnation => id.slice(1).padStart(32, '0') as Incarnation

/**
 * A leader and one follower commit a write while the third server is cut off. Then the leader stops, and the follower
 * starts again from an older copy of its disk. The copy and the third server lack the write, so they must elect no
 * leader. With its own disk the follower must be heard again, however often it restarts.
 */
export const copies: Scenario = {
  name: 'copies',
  checks: ['elected by a copy', 'refused with its own disk'],
  run: (seed) => {
    const random = seeded(spread(seed))
    const scheduler = new VirtualScheduler()
    const network = memoryNetwork({ scheduler, random, delayMs: { min: 1, max: 5 } })
    const { say, violations } = findings()
    const disks = new Map(ids.map((id) => [id, memoryStorage(ids, { incarnation: incarnationOf(id) })]))
    const users = new Map<Id, NetworkUser>()
    const servers = new Map<Id, Raft<string>>()

    /** Once a second the others say how much they have written, as the keep-alives of `tcpNetwork` do. */
    const signsOfLife$ = interval(1_000, scheduler).pipe(
      mergeMap(() => [...users]),
      map(([id, { run }]): NetworkEvent => ({ _tag: 'RunHeard', heard: { id: nodeId(id), incarnation: incarnationOf(id), run: run!() } })),
    )
    const join =
      (id: Id): Network =>
      (message$, user) => {
        users.set(id, user!)
        return merge(network.join(id)(message$, user), signsOfLife$)
      }
    const run = (ms: number): void => {
      scheduler.runUntil(scheduler.now() + ms)
    }
    const start = (id: Id): void => {
      const server = createRaft<string>({ id, network: join(id), storage: disks.get(id)!, codec: utf8, scheduler, random })
      servers.set(id, server)
      server.start()
    }
    const stop = (id: Id): void => {
      servers.get(id)!.kill()
      servers.delete(id)
      users.delete(id)
    }
    const restart = (id: Id, times: number): void => {
      for (let n = 0; n < times; n++) {
        if (servers.has(id)) stop(id)
        start(id)
        run(3_000)
      }
    }
    const leader = (): Id | undefined => ids.find((id) => servers.has(id) && roleOf(servers.get(id)!) === 'Leader')
    const write = (): void => {
      const leading = leader()
      if (leading !== undefined) servers.get(leading)!.propose('word').subscribe()
      run(500)
    }
    const upTo = (most: number): number => 1 + Math.floor(random() * most)

    for (const id of ids) start(id)
    run(5_000)
    const first = leader()!
    const [follower, third] = ids.filter((id) => id !== first) as [Id, Id]
    const older = disks.get(follower)!.copy()
    for (let n = upTo(5); n > 0; n--) write()
    restart(follower, upTo(3) - 1)
    run(2_000)

    network.isolate(third)
    write()
    stop(first)
    stop(follower)
    const own = disks.get(follower)!
    disks.set(follower, older)
    network.rejoin(third)
    restart(follower, upTo(4))
    run(5_000)
    if (leader() !== undefined) say('elected by a copy', `${leader()!} leads, and lacks a write that was committed`)

    stop(follower)
    disks.set(follower, own)
    restart(follower, upTo(3))
    run(5_000)
    if (leader() === undefined) say('refused with its own disk', `${follower} has every write, and is not heard`)
    for (const id of servers.keys()) servers.get(id)!.kill()
    return violations()
  },
}

const roleOf = (server: Raft<string>): string => {
  let role = ''
  server.role$.subscribe((now) => (role = now)).unsubscribe()
  return role
}
