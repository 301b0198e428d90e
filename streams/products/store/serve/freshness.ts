import {
  concatAll,
  concatMap,
  EMPTY,
  filter,
  ignoreElements,
  map,
  merge,
  type Observable,
  of,
  race,
  repeat,
  type SchedulerLike,
  share,
  switchMap,
  take,
  timeout,
  timer,
} from 'rxjs'
import type { Hello } from '../../../../src/products/store/page/messages.js'
import { type CaughtUp, failed, type Failed } from '../../../../src/products/store/page/server.js'
import { awaitReadIndex } from '../../../server/calls/linearizableReads.js'
import type { StoreInternals } from '../internals.js'
import type { PagesContext } from './context.js'
import { historyOf } from './signing.js'

/*
 * Keeps pages away from a server whose state is stale: one that replays its log, is partitioned from the majority, or
 * is behind the page.
 */

/** How long a majority may take to answer. Then the page is sent to another server, which may reach one. */
export const majorityMs = 10_000

/** How long a server that is behind a page tries to catch up. */
const behindMs = 5_000

/** A server that has no leader for longer than this is not just in an election. */
const outageMs = 1_000

/** The pause before a server asks a majority whether its state is fresh. */
const probeMs = 2_000

/**
 * Emits each time that no majority has answered for too long. One probe runs while there are pages.
 */
export const watchMajority = (store: Pick<StoreInternals, 'readIndex' | 'scheduler'>): Observable<Failed> => {
  const { scheduler } = store
  const probe$ = awaitReadIndex(store).pipe(
    ignoreElements(),
    timeout({ first: majorityMs, scheduler, with: () => of(failed('noMajority')) }),
  )
  return timer(probeMs, scheduler).pipe(
    concatMap(() => probe$),
    repeat(),
    share(),
  )
}

/**
 * Waits until this server may admit a page. A view and its queries take rights from the state, so that should have all
 * that is committed. Without a view it is enough that the server has caught up since its start. A server that stays
 * without a leader serves its last view, so that pages load during an outage, but it calls no result `Live`.
 */
export const catchUp = ({ has, asks }: Hello, { store, options, hasLeader$ }: PagesContext): Observable<CaughtUp | Failed> => {
  const { view, queries, scheduler } = options
  const mayBeStale = store.hasCaughtUp$.value && (asks !== true || queries === undefined)
  const outage$ = hasLeader$.pipe(switchMap((hasLeader) => (mayBeStale && !hasLeader ? timer(outageMs, scheduler) : EMPTY)))
  const present$: Observable<unknown> =
    view === undefined && store.hasCaughtUp$.value ? of(null) : race(awaitReadIndex(store), outage$).pipe(take(1))
  return present$.pipe(
    map(() => reachPage(has, store, scheduler)),
    timeout({ first: behindMs, scheduler, with: () => of(of(failed('noMajority'))) }),
    concatAll(),
  )
}

/** Waits until this server has what a page has. If it lacks that with a fresh state, no server has it. */
const reachPage = (has: Hello['has'], store: StoreInternals, scheduler: SchedulerLike): Observable<CaughtUp | Failed> => {
  // The key counts only now: a server that joins a recovered cluster begins with that of the former history.
  if (has?.history !== historyOf(store.replica$.value.pagesKey!)) return of({ _tag: 'CaughtUp', log: 'Other' })
  const hasAll = (): boolean => store.replica$.value.appliedIndex >= has.place.index
  const fresh$ = timer(probeMs, scheduler).pipe(concatMap(() => awaitReadIndex(store)))
  return merge(store.replica$.pipe(filter(hasAll)), fresh$).pipe(
    take(1),
    map((): CaughtUp => ({ _tag: 'CaughtUp', log: hasAll() ? 'Same' : 'RolledBack' })),
    timeout({ first: behindMs, scheduler, with: () => of(failed('behind')) }),
  )
}
