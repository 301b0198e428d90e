import { concat, defer, ignoreElements, merge, type Observable, type SchedulerLike } from 'rxjs'
import { keptBy } from '../../../../src/products/kv/shards/duties.js'
import { isStale, type ShardMap } from '../../../../src/products/kv/shards/map.js'
import { type Report, reported } from '../../../../src/products/kv/shards/reports.js'
import type { Store } from '../../store/createStore.js'
import { later } from './leading.js'
import { mapSlice } from './mapSlice.js'
import type { Replicas } from './replicas.js'
import { stepwise } from './stepwise.js'

/** A machine makes and deletes its replicas as the map says, and reports that. Emits nothing. */
export const keeping = (store: Store<{ readonly shards: ShardMap }>, replicas: Replicas, scheduler: SchedulerLike): Observable<never> => {
  const next = (): Observable<unknown> | null => {
    const { shards } = store.getState()
    // The map has not begun, and says nothing yet.
    if (shards.epoch === 0) return null
    const reconciling = replicas.reconcile(keptBy(shards, store.id))
    if (reconciling !== null) return reconciling
    const reports = dueReports(shards, store.id)
    return reports.length === 0 ? null : merge(...reports.map((one) => store.dispatch(mapSlice.reported(one)).progress$))
  }
  const changed$ = merge(later(store.state$), later(store.raft.stateMachineVersion$))
  // A map of long ago could name a founder that has bootstrapped already. The map that has this command is newer.
  return concat(defer(() => store.dispatch(mapSlice.seen()).progress$).pipe(ignoreElements()), stepwise(next, changed$, scheduler))
}

/** What a machine reports when it has the replicas that it should have, and no others. */
const dueReports = (shards: ShardMap, machine: string): ReadonlyArray<Report> => {
  const ready = keptBy(shards, machine).map(({ group }): Report => ({ _tag: 'Ready', group, machine, epoch: shards.epoch }))
  const stale = shards.groups.filter((one) => isStale(one, machine))
  const discarded = stale.map(({ group, refounded }): Report => ({ _tag: 'Discarded', group, machine, term: refounded!.term }))
  return [...ready, ...discarded].filter((one) => reported(shards, one) !== shards)
}
