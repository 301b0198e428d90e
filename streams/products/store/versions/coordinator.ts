import { defer, EMPTY, exhaustMap, ignoreElements, type Observable, repeat, skip, subscribeOn, take, timer } from 'rxjs'
import { isVoter, membersOf, stateMachineVersionOf, versionOf } from '../../../../src/raft/state/configuration.js'
import { lastRunOf } from '../../../../src/raft/state/runs.js'
import type { Server } from '../../../../src/raft/state/server.js'
import { commonVersions, newestVersion, type Versions } from '../../../../src/raft/state/version.js'
import { encodeEntry, rolloutEntry } from '../../../../src/products/store/log/entry.js'
import { nextMove } from '../../../../src/products/store/versions/rollout.js'
import { wallNowOf } from '../../../base/time/clock.js'
import { duringLead } from '../../../server/life/whileLeading.js'
import { makeVersionSpec } from '../../../../src/products/store/versions/migration.js'
import { conversionsOf } from '../../../../src/products/store/reduce/conversions.js'
import type { VersionContext } from './context.js'
import { isWritable } from '../../../../src/values/formats.js'

/** A member is absent after this long without an answer. A restart takes less. */
const absentAfterMs = 10_000

/** The time in which the leader sees that a member has come with other code, and writes that into the log. */
export const noticedWithinMs = 1_000

/**
 * The leader's part in an activation. It looks for work at one step of Raft, and then pauses for a heartbeat. So it
 * repeats what was lost, costs a request nothing, and rests while `simulateStore` skips an idle night.
 */
export const coordinateRollout = (context: VersionContext): Observable<never> => {
  const { raft, heartbeatMs, scheduler } = context
  const work$ = raft.state$.pipe(
    skip(1),
    take(1),
    repeat({ delay: () => timer(heartbeatMs, scheduler) }),
    exhaustMap((server) => {
      const members = countedMembers(server, context)
      return (raiseConfiguration(context, server, members) ?? proposeNextMove(context, members))?.pipe(subscribeOn(scheduler)) ?? EMPTY
    }),
  )
  return duringLead(raft.role$, work$).pipe(ignoreElements())
}

interface MemberStatus extends Required<Versions> {
  readonly id: string
  readonly isAbsent: boolean
  readonly votes: boolean
}

/**
 * All members but absent learners, such as replicas that were scaled away. Storages without incarnations have no runs
 * to report: then all count as the leader's code, and an older one says so when it should try the migration.
 */
const countedMembers = (server: Server, { version: own, heartbeatMs }: VersionContext): ReadonlyArray<MemberStatus> => {
  const { role, log, lastRuns } = server
  return membersOf(log.configuration).flatMap((member) => {
    const { id, incarnation } = member
    const isAbsent = role._tag === 'Leader' && (role.follower(id)?.silentHeartbeats ?? 0) * heartbeatMs >= absentAfterMs
    const votes = isVoter(log.configuration, member)
    if (isAbsent && !votes) return []
    const hasOwnCode = id === server.id || server.incarnation === null
    if (hasOwnCode) return { id, isAbsent, votes, version: newestVersion, stateMachineVersion: own }
    const run = lastRunOf(lastRuns, id, incarnation)
    return { id, isAbsent, votes, version: run?.version ?? 1, stateMachineVersion: run?.stateMachineVersion ?? 1 }
  })
}

/**
 * The configuration follows the active version, so that older code stops at once. The core raises the cluster's version
 * by itself, unless an absent learner holds it up.
 */
const raiseConfiguration = (
  { raft, store$ }: VersionContext,
  { log }: Server,
  members: ReadonlyArray<MemberStatus>,
): Observable<unknown> | null => {
  const { configuration } = log
  const version = members.length < membersOf(configuration).length ? commonVersions(members).version : versionOf(configuration)
  const stateMachineVersion = Math.max(1, store$.value.version)
  const isHigher = version > versionOf(configuration) || stateMachineVersion > stateMachineVersionOf(configuration)
  return isHigher ? defer(() => raft.changeMembership({ versions: { version, stateMachineVersion } }).progress$) : null
}

const proposeNextMove = (context: VersionContext, members: ReadonlyArray<MemberStatus>): Observable<unknown> | null => {
  const { raft, store$, rootReducer, activation } = context
  const { rollout, version: active } = store$.value
  // `Begin` and `Format` go first.
  if (active === 0 || !isWritable(store$.value)) return null
  const move = nextMove(rollout, {
    leader: raft.id,
    active,
    isManual: activation === 'manual',
    members: members.map(({ id, stateMachineVersion, isAbsent }) => ({ id, version: stateMachineVersion, isAbsent })),
    learners: members.filter(({ votes }) => !votes).map(({ id }) => id),
  })
  if (move === null) return null
  const now = Math.floor(wallNowOf(context.scheduler)())
  const entry =
    move._tag === 'Raise' ? { ...move, now, ...makeVersionSpec(rootReducer, move.version), ...conversionsOf(context) } : rolloutEntry(move)
  return defer(() => raft.propose(encodeEntry(entry)).progress$)
}
