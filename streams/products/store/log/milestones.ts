import { distinctUntilChanged, type Observable, scan, shareReplay } from 'rxjs'
import type { ReplicaState } from '../../../../src/products/store/log/replica.js'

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

const milestoneOf = (replica: ReplicaState): StoreMilestone =>
  Object.fromEntries(fields.map((field) => [field, replica[field]])) as StoreMilestone

/** Returns the former milestone itself if none of its fields has changed. */
const nextMilestone = (former: StoreMilestone | null, replica: ReplicaState): StoreMilestone => {
  for (const field of fields) if (former?.[field] !== replica[field]) return milestoneOf(replica)
  return former!
}

const shared = new WeakMap<Observable<ReplicaState>, Observable<StoreMilestone>>()

/** Emits a milestone at once, and after each change. All background work shares one subscription to `store$`. */
export const storeMilestones = (store$: Observable<ReplicaState>): Observable<StoreMilestone> => {
  const milestone$ =
    shared.get(store$) ??
    store$.pipe(
      scan<ReplicaState, StoreMilestone, null>(nextMilestone, null),
      distinctUntilChanged(),
      shareReplay({ bufferSize: 1, refCount: true }),
    )
  shared.set(store$, milestone$)
  return milestone$
}
