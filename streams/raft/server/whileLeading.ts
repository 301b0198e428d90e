import {
  distinctUntilChanged,
  EMPTY,
  endWith,
  isObservable,
  map,
  NEVER,
  type Observable,
  type ObservableInput,
  type Subject,
  switchMap,
  takeUntil,
} from 'rxjs'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import type { Role } from '../../../src/raft/state/role.js'

/** With a `scanMachine`, `role$` has this stream. It emits the term when the leader's state is current. */
export const caughtUp = /* @__PURE__ */ Symbol.for('rxraft.caughtUp')

/** The `role$` of each server has this stream. It emits when the work of users must end, and replays that. */
const endOfWork = /* @__PURE__ */ Symbol.for('rxraft.endOfWork')

/** RxJS keeps the stream before an operator as `source`, so a piped `role$` counts too. */
interface Roles {
  readonly [caughtUp]?: Observable<number>
  readonly [endOfWork]?: Subject<void>
  readonly source?: Roles | undefined
}

const attachedTo = <Key extends keyof Roles>(role$: Roles | undefined, key: Key): Roles[Key] | undefined =>
  role$ && (role$[key] ?? attachedTo(role$.source, key))

/** Lets `whileLeading` find the end of work through the `role$` of a server. */
export const withEndOfWork = <R extends Roles>(role$: R, end$: Subject<void>): R => Object.assign(role$, { [endOfWork]: end$ })

/** Ends the work in each `whileLeading` of this server, for good. */
export const endWork = (role$: Roles): void => role$[endOfWork]?.next()

/**
 * Subscribes to `work$` each time that a server begins to lead, and unsubscribes when it steps down or stops. A plain
 * `switchMap` would let the work outlive a leader that stops, because `role$` then only completes. Completes with
 * `role$`, and fails if the work fails. Throws `InvalidOption`.
 *
 * At `close()` the work ends before the server refuses a call, although `role$` says `Leader` until the hand-over.
 *
 * With a `scanMachine`, the work begins when the leader has applied the commands of earlier terms, so `value$` is
 * current. `work$` may then be a function, which gets the term. A leader that is cut off learns that late, so the work
 * may run on two servers for a moment: the term is a fencing token, with which another system can refuse the older one.
 *
 * @example
 * whileLeading(server.role$, interval(1_000)).subscribe(() => server.propose(1))
 */
export const whileLeading = <T>(
  role$: Observable<Role['_tag']>,
  work$: Observable<T> | ((term: number) => ObservableInput<T>),
): Observable<T> => inEachLead(role$, workOf(role$, work$).pipe(takeUntil(attachedTo(role$, endOfWork) ?? NEVER)))

/** The same for the library's own work. It goes on during `close()`, because the calls in flight may need it. */
export const duringLead: typeof whileLeading = (role$, work$) => inEachLead(role$, workOf(role$, work$))

/** Checks the arguments, and returns the work of one term. */
const workOf: typeof whileLeading = (role$, work$) => {
  if (!isObservable(role$)) throw new InvalidOption('role$', 'must be an Observable: write server.role$')
  const term$ = isObservable(work$) || typeof work$ === 'function' ? attachedTo(role$, caughtUp) : undefined
  const begun$ = term$?.pipe(switchMap((term) => (isObservable(work$) ? work$ : work$(term)))) ?? work$
  if (!isObservable(begun$))
    throw new InvalidOption(
      'work$',
      'must be an Observable: wrap a function in defer(). Only a server with a scanMachine gives it the term',
    )
  return begun$
}

const inEachLead = <T>(role$: Observable<Role['_tag']>, work$: Observable<T>): Observable<T> =>
  role$.pipe(
    map((role) => role === 'Leader'),
    endWith(false),
    distinctUntilChanged(),
    switchMap((leads) => (leads ? work$ : EMPTY)),
  )
