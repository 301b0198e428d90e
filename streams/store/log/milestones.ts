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

/** A milestone lacks the state, so a subscriber that keeps it keeps no deleted rows in memory. */
export type StoreMilestone = Pick<ReplicaState, (typeof fields)[number]>

const milestoneOf = (replica: ReplicaState): StoreMilestone => ({
  version: replica.version,
  logFormat: replica.logFormat,
  maxStateBytes: replica.maxStateBytes,
  paths: replica.paths,
  rollout: replica.rollout,
  hashCheck: replica.hashCheck,
  attemptMarkers: replica.attemptMarkers,
  jobs: replica.jobs,
  codeIndex: replica.codeIndex,
  codeInLogs: replica.codeInLogs,
  codeSkew: replica.codeSkew,
  mismatch: replica.mismatch,
})

const isSame = (a: StoreMilestone, b: StoreMilestone): boolean => {
  for (const field of fields) if (a[field] !== b[field]) return false
  return true
}

const shared = new WeakMap<Observable<ReplicaState>, Observable<StoreMilestone>>()

/** Emits a milestone at once, and after each change. All background work shares one subscription to `store$`. */
export const storeMilestones = (store$: Observable<ReplicaState>): Observable<StoreMilestone> => {
  const milestone$ =
    shared.get(store$) ?? store$.pipe(map(milestoneOf), distinctUntilChanged(isSame), shareReplay({ bufferSize: 1, refCount: true }))
  shared.set(store$, milestone$)
  return milestone$
}
