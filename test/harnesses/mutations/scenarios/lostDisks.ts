import { noMembers } from '../../../../src/raft/state/configuration.js'
import { createRaft, type Raft } from '../../../../streams/server/createRaft.js'
import { utf8 } from '../../../../streams/wire/codec.js'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import { memoryNetwork } from '../../../../streams/network/memory/memoryNetwork.js'
import { type MemoryStorage, memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import { seeded } from '../../../../streams/testing/random.js'
import { findings, type Scenario, spread } from './scenario.js'
import { commandsOf } from '../../../given.js'

const roundMs = 3_000
const rounds = 6
const longestMs = 20_000

/** A data directory. */
interface Disk {
  readonly storage: MemoryStorage
  readonly incarnation: string
  /** True if it replaced a lost one and was not admitted again yet. */
  readonly isLost: boolean
}

/**
 * Servers whose disks have names. In each round some of them run, a client writes, and all stop. Between two rounds a
 * disk may be lost and an empty one takes its name; only a minority is lost at any time. An operator admits empty disks
 * again. At the end all servers run, and every acknowledged write must be there. So safety must not depend on the
 * memory of a running process, or on the servers that met.
 */
export const lostDisks: Scenario = {
  name: 'lost disks',
  checks: ['stopped alone', 'lost', 'no service', 'left behind'],
  run: (seed) => {
    const random = seeded(spread(seed))
    const below = (n: number): number => Math.floor(random() * n)
    const ids = ['n1', 'n2', 'n3', 'n4', 'n5'].slice(0, seed % 3 === 0 ? 5 : 3)
    const majority = (ids.length >> 1) + 1
    const scheduler = new VirtualScheduler()
    const { say, violations } = findings()
    let made = 0
    /** The disk that replaces a lost one is made either with `bootstrapToJoin` or like the first ones. */
    const newDisk = (isLost: boolean): Disk => {
      const incarnation = (++made).toString(16).padStart(32, '0')
      return { storage: memoryStorage(isLost && below(2) === 0 ? noMembers : ids, { incarnation }), incarnation, isLost }
    }
    const disks = new Map(ids.map((id) => [id, newDisk(false)]))
    const acknowledged = new Set<string>()

    /** One entry removes the lost disk and adds the empty one as a learner, which votes when it has caught up. */
    const readmit = (servers: ReadonlyArray<Raft<string, undefined>>): void => {
      const lost = servers.find(({ id }) => disks.get(id)!.isLost)
      if (lost === undefined || below(2) === 0) return
      const disk = disks.get(lost.id)!
      const changes = [{ remove: [lost.id], add: [{ id: lost.id, incarnation: disk.incarnation }] }, { promote: [lost.id] }]
      for (const server of servers)
        for (const change of changes)
          server.changeMembership(change).subscribe((stage) => {
            if (stage._tag === 'Committed') disks.set(lost.id, { ...disk, isLost: false })
          })
    }

    /** Runs these servers for a while, with a client that writes. */
    const round = (running: ReadonlyArray<string>, name: string, forMs: number): ReadonlyMap<string, ReadonlyArray<string>> => {
      const network = memoryNetwork({ scheduler, random, delayMs: { min: 1, max: 15 } })
      const servers: Raft<string, undefined>[] = []
      const applied = new Map<string, string[]>()
      for (const id of running) {
        const words: string[] = []
        applied.set(id, words)
        const server = createRaft({ id, network: network.join(id), storage: disks.get(id)!.storage, codec: utf8, scheduler, random })
        commandsOf(server).subscribe(({ command }) => words.push(command))
        server.stopped$.subscribe((reason) => {
          if (reason._tag !== 'Killed') say('stopped alone', `${id}: ${reason._tag}: ${'message' in reason ? reason.message : ''}`)
        })
        servers.push(server)
        server.start()
      }
      const until = scheduler.now() + forMs
      for (let n = 0; scheduler.now() < until; n++) {
        scheduler.runUntil(scheduler.now() + 100)
        if (n % 8 === 7) readmit(servers)
        const word = `${name}/${n}`
        for (const server of servers)
          server.propose(word).subscribe((event) => {
            if (event._tag === 'Applied') acknowledged.add(word)
          })
      }
      for (const server of servers) server.kill()
      return applied
    }

    try {
      for (let n = 0; n < rounds; n++) {
        const size = n === 0 && below(2) === 0 ? ids.length : majority + below(ids.length - majority + 1)
        const running = [...ids].sort(() => random() - 0.5).slice(0, size)
        round(running, String(n), roundMs)
        const lost = [...disks.values()].filter(({ isLost }) => isLost).length
        const victim = ids[below(ids.length)]!
        if (lost < ids.length - majority && below(2) === 0 && !disks.get(victim)!.isLost) disks.set(victim, newDisk(true))
      }
      const before = new Set(acknowledged)
      const applied = round(ids, 'last', longestMs)
      if (acknowledged.size === before.size) say('no service', 'nothing is acknowledged with all servers running')
      const most = new Set([...applied.values()].sort((a, b) => b.length - a.length)[0])
      for (const word of before) if (!most.has(word)) say('lost', `${word} was acknowledged and is not there`)
      for (const [id, words] of applied) {
        const lacks = disks.get(id)!.isLost ? undefined : [...before].find((word) => !words.includes(word))
        if (lacks !== undefined) say('left behind', `${id} does not get ${lacks}`)
      }
    } catch (error) {
      say('stopped alone', (error as Error).message)
    }
    return violations()
  },
}
