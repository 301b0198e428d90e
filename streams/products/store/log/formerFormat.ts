import { EMPTY, map, type Observable, type SchedulerLike, switchMap, takeWhile, timer } from 'rxjs'
import type { Condition } from '../../../../src/raft/conditions.js'
import { isAlarmed, isSameReplica, type ReplicaName } from '../../../../src/products/service/hashCheck/hashCheck.js'
import { isWritable } from '../../../../src/values/formats.js'
import { pendingSkew } from '../../../../src/products/store/log/former/codeSkew.js'
import type { ReplicaState } from '../../../../src/products/store/log/replica.js'
import { isUnverified } from '../../../../src/products/store/versions/formerCode.js'
import { changesOf } from '../../../base/rx/hotInternals.js'
import { type MajorFields, majorStoreChanges } from './majorChanges.js'

/* What a replica says while the log of an older release is raised. The probes show it, so it quotes no data. */

const waiting = (remedy: string): Condition => ({
  _tag: 'FormerFormat',
  message: `Commands wait, because the log still has the format of an older release of rxraft. ${remedy} See docs/troubleshooting.md, "FormerFormat".`,
})

const awaitsLeader = waiting(
  'A leader of this release raises that format: start a majority, and upgrade the leader. If you have, read the conditions of the leader.',
)
const awaitsAgreement = waiting(
  'The states of the replicas differ: end that alarm. If a reducer is impure, take a backup now, and restore the cluster from it.',
)
const awaitsReducers = waiting(
  'These reducers seem to be newer than the log: put the former ones back. To go on without them, and lose the commands that ' +
    'throw, raise `version` by one, and add the new fields in its migration.',
)

const whyUnwritable = (replica: MajorFields): Condition | null => {
  if (replica.version === 0 || isWritable(replica)) return null
  if (pendingSkew(replica) !== null) return awaitsReducers
  return isAlarmed(replica.hashCheck) ? awaitsAgreement : awaitsLeader
}

const unverified: Condition = {
  _tag: 'Unverified',
  message: 'This replica has replayed a log of rxraft 0.3.0 or older, and does not lead until its state is compared with the others.',
}

const isVerified = (replica: MajorFields, self: ReplicaName): boolean =>
  isWritable(replica) && replica.hashCheck?.replicas.some((one) => isSameReplica(one, self) && one.hasReported) === true

/** Emits `FormerFormat` or `Unverified`, and null when that ends. A replica that was verified once stays so. */
export const formerFormatCondition = (store$: Observable<ReplicaState>, self: () => ReplicaName): Observable<Condition | null> =>
  majorStoreChanges(store$).pipe(
    takeWhile((replica) => !isVerified(replica, self()), true),
    changesOf((replica) => whyUnwritable(replica) ?? (isUnverified(replica, self()) ? unverified : null)),
  )

/** A leader raises the format within a moment. Only a longer wait is reported. */
const warnAfterMs = 10_000

/** Emits a warning each minute while commands wait for the format. */
export const formerFormatWarnings = (store$: Observable<ReplicaState>, scheduler: SchedulerLike): Observable<string> =>
  majorStoreChanges(store$).pipe(
    changesOf(whyUnwritable),
    switchMap((why) => (why === null ? EMPTY : timer(warnAfterMs, 60_000, scheduler).pipe(map(() => why.message)))),
  )
