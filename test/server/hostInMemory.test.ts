import { describe, expect, it } from '@jest/globals'
import { catchError, from, of } from 'rxjs'
import { createHost } from '../../streams/server/host.js'
import { memoryNetwork } from '../../streams/network/memory/memoryNetwork.js'
import { createRaft, type Raft } from '../../streams/server/createRaft.js'
import { memoryStorage } from '../../streams/storage/memory/memoryStorage.js'
import type { Founders } from '../../streams/storage/hostStorage.js'
import { VirtualScheduler } from '../../streams/base/time/heapScheduler.js'
import { utf8 } from '../../streams/wire/codec.js'
import { seededRandom } from '../virtualTime.js'
import { appliedTexts } from '../given.js'

const ids = ['n1', 'n2', 'n3']

/** Three machines in memory and in virtual time. */
const machines = () => {
  const scheduler = new VirtualScheduler()
  const random = seededRandom(1)
  const network = memoryNetwork({ scheduler, random, delayMs: { min: 1, max: 5 } })
  const hosts = ids.map((id, i) =>
    createHost({ id, network: network.host(id), storage: memoryStorage(ids, { incarnation: `${i}`.repeat(32) }) }),
  )
  const run = (ms: number): void => scheduler.runUntil(scheduler.now() + ms)
  const start = (machine: number, group: number, founders?: Founders): Raft<string> => {
    const raft = createRaft({ ...hosts[machine]!.group(group, founders), codec: utf8, scheduler, random })
    raft.start()
    return raft
  }
  return { network, hosts, start, run, startAll: (group: number, founders?: Founders) => ids.map((_, i) => start(i, group, founders)) }
}

const valueOf = <A>(source: { subscribe(next: (value: A) => void): unknown }): A | undefined => {
  let latest: A | undefined
  source.subscribe((value) => (latest = value))
  return latest
}

const leaderOf = (servers: ReadonlyArray<Raft<string>>): Raft<string> => servers.find(({ role$ }) => valueOf(role$) === 'Leader')!

describe('a host in memory', () => {
  it('runs groups with logs of their own', () => {
    const { startAll, run } = machines()
    const groups = [startAll(0), startAll(7, ids), startAll(8, ids)]
    run(2_000)
    groups.forEach((servers, i) => void leaderOf(servers).propose(`for ${i}`))
    run(500)
    expect(groups.map((servers) => servers.map(appliedTexts))).toEqual([0, 1, 2].map((i) => ids.map(() => [`for ${i}`])))
  })

  it('notifies only the group whose server is away', () => {
    const { startAll, run, network } = machines()
    const [first, second] = [startAll(0), startAll(1, ids)]
    run(2_000)
    for (const server of second) server.kill()
    run(50) // What was in flight is counted too.
    const { absent } = network.stats
    run(1_000)
    expect(network.stats.absent).toBe(absent)
    expect(leaderOf(first)).toBeDefined()
  })

  it('refuses a group that was never here', () => {
    const { start } = machines()
    expect(valueOf(start(0, 3).stopped$)).toMatchObject({ _tag: 'NotBootstrapped', message: expect.stringContaining('Group 3') })
  })

  it('lists its groups, and removes one whose server has stopped', () => {
    const { hosts, start } = machines()
    const [host] = hosts
    const server = start(0, 7, ids)
    expect(valueOf(host!.groups())).toEqual([0, 7])
    const refusal = host!.remove(7).pipe(catchError((error: unknown) => of(error)))
    expect(valueOf(from(refusal))).toMatchObject({ _tag: 'Locked' })
    server.kill()
    host!.remove(7).subscribe()
    expect(valueOf(host!.groups())).toEqual([0])
  })

  it('lets a group come back as a new server: without members, until they admit it again', () => {
    const { hosts, start, startAll, run } = machines()
    const servers = startAll(7, ids)
    run(2_000)
    leaderOf(servers).propose('kept')
    run(500)
    const away = servers.indexOf(servers.find((server) => server !== leaderOf(servers))!)
    const former = valueOf(servers[away]!.state$)!.incarnation
    servers[away]!.kill()
    hosts[away]!.remove(7).subscribe()
    const back = start(away, 7, ids)
    expect(valueOf(back.state$)!.log.configuration).toMatchObject({ voters: [] })
    expect(valueOf(back.state$)!.incarnation).not.toBe(former)
    leaderOf(servers).changeMembership({ remove: [ids[away]!], add: [ids[away]!] })
    run(2_000)
    expect(appliedTexts(back)).toEqual(['kept'])
  })

  it.each([-1, 0.5, 2 ** 32])('refuses the group %p', (group) => {
    expect(() => machines().hosts[0]!.group(group)).toThrow('group')
  })
})
