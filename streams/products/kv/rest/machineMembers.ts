import { catchError, concat, defer, first, map, type Observable, of, shareReplay, timeout } from 'rxjs'
import { type Configuration, incarnationOf, memberOf, membersOf } from '../../../../src/raft/state/configuration.js'
import { isIncarnation, type NodeId } from '../../../../src/raft/ids.js'
import { nameProblem } from '../../../../src/products/kv/shards/checks.js'
import { mapMembersChange } from '../../../../src/products/kv/shards/duties.js'
import { addressesIn } from '../../../../src/products/kv/shards/map.js'
import type { ShardStep } from '../../../../src/products/kv/shards/steps.js'
import { present } from '../../../base/rx/present.js'
import type { Membership } from '../../../server/contract/membershipRequest.js'
import { isReplicaIn } from '../../../storage/replica.js'
import { membersIn, appliedConfiguration } from '../shards/leading.js'
import type { ShardedServer } from '../shards/shardedServer.js'
import type { Gateway } from '../gateway/gateway.js'
import { type ChangeOutcome, Members, type MembersOptions } from '../gateway/members.js'
import { indeterminate } from '../gateway/outcome.js'
import type { NotRearranged } from '../notRearranged.js'
import type { ReportedStage } from '../reportedStage.js'
import { plainStage } from '../../../server/members/plainStage.js'
import { unreachable } from './newcomers.js'
import { refusedByMap } from './shards.js'
import { unknownEnd$ } from '../shards/rearranging.js'

/**
 * The members of a sharded store are its machines. Each is a member of the map's group. A machine that is added joins
 * the map, and one that is removed leaves it. Who does both gets a new disk.
 */
export const machineMembers = (
  groups: ShardedServer,
  { peers = {}, ...options }: Omit<MembersOptions, 'server' | 'peers'> & { readonly peers?: Readonly<Record<string, string>> },
): Pick<Gateway, 'members' | 'changeMembers' | 'leader'> => {
  const leader = (): string | null => present(groups.raft.leader$)
  const members = new Members({ ...options, server: groups, peers: { changeMembers: () => null } }, leader)
  return {
    leader,
    members: (timeoutMs) => members.list(timeoutMs),
    changeMembers: ({ change, timeoutMs }) => {
      // Each group has a few stages. The change goes on if its client leaves.
      const progress = progressOf(groups, peers, change).pipe(shareReplay({ bufferSize: Infinity, refCount: false }))
      return progress.pipe(
        first(),
        map((first): ChangeOutcome => ({ _tag: 'Begun', first, stage$: progress })),
        timeout({ first: timeoutMs, scheduler: options.scheduler, with: () => of(indeterminate) }),
      )
    },
  }
}

const progressOf = (groups: ShardedServer, peers: Readonly<Record<string, string>>, change: Membership): Observable<ReportedStage> => {
  const { add = [], promote = [], demote = [], remove = [], move = [], force } = change
  const added = add.map((server) => (typeof server === 'string' ? { id: server, learner: false } : server))
  if (promote.length + demote.length + move.length > 0 || added.some(({ learner }) => learner === true)) return of(onlyMachines)
  const isAdded = (id: string): boolean => added.some((server) => server.id === id)
  // Before the first step, so that no part of a refused change is made.
  const [message] = added.flatMap((one) => nameProblem(one.id) ?? unreachable(groups, peers, one, remove) ?? [])
  if (message !== undefined) return of({ _tag: 'NotRearranged', message })
  // A machine that joins again lowers no number of replicas for good.
  const leave = (id: string): Observable<ShardStep> => defer(() => groups.leave(id, { force: force === true || isAdded(id) }))
  // A machine that comes back with a new disk keeps its addresses, which the map forgets when it leaves.
  const configuration = present(groups.raft.configuration$)
  const former = new Map(remove.map((id) => [id, addressesIn((configuration && memberOf(configuration, id as NodeId)) ?? {})]))
  const repaired = configuration && repairedIn(change, configuration)
  const steps =
    repaired !== null
      ? [defer(() => groups.readmit(repaired.id, repaired.incarnation))]
      : [
          ...remove.filter(isAdded).map(leave),
          ...added.map(({ id, ...server }) => defer(() => groups.join({ ...former.get(id), ...addressesIn(server), id }))),
          ...remove.filter((id) => !isAdded(id)).map(leave),
        ]
  return concat(...steps, committed(groups, change)).pipe(catchError((error: unknown) => of(refusedByMap(error))))
}

/**
 * The new replica of the map, if a change names one in the data directory that a machine has. Its other replicas stay.
 */
const repairedIn = ({ add = [], remove = [] }: Membership, configuration: Configuration): { id: string; incarnation: string } | null => {
  const [server] = add
  if (typeof server !== 'object' || add.length > 1 || remove.join() !== server.id) return null
  const { id, incarnation } = server
  const former = incarnationOf(configuration, id as NodeId)
  return isIncarnation(incarnation) && isIncarnation(former) && isReplicaIn(former, incarnation) ? { id, incarnation } : null
}

const onlyMachines: NotRearranged = {
  _tag: 'NotRearranged',
  message:
    'The map of the sharded store says which replicas vote: only add and remove machines. If a machine has moved, start each server with its ' +
    'new addresses in --peers.',
}

/** Emits once, when the map's group has the machines. */
const committed = ({ raft, map$ }: ShardedServer, { add = [], remove = [] }: Membership): Observable<ReportedStage> => {
  const added = add.map((server) => (typeof server === 'string' ? server : server.id))
  return concat(raft.state$, unknownEnd$).pipe(
    first((state) => {
      const configuration = appliedConfiguration(state)
      if (configuration === null) return false
      const ids: ReadonlyArray<string> = membersOf(configuration).map(({ id }) => id)
      const shards = present(map$)
      if (shards === null) return false
      const { promote = [] } = mapMembersChange(shards, membersIn(configuration)) ?? {}
      const isIn = (id: string): boolean => {
        const incarnation = incarnationOf(configuration, id as NodeId)
        const { isNew, mapReplica = incarnation } = shards.machines[id] ?? {}
        return ids.includes(id) && isNew !== true && mapReplica === incarnation && !promote.includes(id)
      }
      return ids.length > 0 && added.every(isIn) && remove.every((id) => added.includes(id) || !ids.includes(id))
    }),
    map(({ log }) => plainStage({ _tag: 'Committed', index: log.configurationIndex, configuration: log.configuration })),
  )
}
