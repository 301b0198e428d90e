import { firstValueFrom, lastValueFrom, type Observable } from 'rxjs'
import { encodeRequest } from '../../../src/products/kv/requestCodec.js'
import { everything } from '../../../src/products/service/key.js'
import { VirtualScheduler } from '../../../streams/base/time/heapScheduler.js'
import { kvEtcd } from '../../../streams/etcd.js'
import { createHost, memoryNetwork, memoryStorage } from '../../../streams/index.js'
import {
  type Client,
  createClient,
  createKvServer,
  createShardedServer,
  type KvServer,
  op,
  type ShardedServer,
} from '../../../streams/kv.js'
import { httpTransport, kvHttp } from '../../../streams/node.js'
import { untilSettled } from '../../products/kv/shards/httpMachines.js'
import { dashboardTable, etcdTable, get, leaseMs, restTable } from './ports.js'
import { ids, patient, placesIn, raftRows, untilCompacted } from './replicas.js'
import {
  briefly,
  byOpening,
  firstOf,
  lasting,
  membersOf,
  onlyData,
  refusable,
  streamsOf,
  type Subject,
  type Table,
  until,
} from './table.js'

const settings = { ...patient, snapshots: { everyEntries: 1 }, limits: { maxHistoryRevisions: 16 } }

const portOf = (listening$: Observable<{ readonly port: number }>): Promise<number> =>
  new Promise((resolve, reject) => listening$.subscribe({ next: ({ port }) => resolve(port), error: reject }))

const urlOf = (port: number): string => `http://127.0.0.1:${port}`

/** A follower sends a client on to the leader, so the client knows all ports, and begins at the first. */
const clientAt = (ports: ReadonlyArray<number>, transport = httpTransport()): Client =>
  createClient({ transport, endpoints: [...new Set(ports)].map(urlOf) })

const lifecycle = { id: onlyData, raft: 'It has a table of its own.', start: byOpening, close: byOpening, kill: byOpening }

const serverRows = (server: KvServer): Table['rows'] => ({
  ...lifecycle,
  group: onlyData,
  ...streamsOf(server, 'store$', 'hashAlarm$'),
  store: () => server.store(),
  hashAlarm: () => server.hashAlarm(),
  isOutvoted: () => server.isOutvoted(),
  space: () => server.space?.(),
  shrink: () => briefly(server.shrink()),
  submit: () => lastValueFrom(server.submit(get)),
  submitAll: () => lastValueFrom(server.submitAll([encodeRequest(get)])),
  watch: () => briefly(server.watch({ range: everything })),
})

const shortLease = { ttlMs: leaseMs, ...lasting }

const held = async (acquiring: Promise<AsyncDisposable>): Promise<void> => (await acquiring)[Symbol.asyncDispose]()

const clientRows = (client: Client, ports: ReadonlyArray<number>): Table['rows'] => ({
  ...streamsOf(client, 'endpoint$'),
  put: () => client.put('a', 'value', lasting),
  append: () => client.append('a', '!', lasting),
  get: () => client.get('a', lasting),
  range: () => client.range('a', lasting),
  scan: () => firstOf(client.scan('a', lasting)),
  delete: () => client.delete('b', lasting),
  deleteRange: () => client.deleteRange('b', lasting),
  deleteIf: () => client.deleteIf('a', { revision: 1, ...lasting }),
  compareAndSet: () => client.compareAndSet('a', 'value', { revision: 1, ...lasting }),
  txn: () => client.txn().then(op.put('a', 'value')).commit(lasting),
  execute: () => lastValueFrom(client.execute(get.command, lasting)),
  load: () => lastValueFrom(client.load([{ key: 'a', value: 'value' }], lasting)),
  watch: () => briefly(client.watch('a', lasting)),
  leaderOf: () => firstValueFrom(client.leaderOf('office', lasting)),
  lease: () => held(client.lease(shortLease).acquire()),
  lock: () => held(client.lock(`lock ${Math.random()}`, shortLease).acquire()),
  campaign: () => held(client.campaign(`office ${Math.random()}`, 'ann', shortLease).acquire()),
  close: async () => {
    const transport = httpTransport()
    const visitor = clientAt(ports, transport)
    await visitor.get('a')
    visitor.close()
    transport.close()
  },
})

