import { BehaviorSubject, concat, defer, NEVER, Observable, of, ReplaySubject } from 'rxjs'
import { noMembers } from '../../../src/raft/state/configuration.js'
import type { Lock } from '../../../streams/base/browser/locks.js'
import { memoryNetwork } from '../../../streams/network/memory/memoryNetwork.js'
import { createRaft } from '../../../streams/server/createRaft.js'
import { memoryStorage, type MemoryStorage } from '../../../streams/storage/memory/memoryStorage.js'
import { joinWith, type TabServer } from '../../../streams/replica/tabs/joinTabs.js'
import { founder, type TabResources } from '../../../streams/replica/tabs/resources.js'
import { VirtualScheduler } from '../../../streams/base/time/heapScheduler.js'
import { utf8 } from '../../../streams/wire/codec.js'
import { now, type Options, type Server, shouting } from '../../server/cluster.js'
import { seededRandom } from '../../virtualTime.js'

/** The locks of a site. A test may also take or free some of them by hand. */
export const tabLocks = (...taken: ReadonlyArray<string>) => {
  const locks = new Set(taken)
  const locked = (name: string): Observable<Lock> =>
    new Observable((subscriber) => {
      if (locks.has(name)) return of('taken' as const).subscribe(subscriber)
      locks.add(name)
      subscriber.add(() => locks.delete(name))
      return concat(of('held' as const), NEVER).subscribe(subscriber)
    })
  return { locks, locked, locks$: defer(() => of([...locks])) }
}

/** A browser in virtual time, with the tabs of one site. */
export const browser = () => {
  const scheduler = new VirtualScheduler()
  const random = seededRandom(1)
  const network = memoryNetwork({ scheduler, random, delayMs: { min: 1, max: 2 } })
  const disks = new Map<string, MemoryStorage>()
  const { locked, locks$ } = tabLocks()
  const run = (ms: number): void => scheduler.runUntil(scheduler.now() + ms)

  const storage = (id: string): MemoryStorage => {
    const disk = disks.get(id) ?? memoryStorage(id === founder ? [id] : noMembers, { scheduler })
    disks.set(id, disk)
    return disk
  }

  /** Opens a tab. `memory` is what it kept when it was loaded again, and `around` what it builds around its server. */
  const open = (
    memory: { name: string | null } = { name: null },
    options: Partial<Options> = {},
    around: (server: Server) => TabServer = (server) => server,
  ) => {
    const failed$ = new ReplaySubject<unknown>(1)
    const isVisible$ = new BehaviorSubject(true)
    const servers: Server[] = []
    const resources: TabResources = {
      locked,
      locks$,
      isVisible$,
      lastName: () => memory.name,
      remember: (name) => {
        memory.name = name
      },
      network: (id) => network.join(id),
      storage,
      scheduler,
    }
    const joined = joinWith(resources, (tab) => {
      const server = createRaft<string, string>({ ...tab, codec: utf8, stateMachine: shouting, random, ...options })
      servers.push(server)
      return around(server)
    }).subscribe({ error: (failure: unknown) => failed$.next(failure) })
    return {
      /** All servers that this tab has started. Its own one is the first. */
      servers,
      memory,
      failed$,
      /** The server of this tab. */
      get server(): Server {
        return servers[0]!
      },
      hide: () => isVisible$.next(false),
      show: () => isVisible$.next(true),
      /** The page closes its server, and stays open. */
      leave: () => joined.unsubscribe(),
      /** The user closes the tab. */
      close: () => {
        for (const server of servers) server.kill()
      },
    }
  }
  return { run, open, scheduler }
}

export type Tab = ReturnType<ReturnType<typeof browser>['open']>

/** `n1 of n1 n2`: the leader and the members, as the server of this tab knows them. */
export const clusterOf = ({ server }: Tab): string => {
  const configuration = now(server.configuration$)!
  const voters = configuration._tag === 'Simple' ? configuration.voters.map(({ id }) => id) : ['joint']
  return `${now(server.leader$)} of ${voters.join(' ')}`
}
