import { distinctUntilChanged, EMPTY, endWith, isObservable, map, type Observable, type ObservableInput, switchMap } from 'rxjs'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import type { Role } from '../../../src/raft/state/role.js'

/** With a `scanMachine`, `role$` has this stream. It emits the term when the leader's state is current. */
export const caughtUp = /* @__PURE__ */ Symbol.for('rxraft.caughtUp')

/** RxJS keeps the stream before an operator as `source`, so a piped `role$` counts too. */
interface Roles {
  readonly [caughtUp]?: Observable<number>
  readonly source?: Roles | undefined
}

const caughtUpOf = (role$: Roles | undefined): Observable<number> | undefined => role$ && (role$[caughtUp] ?? caughtUpOf(role$.source))

/**
 * Subscribes to `work$` each time that a server begins to lead, and unsubscribes when it steps down or stops. A plain
 * `switchMap` would let the work outlive a leader that stops, because `role$` then only completes. Completes with
 * `role$`, and fails if the work fails. Throws `InvalidOption`.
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
): Observable<T> => {
  if (!isObservable(role$)) throw new InvalidOption('role$', 'must be an Observable: write server.role$')
  const term$ = isObservable(work$) || typeof work$ === 'function' ? caughtUpOf(role$) : undefined
  const begun$ = term$?.pipe(switchMap((term) => (isObservable(work$) ? work$ : work$(term)))) ?? work$
  if (!isObservable(begun$))
    throw new InvalidOption(
      'work$',
      'must be an Observable: wrap a function in defer(). Only a server with a scanMachine gives it the term',
    )
  return role$.pipe(
    map((role) => role === 'Leader'),
    endWith(false),
    distinctUntilChanged(),
    switchMap((leads) => (leads ? begun$ : EMPTY)),
  )
}
