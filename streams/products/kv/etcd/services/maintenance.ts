import { catchError, first, map, mergeMap, type Observable, of, take, throwError, timeout, withLatestFrom } from 'rxjs'
import type { KvStore } from '../../../../../src/products/kv/store.js'
import { members } from '../../../../../src/raft/state/configuration.js'
import { type EtcdContext, execute, headerAt, idOf } from '../context.js'
import { type GrpcCall, type Method, unary } from '../grpc.js'
import { headerResponse } from '../messages/kv.js'
import { alarmRequest, alarmResponse, empty, moveLeaderRequest, statusResponse } from '../messages/maintenance.js'
import { failure, other } from '../status.js'
import { allowed, allowedHere, allowedNow, userOf } from '../users.js'
import { apiVersion } from '../version.js'
import { wholeStore } from './wholeStore.js'

const [noSpace, corrupt] = [1, 2]
const deactivate = 2

const alarmsOf = (alarm: number, ids: ReadonlyArray<string>) => ids.map((id) => ({ memberId: idOf(id), alarm }))

const differing = ({ server }: EtcdContext): ReadonlyArray<string> => server.hashAlarm()?.servers ?? []

/** A hash alarm ends when the keys are equal again. No client can end it. */
const refuseIfDiffering = (context: EtcdContext, memberId: bigint): void => {
  if (differing(context).some((id) => memberId === 0n || idOf(id) === memberId))
    throw other('FailedPrecondition', `the alarm CORRUPT ends by itself. ${context.server.hashAlarm()!.message}`)
}

/** How long a client waits for an alarm to end. The disk is looked at several times meanwhile. */
const disarmMs = 5_000

/**
 * An alarm ends by itself as soon as there is free space. So this waits for that, and fails if there is none. Emits the
 * servers whose alarms have ended. `memberId`: 0 means all servers.
 */
const disarmed = ({ server, scheduler }: EtcdContext, memberId: bigint): Observable<ReadonlyArray<string>> => {
  const raised = ({ alarms }: Pick<KvStore, 'alarms'>) => alarms.filter((id) => memberId === 0n || idOf(id) === memberId)
  const before = raised(server.store())
  return server.store$.pipe(
    first((store) => raised(store).length === 0, null),
    timeout({ first: disarmMs, scheduler, with: () => throwError(() => failure('NoSpace')) }),
    map(() => before),
  )
}

/** As in etcd: the files, the part of them that a defragmentation leaves, and the size at which the alarm begins. */
const sizesOf = ({ server }: EtcdContext, dbSize: number) => {
  const { usedBytes, quotaBytes } = server.space()
  return { dbSize, dbSizeInUse: Math.min(usedBytes, dbSize), dbSizeQuota: quotaBytes }
}

/**
 * During an alarm the leader compacts everything, every few seconds. This does not wait for that, because the alarm may
 * end with the snapshot, and deleted values would then stay.
 */
const compactedIfAlarmed = (context: EtcdContext, call: GrpcCall): Observable<unknown> => {
  const { alarms, revision, compactRevision } = context.server.store()
  if (alarms.length === 0 || revision === compactRevision) return of(null)
  // The leader may have been faster.
  return execute(context, call, { _tag: 'Compact', revision }).pipe(catchError(() => of(null)))
}

/** The service Maintenance. */
export const maintenanceService = (context: EtcdContext): Readonly<Record<string, Method>> => {
  const { server } = context
  return {
    ...wholeStore(context),
    Alarm: unary(alarmRequest, alarmResponse, ({ action, memberId, alarm }, call) =>
      allowed(context, call, action === 0 ? 'anyUser' : 'root').pipe(
        mergeMap(() => {
          if (action !== deactivate) return of([...alarmsOf(noSpace, server.store().alarms), ...alarmsOf(corrupt, differing(context))])
          if (alarm !== noSpace) refuseIfDiffering(context, memberId)
          return alarm === corrupt ? of([]) : disarmed(context, memberId).pipe(map((ids) => alarmsOf(noSpace, ids)))
        }),
        map((alarms) => ({ header: headerAt(context), alarms })),
      ),
    ),
    Status: unary(empty, statusResponse, (_, call) =>
      allowedNow(context, call).pipe(
        mergeMap(() => server.raft.metrics$),
        take(1),
        map(({ storageBytes, leader, commitIndex, lastApplied, term }) => ({
          header: headerAt(context),
          version: apiVersion,
          ...sizesOf(context, storageBytes),
          leader: leader === null ? 0n : idOf(leader),
          raftIndex: commitIndex,
          raftTerm: term,
          raftAppliedIndex: lastApplied,
          errors: [
            ...(leader === null ? [failure('NoLeader').message] : []),
            ...server.store().alarms.map((id) => `memberID:${idOf(id)} alarm:NOSPACE`),
            ...differing(context).map((id) => `memberID:${idOf(id)} alarm:CORRUPT`),
          ],
          isLearner: context.health().isLearner,
          storageVersion: apiVersion,
        })),
      ),
    ),
    Defragment: unary(empty, headerResponse, (_, call) =>
      allowedHere(context, call, 'root').pipe(
        mergeMap(() => compactedIfAlarmed(context, call)),
        mergeMap(() => server.shrink()),
        map((refusal) => {
          if (typeof refusal === 'string') throw other('ResourceExhausted', refusal)
          return { header: headerAt(context) }
        }),
      ),
    ),
    MoveLeader: unary(moveLeaderRequest, headerResponse, ({ targetId }, call) =>
      allowed(context, call, 'root').pipe(
        mergeMap(() => userOf(context, call, [])),
        withLatestFrom(server.raft.configuration$),
        mergeMap(([user = null, configuration]) => {
          if (context.gateway.leader() !== server.id) throw failure('NotLeader')
          const target = members(configuration).find((name) => idOf(name) === targetId)
          if (target === undefined) throw failure('BadLeaderTransferee')
          return context.gateway.transfer({ to: target, user })
        }),
        map((outcome) => {
          const { _tag } = outcome
          if (_tag === 'AuthRefused') throw failure(outcome.reason)
          if (_tag === 'NotRearranged') throw other('FailedPrecondition', outcome.message)
          const leads = _tag === 'Transferred' || _tag === 'LeadsAlready'
          if (leads) return { header: headerAt(context) }
          throw failure(_tag === 'NotVoter' ? 'BadLeaderTransferee' : _tag === 'NotLeader' ? 'NotLeader' : 'LeaderTransferTimeout')
        }),
      ),
    ),
  }
}
