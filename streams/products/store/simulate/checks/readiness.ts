import { filter, interval, map, type Observable, scan, type SchedulerLike } from 'rxjs'
import { present } from '../../../../base/rx/present.js'
import { internalsOfStore } from '../../internals.js'
import type { SimulatedReplica } from '../cluster/replica.js'
import type { History } from './history.js'

const everyMs = 500
/** The most looks since a ready replica began a read that it has served, by its own clock. A lag allows more. */
const looks = 8

/** Emits a sentence if a replica is ready, and lacks an entry that was seen some seconds ago, or before its start. */
export const falseReadiness = (store: SimulatedReplica, history: History, scheduler: SchedulerLike): Observable<string> =>
  interval(everyMs, scheduler).pipe(
    scan((seen) => [...seen.slice(-looks), history.seenIndex], [history.seenIndex]),
    filter(() => present(store.raft.state$)?.lagMs === undefined),
    filter(([index]) => internalsOfStore(store).replica$.value.appliedIndex < index! && store.health().isReady),
    map(([index]) => `${store.id} says that it is ready, and still lacks entry ${index}.`),
  )
