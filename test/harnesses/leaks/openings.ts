import { join } from 'node:path'
import { filter, firstValueFrom, lastValueFrom, NEVER, type Observable, Subscription } from 'rxjs'
import { kvEtcd } from '../../../streams/etcd.js'
import { createHost, createRaft, memoryNetwork, memoryStorage, type Raft } from '../../../streams/index.js'
import { createKvServer, createShardedServer } from '../../../streams/kv.js'
import { directorySink, flightRecorder, kvHttp, openRaft, openStore } from '../../../streams/node.js'
import { createStore } from '../../../streams/store.js'
import { newDirectory } from './replicas.js'
import { stateMachine } from './scan.js'
import { counts, servePages, slices } from './store.js'
import type { Subject } from './table.js'

interface Ending {
  close(): Observable<unknown>
  kill(): void
}

const quick = { heartbeatMs: 50, electionTimeoutMs: { min: 150, max: 200 } }
const inMemory = () => ({ ...quick, id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(['n1']) })
const onDisk = () => ({ ...quick, id: 'n1', peers: 'local', data: newDirectory(), log: null })

const untilLeader = ({ role$ }: Pick<Raft, 'role$'>): Promise<unknown> => firstValueFrom(role$.pipe(filter((role) => role === 'Leader')))

/** Each kind of server, after some use. A program ends its ports by itself, and leaves its other subscriptions. */
const servers: Readonly<Record<string, (ports: Subscription) => Promise<Ending>>> = {
  createRaft: async () => {
    const server = createRaft({ ...inMemory(), stateMachine })
    flightRecorder(server, { directory: newDirectory() }).subscribe()
    server.start()
    await untilLeader(server)
    await server.propose(1).result()
    return server
  },
  openRaft: async () => {
    const server = await openRaft({ ...onDisk(), stateMachine })
    server.outcomes().subscribe()
    server.whileLeading(NEVER).subscribe()
    await server.propose(1, { idempotencyKey: 'key' }).result()
    return server
  },
  createStore: async () => {
    const store = createStore({ ...inMemory(), slices })
    store.start()
    await store.dispatch(counts.added(1)).result()
    return store
  },
  openStore: async (ports) => {
    const store = await openStore({ ...onDisk(), slices, archive: { sink: directorySink(join(newDirectory(), 'archive')) } })
    ports.add(servePages(store).subscribe())
    store.changes().subscribe()
    store.schedule('hourly', { everyMs: 3_600_000 }, () => NEVER).subscribe()
    await store.dispatch(counts.added(1)).result()
    return store
  },
  createKvServer: async (ports) => {
    const server = createKvServer(inMemory())
    ports.add(kvHttp({ server, port: 0 }).subscribe())
    ports.add(kvEtcd({ server, port: 0 }).subscribe())
    server.start()
    await untilLeader(server.raft)
    return server
  },
  createShardedServer: async (ports) => {
    const host = createHost({
      id: 'n1',
      network: memoryNetwork().host('n1'),
      storage: memoryStorage(['n1'], { incarnation: '1'.repeat(32) }),
    })
    const groups = createShardedServer({ ...quick, machines: ['n1'], host })
    ports.add(kvHttp({ server: groups.server(0)!, groups, port: 0 }).subscribe())
    groups.start()
    await untilLeader(groups.raft)
    return groups
  },
}

const endings: Readonly<Record<string, (server: Ending) => unknown>> = {
  closed: (server) => lastValueFrom(server.close(), { defaultValue: null }),
  killed: (server) => server.kill(),
}

export const openings = (): Subject => {
  const rows = Object.entries(servers).flatMap(([name, open]) =>
    Object.entries(endings).map(([how, end]) => {
      const use = async (): Promise<void> => {
        const ports = new Subscription()
        await end(await open(ports))
        ports.unsubscribe()
      }
      return [`${name} ${how}`, use] as const
    }),
  )
  return { tables: [{ name: 'a server that has ended', members: [], rows: Object.fromEntries(rows), repeats: 10 }] }
}
