import { concat, distinctUntilChanged, map, merge, type Observable, type SchedulerLike, skip, timer } from 'rxjs'
import { isOutvoted } from '../../../../src/products/service/hashCheck/hashCheck.js'
import { editionOf } from '../../../../src/products/kv/auth/state.js'
import { rootGroup } from '../../../../src/products/kv/part.js'
import type { Simple } from '../../../../src/raft/state/configuration.js'
import type { Server } from '../../../../src/raft/state/server.js'
import { heirs, type Members, membersChange, successor } from '../../../../src/products/kv/shards/duties.js'
import { groupIn, isStale, type NewMachine, type ShardMap } from '../../../../src/products/kv/shards/map.js'
import { type Report, reported } from '../../../../src/products/kv/shards/reports.js'
import type { KvServer } from '../server/kvServer.js'
import { duringLead } from '../../../server/life/whileLeading.js'
import { present } from '../../../base/rx/present.js'
import { moving } from './moving.js'
import { stepwise } from './stepwise.js'
import { newerUsers, usersFor } from './users.js'

export interface LeadingOptions {
  readonly group: number
  readonly server: KvServer
  /** Replays the present one. */
  readonly map$: Observable<ShardMap>
  /** A machine with its addresses. */
  readonly memberOf: (id: string) => NewMachine
  /** Reports to the map. Completes when it is known here. */
  readonly report: (report: Report) => Observable<unknown>
  readonly maxCommandBytes: number
  readonly scheduler: SchedulerLike
}

/** After a step that may not succeed for long, such as a transfer to a machine that is down. */
const retryMs = 1_000

/**
 * The leader of a group follows the map: it reports the members, takes the users, changes the members, and hands over.
 * One step ends before the next begins. Emits nothing.
 */
export const leading = ({ group, server, map$, memberOf, report, maxCommandBytes, scheduler }: LeadingOptions): Observable<never> => {
  const { raft } = server
  const { handOver, changeMembers } = moving({ server, memberOf, scheduler })
  const slowly = (step$: Observable<unknown>): Observable<unknown> => concat(step$, timer(retryMs, scheduler))

  const dueReports = (shards: ShardMap, { currentTerm: term, log }: Server, { voters: members }: Members): ReadonlyArray<Report> => {
    const settled: Report = { _tag: 'Settled', group, leader: raft.id, term, index: log.configurationIndex, members, epoch: shards.epoch }
    const { historyId, auth } = server.store()
    const held: ReadonlyArray<Report> = historyId === null ? [] : [{ _tag: 'Held', group }]
    const taken: ReadonlyArray<Report> = group === rootGroup ? [] : [{ _tag: 'UsersTaken', group, edition: editionOf(auth) }]
    const users = newerUsers(shards, group, auth, maxCommandBytes)
    return [settled, ...held, ...taken, ...(users === null ? [] : [users])].filter((one) => reported(shards, one) !== shards)
  }

  const next = (): Observable<unknown> | null => {
    const [shards, state] = [present(map$), present(raft.state$)]
    const configuration = state && appliedConfiguration(state)
    if (shards === null || configuration === null || groupIn(shards, group) === undefined) return null
    // A later leader has reported, or the group was bootstrapped again without this replica.
    if (state!.currentTerm < groupIn(shards, group)!.toldAt.term || isStale(groupIn(shards, group)!, raft.id)) return null
    const members = membersIn(configuration)
    const reports = dueReports(shards, state!, members)
    if (reports.length > 0) return merge(...reports.map(report))
    const users = usersFor(shards, server.store().auth)
    if (users !== null) return raft.propose(users).progress$
    const change = membersChange(shards, group, members)
    if (change !== null) return changeMembers(change, heirs(shards, group, members), changed$)
    const preferred = successor(shards, group, raft.id)
    // An outvoted replica would hand back at once.
    const to = preferred !== null && isOutvoted(server.store().hashCheck, { id: preferred, incarnation: null }) ? null : preferred
    return to === null ? null : slowly(handOver(to))
  }

  const changed$ = merge(
    later(map$),
    later(raft.state$.pipe(map(appliedConfiguration))),
    later(server.store$.pipe(map(({ historyId }) => historyId))),
    later(server.store$.pipe(map(({ auth }) => auth))),
  )
  return duringLead(raft.role$, stepwise(next, changed$, scheduler))
}

/** The values after the present one. */
export const later = <T>(value$: Observable<T>): Observable<T> => value$.pipe(distinctUntilChanged(), skip(1))

/**
 * The members in the log; null until they are committed, and all before them is applied. A new leader that has not
 * caught up would undo the changes of the former one.
 */
export const appliedConfiguration = ({ log, lastApplied }: Server): Simple | null =>
  log.configurationIndex <= lastApplied && log.configuration._tag === 'Simple' ? log.configuration : null

export const membersIn = ({ voters, learners }: Simple): Members => ({
  voters: voters.map(({ id }) => id),
  learners: learners.map(({ id }) => id),
})
