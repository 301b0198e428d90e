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

/** These fields lack the state, so a subscriber that keeps them keeps no deleted rows in memory. */
export type MajorFields = Pick<ReplicaState, (typeof fields)[number]>

const majorFieldsOf = (replica: ReplicaState): MajorFields =>
  Object.fromEntries(fields.map((field) => [field, replica[field]])) as MajorFields

/** Returns the former object itself if none of its fields has changed. */
const nextMajorFields = (former: MajorFields | null, replica: ReplicaState): MajorFields => {
  for (const field of fields) if (former?.[field] !== replica[field]) return majorFieldsOf(replica)
  return former!
}

const shared = new WeakMap<Observable<ReplicaState>, Observable<MajorFields>>()

/** Emits the fields at once, and after each change. All background work shares one subscription to `store$`. */
export const majorStoreChanges = (store$: Observable<ReplicaState>): Observable<MajorFields> => {
  const major$ =
    shared.get(store$) ??
    store$.pipe(
      scan<ReplicaState, MajorFields, null>(nextMajorFields, null),
      distinctUntilChanged(),
      shareReplay({ bufferSize: 1, refCount: true }),
    )
  shared.set(store$, major$)
  return major$
}