export const service = async (): Promise<Subject> => {
  const network = memoryNetwork()
  const servers = ids.map((id) => createKvServer({ ...settings, id, network: network.join(id), storage: memoryStorage(ids) }))
  for (const server of servers) server.start()
  const ports = await Promise.all(servers.map((server) => portOf(kvHttp({ server, port: 0, dashboard: false }))))
  const tables: Table[] = []
  const clients: Client[] = []
  for (const { place, server } of await placesIn(servers, ({ raft }) => raft)) {
    const port = ports[servers.indexOf(server)]!
    const client = clientAt([port, ...ports])
    clients.push(client)
    await client.put('a', 'value')
    const ofRaft = { ...raftRows(server.raft), propose: 'The service appends its own entries.' }
    tables.push(
      { name: `a key/value server at ${place}`, members: membersOf(server), rows: serverRows(server) },
      { name: `the raft of a key/value server at ${place}`, members: membersOf(server.raft), rows: ofRaft },
      { name: `a client at ${place}`, members: membersOf(client), rows: clientRows(client, [port, ...ports]), repeats: 30 },
      restTable(`HTTP at ${place}`, port, false),
      etcdTable(`etcd's port at ${place}`, await portOf(kvEtcd({ server, port: 0 }))),
    )
  }
  // The feed of a dashboard grows for its first minute, so its clock stands still.
  tables.push(dashboardTable(await portOf(kvHttp({ server: servers[0]!, port: 0, scheduler: new VirtualScheduler() }))))
  const rafts = servers.map(({ raft }) => raft)
  return { tables, settle: () => untilCompacted(rafts, () => clients[0]!.put('a', 'value')) }
}

/** A change of the map stays by design, so each of these is refused or given up. */
const machineRows = (machine: ShardedServer): Table['rows'] => {
  const refused = (step$: Observable<unknown>): Promise<unknown> => refusable(lastValueFrom(step$, { defaultValue: null }))
  return {
    ...lifecycle,
    group: onlyData,
    ...streamsOf(machine, 'map$', 'steps$', 'mapAlarm$', 'servers$', 'trouble$'),
    server: () => machine.server(0),
    divide: () => refused(machine.divide('', lasting)),
    callOff: () => refused(machine.callOff('unknown', lasting)),
    join: () => refused(machine.join(machine.id, { signal: AbortSignal.abort() })),
    drain: () => refused(machine.drain('n9', lasting)),
    leave: () => refused(machine.leave('n9', lasting)),
    move: () => refused(machine.move({ group: 99, to: 'n9' }, lasting)),
    recover: () => refused(machine.recover({ group: 99, from: 'n9' }, lasting)),
    readmit: () => refused(machine.readmit('n9', '0'.repeat(32), lasting)),
  }
}

export const shards = async (): Promise<Subject> => {
  const network = memoryNetwork()
  const machines = ids.map((id, i) => {
    const storage = memoryStorage(ids, { incarnation: `${i + 1}`.padStart(32, '0') })
    return createShardedServer({ ...settings, machines: ids, host: createHost({ id, network: network.host(id), storage }) })
  })
  const peers: Record<string, string> = {}
  const ports = await Promise.all(
    machines.map((groups) => portOf(kvHttp({ server: groups.server(0)!, groups, port: 0, peers, dashboard: false }))),
  )
  ids.forEach((id, i) => (peers[id] = urlOf(ports[i]!)))
  for (const machine of machines) machine.start()
  await untilSettled(machines)
  await until(() => machines.every((machine) => machine.server(0)!.store().historyId !== null))
  const tables: Table[] = []
  const clients: Client[] = []
  for (const { place, server: machine } of await placesIn(machines, (machine) => machine.server(0)!.raft)) {
    const port = ports[machines.indexOf(machine)]!
    const client = clientAt([port, ...ports])
    clients.push(client)
    await client.put('a', 'value')
    tables.push(
      { name: `a machine with shards at ${place}`, members: membersOf(machine), rows: machineRows(machine) },
      { name: `a client of shards at ${place}`, members: membersOf(client), rows: clientRows(client, [port, ...ports]), repeats: 30 },
      restTable(`HTTP of shards at ${place}`, port, true),
    )
  }
  const rafts = machines.map((machine) => machine.server(0)!.raft)
  return { tables, settle: () => untilCompacted(rafts, () => clients[0]!.put('a', 'value')) }
}
