import {
  BehaviorSubject,
  combineLatest,
  concat,
  concatMap,
  defer,
  distinctUntilChanged,
  EMPTY,
  filter,
  finalize,
  map,
  NEVER,
  type Observable,
  type ObservableInput,
  switchMap,
  take,
  takeUntil,
  tap,
} from 'rxjs'
import type { Server } from '../../../../src/raft/state/server.js'
import type { TickClaim } from '../../../../src/products/store/log/jobs.js'
import { InvalidOption } from '../../../../src/options/invalidOption.js'
import type { HostSignal } from '../../../base/abort.js'
import { type AsyncContext, presentContext, within } from '../../../base/asyncContext.js'
import { once } from '../../../base/once.js'
import { majorChangesOf, type ServerStates } from '../../../server/life/majorChanges.js'
import type { Raft } from '../../../server/contract/raftServer.js'
import type { ProposeJob } from './log.js'

/** What the work of every job receives. */
export interface Holder {
  /**
   * A fencing token, which is higher than every earlier token of this job. Send it with each write to another system,
   * and let that system refuse a lower token than it has seen. It is at least the current time in milliseconds, so it
   * needs 64 bits, and keeps rising after a restore.
   */
  readonly token: number
  /** It is aborted when this replica no longer holds the job. Pass it to each call that follows an `await`. */
  readonly signal: HostSignal
  /** The version of the store that is active when the work begins. It may be older than the code. */
  readonly version: number
}

/** The options of each kind of job. */
export interface JobOptions {
  /** The job waits until this version of the store is active. Default 1. */
  readonly since?: number
}

/** A job returns a stream, a promise, or nothing. */
// eslint-disable-next-line @typescript-eslint/no-invalid-void-type -- work may end with its signal alone
export type Work<T> = ObservableInput<T> | void

/** A job whose fencing token the log has granted to this leader. */
export interface HeldJob extends Omit<Holder, 'version'> {
  /** The holder for a run that begins now. */
  readonly holder: () => Holder
  readonly term: number
  /** The last claimed tick of the schedule with this name. */
  readonly last: TickClaim | null
  /** The async context in which the job was subscribed to. Each run begins in it. */
  readonly asyncContext: AsyncContext
}

/** The term in which this server leads and does not hand over; else null. */
const termOf = ({ role, currentTerm }: Server): number | null => (role._tag === 'Leader' && role.transfer === null ? currentTerm : null)

/** Runs jobs while this server leads. It is made before any other subscriber of the server, so the jobs stop first. */
export class Singletons {
  private readonly term$ = new BehaviorSubject<number | null>(null)
  readonly #running = new Set<string>()
  #hasResigned = false

  constructor(
    private readonly raft: Pick<Raft<never>, 'stopped$'>,
    state$: ServerStates,
    private readonly propose: ProposeJob,
    /** Emits the wall time once, as soon as the clock is usable. */
    private readonly time$: Observable<number>,
    private readonly version: () => number,
    /** Warns if the leader does not hold a job. */
    private readonly unheld: (name: string) => Observable<unknown>,
    isStopped$: BehaviorSubject<boolean>,
  ) {
    const { term$ } = this
    const follow = (server: Server | null): void => {
      const term = server === null || this.#hasResigned || isStopped$.value ? null : termOf(server)
      if (term !== term$.value) term$.next(term)
    }
    majorChangesOf(state$).subscribe({ next: follow, complete: () => this.resign() })
    isStopped$.subscribe(() => follow(state$.current))
  }

  /** Stops all jobs for good. */
  resign(): void {
    this.#hasResigned = true
    this.term$.next(null)
  }

  /**
   * Holds a job while this server leads, and `turn$` is not null. The job restarts whenever `turn$` changes.
   *
   *   leads     --1------x---2----
   *   token     ---a----------b---     from the log
   *   work      ---^-----!----^---
   */
  run<T>(name: string, work: (holding: HeldJob) => Work<T>, turn$: Observable<unknown>): Observable<T> {
    return defer(() => {
      if (this.#running.has(name))
        throw new InvalidOption('name', `${JSON.stringify(name)} runs at this store already: subscribe once, or share()`)
      this.#running.add(name)
      const context = presentContext()
      const free = once(() => this.#running.delete(name))
      const warning = turn$
        .pipe(
          filter((turn) => turn !== null),
          take(1),
          concatMap(() => this.unheld(name)),
        )
        .subscribe()
      return combineLatest([this.term$, turn$.pipe(distinctUntilChanged())]).pipe(
        switchMap(([term, turn]) => (term === null || turn === null ? EMPTY : this.#hold(name, term, work, context))),
        // The name is free before the end is passed on: after `share()`, a `retry()` subscribes again within that call.
        tap({ error: free }),
        takeUntil(this.raft.stopped$),
        finalize(free),
        finalize(() => warning.unsubscribe()),
      )
    })
  }

  #hold<T>(name: string, term: number, work: (holding: HeldJob) => Work<T>, asyncContext: AsyncContext): Observable<T> {
    const controller = new AbortController()
    const { signal } = controller
    const holderOf = (token: number) => (): Holder => ({ token, signal, version: this.version() })
    const run = (holding: HeldJob): Observable<T> => defer(() => work(holding) ?? EMPTY).pipe(within(asyncContext))
    return this.time$.pipe(
      concatMap((now) => this.propose({ _tag: 'Hold', term, name, wallMs: Math.floor(now) })),
      filter(({ verdict }) => verdict === 'Granted'),
      map(({ token, last }): HeldJob => ({ token, signal, term, last, asyncContext, holder: holderOf(token) })),
      // Work that has completed holds on, so that its signal ends what it has started.
      concatMap((holding) => concat(run(holding), NEVER)),
      // Unlike `finalize`, this also aborts at once if the work ends its own job while it is being subscribed to.
      tap({ finalize: () => controller.abort() }),
      within(asyncContext),
    )
  }
}
