import { defaultIfEmpty, forkJoin, map, type Observable, race, take, timer } from 'rxjs'
import { rootGroup } from '../../../../src/products/kv/part.js'
import { emptyStore } from '../../../../src/products/kv/store.js'
import { anonymousVoters } from '../../../../src/raft/state/configuration.js'
import { mapGroup, type ShardMap } from '../../../../src/products/kv/shards/map.js'
import type { ReplicaStatus } from '../json/replicas.js'
import { shardsOf } from '../json/shards.js'
import { alarmsOf, failureOf } from '../shards/health.js'
import type { ShardedServer } from '../shards/shardedServer.js'
import { present } from '../../../base/rx/present.js'
import type { Metrics } from '../../../server/metrics/metrics.js'
import type { Raft } from '../../../server/contract/raftServer.js'
import { type HttpAnswer, json } from '../../../base/http/answer.js'
import { notRunning } from './refused.js'
import type { HttpContext } from './httpContext.js'
import { metricsText } from './metrics.js'
import { hashAlarmsOf } from './outvoted.js'
import type { Asked } from './route.js'
import { prometheusType } from '../../../server/metrics/prometheusText.js'

/** How long a server that is opening its storage may take to answer its status. */
const metricsWaitMs = 1_000

/** The metrics of those servers that are running. */
const metricsIn = (rafts: ReadonlyArray<Pick<Raft, 'metrics$'>>, { options }: HttpContext): Observable<ReadonlyArray<Metrics>> => {
  const late$ = timer(metricsWaitMs, options.scheduler).pipe(map(() => null))
  return forkJoin(rafts.map(({ metrics$ }) => race(metrics$, late$).pipe(defaultIfEmpty(null), take(1)))).pipe(
    map((all) => all.filter((metrics) => metrics !== null)),
  )
}

/**
 * The state of this server, in numbers. A machine of a sharded store reports that of group 0, or of the map if no
 * replica of group 0 runs there. It adds the map, each of its replicas, and the alarms of all.
 */
export const statusOf = ({ context }: Pick<Asked, 'context'>): Observable<HttpAnswer> => {
  const { options, machine, addresses, gateway } = context
  const root = machine?.server(rootGroup)
  const hasStore = machine === null || (root !== undefined && failureOf(root) === null)
  const { raft } = hasStore ? options.server : machine
  return metricsIn([raft], context).pipe(
    map(([found]) => {
      // Group 0 may run while the store of the map has not started, or has stopped.
      const shards = machine && present(machine.map$)
      if (found === undefined || (machine !== null && shards === null)) return notRunning()
      const { proposals, ...metrics } = found
      const configuration = present(raft.configuration$)
      const neededVotes = configuration === null ? [] : anonymousVoters(configuration)
      const { revision, compactRevision, keys, liveBytes, clients, alarms } = hasStore ? options.server.store() : emptyStore()
      const leaderUrl = metrics.leader === null ? null : addresses.urlOf(metrics.leader)
      const hashAlarms = hashAlarmsOf(context)
      const counts = { revision, compactRevision, keys: keys.size, liveBytes, sessions: clients.sessions.size, alarms, hashAlarms }
      return json(200, {
        ...metrics,
        leaderUrl,
        neededVotes,
        proposals,
        ...counts,
        watches: gateway.counts().watches,
        ...(machine && shards && groupsOf(machine, shards)),
      })
    }),
  )
}

const groupsOf = (machine: ShardedServer, shards: ShardMap) => {
  const servers = [...present(machine.servers$)!.values()].sort((a, b) => a.group - b.group)
  const raftStatusOf = (group: number, raft: Pick<Raft, 'state$' | 'leader$'>) => ({
    group,
    term: present(raft.state$)?.currentTerm ?? 0,
    leader: present(raft.leader$),
  })
  const replicas = servers.map((server): ReplicaStatus => {
    const failure = failureOf(server)
    if (failure !== null) return { group: server.group, term: 0, leader: null, revision: 0, keys: 0, failure }
    const { revision, keys } = server.store()
    return { ...raftStatusOf(server.group, server.raft), revision, keys: keys.size }
  })
  const ofMap: ReplicaStatus = { ...raftStatusOf(mapGroup, machine.raft), revision: 0, keys: 0 }
  return { alarms: alarmsOf(servers), shards: shardsOf(shards), replicas: [ofMap, ...replicas] }
}

/** The metrics of this server, or of all groups on this machine. */
export const metricsOf = ({ context }: Asked): Observable<HttpAnswer> => {
  const { options, machine } = context
  const stores = machine === null ? [options.server] : [...present(machine.servers$)!.values()]
  const rafts = [...stores.map(({ raft }) => raft), ...(machine === null ? [] : [machine.raft])]
  const headers = { 'content-type': prometheusType }
  return metricsIn(rafts, context).pipe(
    map((all) => (all.length === 0 ? notRunning() : { status: 200, headers, body: metricsText(all, stores, context) })),
  )
}
