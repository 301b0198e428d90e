import {
  defer,
  distinctUntilChanged,
  EMPTY,
  endWith,
  filter,
  isObservable,
  map,
  type Observable,
  type ObservableInput,
  of,
  startWith,
  switchMap,
  take,
} from 'rxjs'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import { endOfFormerTerms } from '../../../src/raft/state/past.js'
import type { Role } from '../../../src/raft/state/role.js'
import { leads } from '../../../src/raft/state/server.js'
import { type AsyncContext, presentContext, within } from '../../base/asyncContext.js'
import { once } from '../../base/once.js'
import { warn } from '../../base/warn.js'
import type { LeaderWork, Work } from './leaderWork.js'
import type { Observed } from './observed.js'

/** The method `whileLeading` of a server or a store. */
export interface WhileLeading {
  /**
   * Runs `work` in each term in which this server leads, and emits its values (cold). The work begins when the commands
   * of earlier terms are applied, so the state is current. It is unsubscribed when the server steps down or stops. The
   * stream fails if the work fails, and completes when the server stops. Throws `InvalidOption`.
   *
   * A leader that is cut off learns that late, so the work may run on two servers for a moment. `term` is a fencing
   * token, with which another system can refuse the older leader.
   *
   * At `close()`, the work gets the outcomes of its calls in flight, and is unsubscribed before a call is refused. Work
   * that subscribes to `closing$` is served until it completes: for five seconds at most, or a store's `drainMs`.
   *
   * @example
   * server
   *   .whileLeading((term, closing$) => interval(1_000).pipe(takeUntil(closing$), exhaustMap(() => server.propose(term))))
   *   .subscribe()
   */
  whileLeading<T>(work: Observable<T> | ((term: number, closing$: Observable<void>) => ObservableInput<T>)): Observable<T>
}

type Roles = Observable<Role['_tag']>

/** The parts of a server from which its work is run. */
export interface Leader extends Pick<Observed, 'state$' | 'inspect$' | 'work'> {
  /** Only a `scanMachine` has it: true if its state includes this index, and can be read. */
  readonly hasApplied?: ((index: number) => boolean) | undefined
}

/** Makes the method of a server. In each lead, `term$` emits the term when the work may begin. */
export const whileLeadingAt =
  (role$: Roles, leaderWork: LeaderWork, term$: Observable<number>): WhileLeading['whileLeading'] =>
  (work) => {
    if (!isObservable(work) && typeof work !== 'function')
      throw new InvalidOption('work', 'must be an Observable, or a function that returns an Observable or a promise')
    return defer(() => duringLead(role$, leaderWork.run(term$, inContext(presentContext(), work))))
  }

/** Emits the term when a leader has applied the commands of earlier terms. */
export const whenCurrent = ({ state$, inspect$, hasApplied = (index) => state$.value!.lastApplied >= index }: Leader): Observable<number> =>
  defer(() => {
    const server = state$.current
    if (server === null || !leads(server)) return EMPTY
    const last = endOfFormerTerms(server)
    return inspect$.pipe(
      startWith(null),
      filter(() => hasApplied(last)),
      take(1),
      map(() => server.currentTerm),
    )
  })

const inContext =
  <T>(context: AsyncContext, work: Observable<T> | Work<T>): Work<T> =>
  (term, closing$) =>
    defer(() => (isObservable(work) ? work : work(term, closing$))).pipe(within(context))

/**
 * Subscribes to `work$` in each lead. A plain `switchMap` would let it outlive a leader that stops, because `role$`
 * then only completes. The library's own work uses this alone, because the calls in flight need it during `close()`.
 */
export const duringLead = <T>(role$: Roles, work$: Observable<T>): Observable<T> =>
  role$.pipe(
    map((role) => role === 'Leader'),
    endWith(false),
    distinctUntilChanged(),
    switchMap((isLeader) => (isLeader ? work$ : EMPTY)),
  )

/** Only the function `whileLeading` needs this way from the roles to their server. */
const leaderKey = /* @__PURE__ */ Symbol.for('rxraft.leader')

/** RxJS keeps the stream before an operator as `source`, so a piped `role$` counts too. */
interface RolesOfLeader {
  readonly [leaderKey]?: Leader
  readonly source?: RolesOfLeader | undefined
}

const leaderBehind = (role$: RolesOfLeader | undefined): Leader | undefined => role$ && (role$[leaderKey] ?? leaderBehind(role$.source))

/** Without a scan in the process, no work waits for a current state, so an unknown server causes no warning. */
let hasScan = false

/** Lets the function `whileLeading` find a server through its `role$`. */
export const withLeader = <R extends RolesOfLeader>(role$: R, leader: Leader): R => {
  hasScan ||= leader.hasApplied !== undefined
  return Object.assign(role$, { [leaderKey]: leader })
}

const warnOfUnknownServer = /* @__PURE__ */ once(() =>
  warn(
    'whileLeading(role$, work) cannot find the server that leads in this role$. So the work of a scan may begin on an old state, ' +
      'and close() does not wait for it. Write server.whileLeading(work).',
  ),
)

/**
 * Subscribes to `work$` each time that `role$` says `Leader`, and unsubscribes at any other role and at its end. Fails
 * if the work fails. Throws `InvalidOption`.
 *
 * Prefer `server.whileLeading(work)`, because this function finds a server only in its own `role$` or in a pipe of it.
 * If it finds the server, the work ends at `close()` as with that method. With a `scanMachine`, the work then also
 * begins on a current state, and `work$` may be a function that gets the term.
 *
 * @example
 * whileLeading(server.role$, interval(1_000)).subscribe(() => server.propose(1))
 */
export const whileLeading = <T>(
  role$: Observable<Role['_tag']>,
  work$: Observable<T> | ((term: number) => ObservableInput<T>),
): Observable<T> => {
  if (!isObservable(role$)) throw new InvalidOption('role$', 'must be an Observable: write server.role$')
  const leader = leaderBehind(role$)
  const isScan = leader?.hasApplied !== undefined
  if (!isObservable(work$) && (typeof work$ !== 'function' || !isScan))
    throw new InvalidOption('work$', 'must be an Observable: wrap a function in defer(), or write server.whileLeading(work)')
  const inTerm = (context: AsyncContext): Observable<T> =>
    defer(() => {
      const server = leader?.state$.current
      // A pipe may bring the roles of other servers. So the server that was found counts only while it leads.
      if (leader && server && leads(server)) {
        const work = inContext(context, isObservable(work$) ? work$ : (term) => work$(term))
        return leader.work.run(isScan ? whenCurrent(leader) : of(server.currentTerm), work)
      }
      if (hasScan) warnOfUnknownServer()
      return isObservable(work$) ? work$.pipe(within(context)) : EMPTY
    })
  return defer(() => duringLead(role$, inTerm(presentContext())))
}
