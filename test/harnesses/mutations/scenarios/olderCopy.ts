import { concatMap, from, map } from 'rxjs'
import type { Persist } from '../../../../src/raft/effect.js'
import type { Incarnation } from '../../../../src/raft/ids.js'
import { createRaft, type Raft } from '../../../../streams/server/createRaft.js'
import type { Network } from '../../../../streams/network/network.js'
import { memoryNetwork } from '../../../../streams/network/memory/memoryNetwork.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import type { Storage } from '../../../../streams/storage/storage.js'
import { seeded } from '../../../../streams/testing/random.js'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import { utf8 } from '../../../../streams/wire/codec.js'
import { findings, type Scenario, spread } from './scenario.js'

const ids = ['n1', 'n2', 'n3']
const lookMs = 2_000
/** A heartbeat every 100 ms, and as many messages for everything else. */
const mostSends = 40

/**
 * A follower stops and starts again with an older copy of its data directory. So it lacks entries that it had
 * acknowledged. Its leader must report it, and must not retry at full speed (cockroach#113053). The others go on. The
 * network does not tell the runs of servers, or the copy would not be heard at all (see copies.ts).
 */
export const olderCopy: Scenario = {
  name: 'older copy',
  checks: ['asked at full speed', 'not told', 'no service beside an older copy'],
  run: (seed) => {
    const random = seeded(spread(seed))
    const scheduler = new VirtualScheduler()
    const network = memoryNetwork({ scheduler, random, delayMs: { min: 1, max: 5 } })
    const { say, violations } = findings()
    const written = new Map<string, Persist[]>(ids.map((id) => [id, []]))
    const told: string[] = []
    const sends: string[] = []
    let acknowledged = 0

    const join =
      (id: string): Network =>
      (message$, user) => {
        const { incarnation, configuration$ } = user!
        return network.join(id)(message$, { incarnation, configuration$ })
      }
    const start = (id: string, storage: Storage): Raft<string> => {
      const server = createRaft<string>({ id, network: join(id), storage, codec: utf8, scheduler, random })
      server.rejected$.subscribe(({ reason }) => told.push(reason))
      server.inspect$.subscribe(({ effects }) => {
        for (const effect of effects) if (effect._tag === 'Send' && effect.message._tag === 'AppendEntries') sends.push(effect.message.to)
      })
      server.start()
      return server
    }
    const servers = new Map(ids.map((id) => [id, start(id, recording(diskOf(id), written.get(id)!))]))
    const run = (ms: number): void => {
      scheduler.runUntil(scheduler.now() + ms)
    }
    const write = (count: number): void => {
      for (let n = 0; n < count; n++) {
        for (const server of servers.values())
          server.propose(`word ${n}`).subscribe((event) => {
            if (event._tag === 'Applied') acknowledged++
          })
        run(20)
      }
    }

    run(3_000)
    write(1 + Math.floor(random() * 10))
    const [victim] = ids.filter((id) => roleOf(servers.get(id)!) !== 'Leader')
    const older = written.get(victim!)!.slice()
    write(1 + Math.floor(random() * 10))
    run(500)
    servers.get(victim!)!.kill()
    run(1_000)
    told.length = 0
    servers.set(victim!, start(victim!, holding(victim!, older)))
    run(1_000)
    sends.length = 0
    acknowledged = 0
    write(10)
    run(lookMs)
    const asked = sends.filter((to) => to === victim).length
    if (asked > mostSends) say('asked at full speed', `${victim} was sent ${asked} requests in ${lookMs} ms`)
    if (!told.some((reason) => reason.includes('lacks entries that it acknowledged')))
      say('not told', told.join('; ') || 'nothing was told')
    if (acknowledged === 0) say('no service beside an older copy', 'nothing is acknowledged')
    for (const server of servers.values()) server.kill()
    return violations()
  },
}

const diskOf = (id: string) => memoryStorage(ids, { incarnation: id.replace('n', '').padStart(32, '0') as Incarnation })

/** `storage`, and a record of everything that is written to it. */
const recording = (storage: Storage, written: Persist[]): Storage => ({
  open: () =>
    from(storage.open()).pipe(
      map((disk) => ({
        ...disk,
        write: (batch) => {
          written.push(...batch)
          return disk.write(batch)
        },
      })),
    ),
})

/** A disk of that server after these writes. */
const holding = (id: string, writes: ReadonlyArray<Persist>): Storage => {
  const storage = diskOf(id)
  from(storage.open())
    .pipe(concatMap((disk) => from(disk.write(writes))))
    .subscribe()
    .unsubscribe()
  return storage
}

const roleOf = (server: Raft<string>): string => {
  let role = ''
  server.role$.subscribe((now) => (role = now)).unsubscribe()
  return role
}
