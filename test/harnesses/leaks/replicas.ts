import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { Agent, createServer, request } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as t from 'io-ts'
import { EMPTY, NEVER } from 'rxjs'
import { askOne } from '../../../cli/replicas/ask.js'
import { refused } from '../../../cli/outcome.js'
import { Timeouts } from '../../../cli/replicas/timeouts.js'
import { present } from '../../../streams/base/rx/present.js'
import type { Raft } from '../../../streams/index.js'
import type { Replica } from '../../../streams/node.js'
import { Request } from '../../../streams/replica/admin/protocol.js'
import { plainSockets } from '../../../streams/network/tcp/sockets.js'
import { freePorts } from '../../e2e/processes.js'
import { briefly, byOpening, firstOf, givenUp, lasting, onlyData, refusable, streamsOf, type Table, until } from './table.js'

/* What a scan, a store and the key/value service have in common. */

export const ids = ['n1', 'n2', 'n3']

/** A census blocks the process, which must cause no election. */
export const patient = { heartbeatMs: 100, electionTimeoutMs: { min: 3_000, max: 4_000 } }

const root = mkdtempSync(join(tmpdir(), 'rxraft-leaks-'))
process.once('exit', () => rmSync(root, { recursive: true, force: true, maxRetries: 10 }))
export const newDirectory = (): string => mkdtempSync(join(root, 'data-'))

export interface Placed<Server> {
  readonly place: string
  readonly server: Server
}

/** The leader, and one follower. */
export const placesIn = async <Server>(
  servers: ReadonlyArray<Server>,
  raftOf: (server: Server) => Pick<Raft, 'id' | 'leader$'>,
): Promise<readonly [Placed<Server>, Placed<Server>]> => {
  await until(() => servers.every((server) => present(raftOf(server).leader$) !== null))
  const leads = (server: Server): boolean => present(raftOf(server).leader$) === raftOf(server).id
  return [
    { place: 'a leader', server: servers.find(leads)! },
    { place: 'a follower', server: servers.find((server) => !leads(server))! },
  ]
}

/** Three replicas on disks and TCP, once all are ready. */
export const openReplicas = async <Server extends Replica>(
  open: (options: { id: string; peers: string; data: string; log: null } & typeof patient) => Promise<Server>,
) => {
  const ports = await freePorts(3)
  const peers = ids.map((id, i) => `${id}=127.0.0.1:${ports[i]}`).join()
  const servers: Server[] = await Promise.all(ids.map((id) => open({ id, peers, data: newDirectory(), log: null, ...patient })))
  await until(() => servers.every((server) => server.health().isReady))
  return { servers, portOf: (server: Server): number => ports[servers.indexOf(server)]! }
}

const agent = new Agent({ keepAlive: true, maxSockets: 1 })

/** Gives the status. The client of a stream hangs up when it has the head of the answer. */
export const send = (port: number, method: string, path: string, body?: string | Uint8Array, isStream = false): Promise<number> =>
  new Promise((resolve, reject) => {
    const asked = request({ host: '127.0.0.1', port, method, path, agent: !isStream && agent }, (response) => {
      response.resume().on('close', () => resolve(response.statusCode!))
      if (isStream) response.destroy()
    })
    asked.on('error', reject).end(body)
  })

export const raftRows = (raft: Raft<unknown, unknown, never>): Table['rows'] => ({
  id: onlyData,
  start: byOpening,
  close: byOpening,
  kill: byOpening,
  snapshot: 'The state machine takes its own snapshots.',
  ...streamsOf(raft, 'state$', 'role$', 'leader$', 'configuration$', 'stateMachineVersion$'),
  ...streamsOf(raft, 'apply$', 'restored$', 'rejected$', 'metrics$', 'inspect$', 'stopped$'),
  'state$ with for await': () => firstOf(raft.state$),
  readIndex: () => refusable(raft.readIndex(lasting).result()),
  'readIndex given up': () => refusable(raft.readIndex(givenUp()).result()),
  read$: () => briefly(raft.read$((index) => index)),
  changeMembership: () => refusable(raft.changeMembership({ remove: ['n9'] }, lasting).result()),
  transferLeadership: () => refusable(raft.transferLeadership('n9', lasting).result()),
  ask: () =>
    briefly(
      raft.ask(
        ids.find((id) => id !== raft.id)!,
        Uint8Array.of(0),
      ) ?? EMPTY,
    ),
  whileLeading: () => briefly(raft.whileLeading(NEVER)),
  changes: () => briefly(raft.changes(lasting)),
})

export const replicaRows = async (replica: Replica): Promise<Table['rows']> => {
  const app = createServer((request, response) => replica.handle(request, response) || replica.handleOperators(request, response))
  await once(app.listen(0, '127.0.0.1'), 'listening')
  const { port } = app.address() as AddressInfo
  return {
    ...streamsOf(replica, 'event$'),
    health: () => replica.health(),
    metrics: () => replica.metrics(),
    backup: () => replica.backup(lasting).toArray(),
    'backup given up': () => replica.backup().destroy(),
    ...Object.fromEntries(['/livez', '/readyz'].map((path) => [`handle ${path}`, () => send(port, 'GET', path)])),
    ...Object.fromEntries(['/metrics', '/other'].map((path) => [`handleOperators ${path}`, () => send(port, 'GET', path)])),
  }
}

/** The requests of the command line. A replica takes few at a time. */
export const adminTable = (name: string, port: number, command: { readonly type: string; readonly payload: string }): Table => {
  const replica = { id: null, address: { host: '127.0.0.1', port } }
  const cluster = { replicas: [replica], sockets: plainSockets, name: undefined, timeouts: new Timeouts(undefined, 1) }
  const requests: ReadonlyArray<Request> = [
    { _tag: 'Status' },
    { _tag: 'Metrics' },
    { _tag: 'Found' },
    { _tag: 'Members' },
    { _tag: 'ChangeMembers', change: { remove: ['n9'] } },
    { _tag: 'Transfer', to: 'n9' },
    { _tag: 'Backup' },
    { _tag: 'BackupSaved' },
    { _tag: 'Activate', version: 1 },
    { _tag: 'State', path: [], range: {}, isStale: false },
    { _tag: 'Follow', prefix: '', withPatches: true },
    { _tag: 'Dispatch', ...command, user: null },
  ]
  const ask = (request: Request): Promise<unknown> => {
    const leaving = request._tag === 'Follow' && { signal: AbortSignal.timeout(20) }
    const question = { request, timeoutMs: null, result: t.unknown, onResult: () => refused('Done', ''), ...leaving }
    return askOne(cluster, replica, { ...question, onOutput: () => Promise.resolve(null) })
  }
  const members = Request.types.map((type) => ('types' in type ? type.types[0] : type).props._tag.value)
  return { name, members, rows: Object.fromEntries(requests.map((request) => [request._tag, () => ask(request)])) }
}

/** Writes until each server has just taken a snapshot. */
export const untilCompacted = async (rafts: ReadonlyArray<Raft<unknown, unknown, never>>, write: () => Promise<unknown>): Promise<void> => {
  for (let i = 0; i < 10; i++) await write()
  await until(() => rafts.every((raft) => present(raft.state$)!.snapshots.taking === null))
}
