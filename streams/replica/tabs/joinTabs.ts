import {
  combineLatest,
  defer,
  distinctUntilChanged,
  EMPTY,
  filter,
  from,
  ignoreElements,
  map,
  merge,
  mergeMap,
  Observable,
  Subscription,
  switchMap,
  takeUntil,
  tap,
  timer,
  withLatestFrom,
} from 'rxjs'
import { type Configuration, members, voterSets } from '../../../src/raft/state/configuration.js'
import { freeNameIn } from '../../network/tabs/freeName.js'
import { check, fn, text } from '../../../src/options/checks.js'
import { repeatAfter } from '../../base/rx/repeating.js'
import type { RaftOptions } from '../../server/options/options.js'
import { leading, type TabRaft } from './leading.js'
import { announced, lookMs, tabs$ } from './presence.js'
import { founder, names, type TabResources, tabResourcesOf } from './resources.js'

/** The options that `joinTabs` has for the server of this tab. Give all of them to `createRaft` or `createStore`. */
export type TabOptions = Pick<RaftOptions, 'id' | 'network' | 'storage'> &
  Required<Pick<RaftOptions, 'scheduler' | 'heartbeatMs' | 'electionTimeoutMs' | 'catchUpTimeoutMs'>>

/** A server that `joinTabs` can run: a `Raft`, or something around one, such as a `Store`. */
export type TabServer = TabRaft | (Pick<TabRaft, 'start' | 'close'> & { readonly raft: TabRaft })

/** A page that draws or loads may keep its server waiting for half a second. */
const timeouts = { heartbeatMs: 200, electionTimeoutMs: { min: 1_000, max: 2_000 }, catchUpTimeoutMs: 5_000 }

/** A server that has known no leader for so long gets help. */
const helpAfterMs = 1_500

const raftOf = (server: TabServer): TabRaft => ('raft' in server ? server.raft : server)

/**
 * Starts a server in this tab, and makes it a member of the cluster of all tabs that say the same `site`. They need no
 * server elsewhere. Emits the server once it has started. Unsubscribing closes it.
 *
 *  - The first tab bootstraps the cluster. Each later one joins as a learner, and votes once it has the log.
 *  - A leader in a hidden tab hands over to one that the user can see. A tab that is closed is removed.
 *  - The log is in IndexedDB, so it is there when all tabs were closed. If the open tabs are no majority, one of them
 *    runs the servers of closed tabs too, until these are removed. So `make` may be called more than once.
 *
 * If half of the open tabs hang, commands wait until you close those tabs. To choose the members yourself, use
 * `broadcastNetwork`.
 *
 * Nine tabs have a server. One more waits until another is closed. Completes when the server has stopped. Fails with a
 * `NetworkError` if the page comes neither over https nor from localhost. Throws `InvalidOption`.
 *
 * @example
 * import { createStore } from 'rxraft/store'
 *
 * joinTabs('shop', (tab) => createStore({ ...tab, slices: { counter } })).subscribe((store) => {
 *   store.select((state) => state.counter).subscribe((sum) => console.log(sum)) // the same in every tab
 *   store.dispatch(counter.added(1))
 * })
 */
export const joinTabs = <S extends TabServer>(site: string, make: (tab: TabOptions) => S): Observable<S> => {
  check({ site, make }, { site: text, make: fn })
  return joinWith(tabResourcesOf(site), make)
}

/** The same with any resources, such as those in a test. */
export const joinWith = <S extends TabServer>(resources: TabResources, make: (tab: TabOptions) => S): Observable<S> => {
  const { network, storage, scheduler } = resources

  /** Starts the server `id`. `ours` is the one of this tab: null if that is the one. */
  const start = (id: string, ours: TabRaft | null): S => {
    const server = make({ id, network: network(id), storage: storage(id), scheduler, ...timeouts })
    const raft = raftOf(server)
    server.start()
    const duties$ = [
      leading(raft, tabs$(resources), scheduler),
      closedTabs(raft, ours ?? raft),
      ours === null ? announced(resources, id) : EMPTY,
    ]
    merge(...duties$)
      .pipe(takeUntil(raft.stopped$))
      .subscribe()
    return server
  }

  /** Runs the server `name$`, which holds its name until the server has closed. */
  const run = (name$: Observable<string>, ours: TabRaft | null): Observable<S> =>
    new Observable((subscriber) => {
      let server: S | null = null
      const holding = new Subscription()
      const ended = (): void => {
        holding.unsubscribe()
        subscriber.complete()
      }
      const began = (started: S): void => {
        server = started
        raftOf(started).stopped$.subscribe({ complete: ended })
        subscriber.next(started)
      }
      const error = (failure: unknown): void => subscriber.error(failure)
      holding.add(name$.pipe(map((id) => start(id, ours))).subscribe({ next: began, error, complete: ended }))
      return () => (server === null ? holding.unsubscribe() : void server.close())
    })

  /** While `raft` knows no leader, the voters whose tabs are closed run here: their votes and logs may be needed. */
  const closedTabs = (raft: TabRaft, ours: TabRaft): Observable<never> =>
    raft.leader$.pipe(
      distinctUntilChanged(),
      switchMap((leader) => (leader === null ? timer(helpAfterMs, lookMs, scheduler) : EMPTY)),
      withLatestFrom(raft.configuration$),
      mergeMap(([, configuration]) => from(votersOf(configuration))),
      mergeMap((id) => run(freeNameIn(resources.locked, [id]), ours).pipe(takeUntil(removal$(ours, id)))),
      ignoreElements(),
    )

  const name$ = defer(() => freeNameIn(resources.locked, byPreference(resources.lastName()))).pipe(
    repeatAfter(lookMs, scheduler),
    tap(resources.remember),
  )
  return run(name$, null)
}

/** A page that is loaded again is best the same server as before. */
const byPreference = (last: string | null): ReadonlyArray<string> => [...names].sort((a, b) => Number(b === last) - Number(a === last))

/** A server that was never a member knows only who bootstrapped the cluster. */
const votersOf = (configuration: Configuration): ReadonlyArray<string> => {
  const voters = new Set<string>(voterSets(configuration).flat())
  return voters.size === 0 ? [founder] : [...voters]
}

/** Emits when `raft` has a leader and the members do not include `id`. */
const removal$ = ({ id: ours, leader$, configuration$ }: TabRaft, id: string): Observable<unknown> =>
  combineLatest([leader$, configuration$]).pipe(
    filter(([leader, configuration]) => {
      const ids: ReadonlyArray<string> = members(configuration)
      return leader !== null && ids.includes(ours) && !ids.includes(id)
    }),
  )
