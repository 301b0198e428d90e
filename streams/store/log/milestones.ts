import { distinctUntilChanged, map, type Observable, shareReplay } from 'rxjs'
import type { ReplicaState } from '../../../src/store/log/replica.js'

/** The fields of a replica that background work follows. An ordinary command changes none of them. */
const fields = [
  'version',
  'logFormat',
  'maxStateBytes',
  'paths',
  'rollout',
  'hashCheck',
  'attemptMarkers',
  'jobs',
  'codeIndex',
  'codeInLogs',
  'codeSkew',
  'mismatch',
] as const

/** It lacks the state, so a subscriber that keeps it keeps no deleted rows in memory. */
export type StoreMilestone = Pick<ReplicaState, (typeof fields)[number]>

const milestoneOf = (replica: ReplicaState): StoreMilestone => {
  const { version, logFormat, maxStateBytes, paths, rollout, hashCheck, attemptMarkers, jobs, codeIndex, codeInLogs, codeSkew, mismatch } =
    replica
  return { version, logFormat, maxStateBytes, paths, rollout, hashCheck, attemptMarkers, jobs, codeIndex, codeInLogs, codeSkew, mismatch }
}

const isSame = (a: StoreMilestone, b: StoreMilestone): boolean => {
  for (const field of fields) if (a[field] !== b[field]) return false
  return true
}

const shared = new WeakMap<Observable<ReplicaState>, Observable<StoreMilestone>>()

/** Those fields at once, and after each change. All background work of a store shares one subscription to `store$`. */
export const storeMilestones = (store$: Observable<ReplicaState>): Observable<StoreMilestone> => {
  const milestone$ =
    shared.get(store$) ?? store$.pipe(map(milestoneOf), distinctUntilChanged(isSame), shareReplay({ bufferSize: 1, refCount: true }))
  shared.set(store$, milestone$)
  return milestone$
}
