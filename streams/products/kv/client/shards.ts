import {
  AsyncSubject,
  catchError,
  defer,
  EMPTY,
  filter,
  from,
  map,
  merge,
  mergeMap,
  type Observable,
  of,
  race,
  take,
  takeUntil,
  tap,
  throwError,
  throwIfEmpty,
  timer,
} from 'rxjs'
import type { KvCommand, Range } from '../../../../src/products/kv/command.js'
import type { Revision } from '../../../../src/products/kv/ids.js'
import { type Key, withPrefix } from '../../../../src/products/service/key.js'
import { rootGroup } from '../../../../src/products/kv/part.js'
import type { KvResult } from '../../../../src/products/kv/result.js'
import type { Signal } from '../../../base/abort.js'
import { atOnce } from '../../../base/rx/atOnce.js'
import { type Groups, KnownParts, Refused } from '../router/groups.js'
import { readRange } from '../router/ranges.js'
import { type WatchedMessage, watchPrefix } from '../router/watches.js'
import { transportTo, type WatchMessage } from '../transport.js'
import { WatchError } from '../watchError.js'
import { answerIn } from './asking.js'
import { Operations } from './operations.js'
import type { ClientOptions, ClientTuning } from './options.js'
import { ClientError, type Outcome, refused } from './outcome.js'
import { present, resuming } from './watch.js'

/** While a group does not answer, the client asks one machine after another for the parts, at this interval. */
const locateMs = 250

/**
 * The groups of a store, as a client reaches them. It learns the parts from their answers. While a group does not
 * answer, it asks the machines, so that the others can be found without it.
 */
export class Shards {
  /** The server that is taken for the leader of group 0. */
  readonly target$: Observable<string>
  private readonly groups = new Map<number, Operations>()
  private readonly parts = new KnownParts()
  private readonly closed$ = new AsyncSubject<true>()
  private isClosed = false
  private located = { times: 0, at: -Infinity }

  /** `others` know the histories of the groups already. */
  constructor(
    private readonly options: ClientOptions & ClientTuning,
    private readonly others: Shards | null = null,
  ) {
    this.target$ = this.at(rootGroup).target$
  }

  get retries(): number {
    return [...this.groups.values()].reduce((sum, { retries }) => sum + retries, 0)
  }

  /** Executes a command, at once and only once. Replays the outcome. */
  execute(command: KvCommand, timeoutMs: number, signal?: Signal): Observable<Outcome> {
    if (command._tag === 'Range') return atOnce(this.range(command, timeoutMs, signal))
    return this.ask(this.parts.groupOf(command), command, timeoutMs, signal)
  }

  /** The changes of the keys with a prefix in all groups that have some, each in order. Null: from now on. */
  watch(prefix: Key, first: Revision | null, cutOffMs: number | null): Observable<WatchMessage> {
    const look = (group: number, query: Range): Observable<KvResult> =>
      defer(() => this.ask(group, query, cutOffMs ?? this.options.timeoutMs, undefined, true)).pipe(map(resultIn))
    const groups: Groups = {
      parts: this.parts,
      read: (group, query) => present(look(group, query), cutOffMs ?? undefined),
      watch: (group, inside, next) => resuming({ ...this.optionsOf(group), cutOffMs }, inside, next),
    }
    const watch$ = watchPrefix(groups, prefix, first)
    return (first === null ? watch$ : this.atHolder(prefix, watch$)).pipe(
      map(({ message }) => message),
      filter(({ events }) => events.length > 0),
    )
  }

  close(): void {
    this.isClosed = true
    this.closed$.next(true)
    this.closed$.complete()
    for (const operations of this.groups.values()) operations.close()
  }

  private range(query: Range, timeoutMs: number, signal?: Signal): Observable<Outcome> {
    const { scheduler } = this.options
    const deadline = scheduler.now() + timeoutMs
    const read: Groups['read'] = (group, part) =>
      this.ask(group, part, Math.max(1, Math.min(timeoutMs, Math.ceil(deadline - scheduler.now()))), signal).pipe(map(resultIn))
    return readRange({ parts: this.parts, read }, query).pipe(
      map((answer): Outcome => ({ _tag: 'Done', answer })),
      catchError((error: unknown) => {
        if (error instanceof Refused) return of(refused(error.refusal))
        return error instanceof ClientError ? of(error.reason) : throwError(() => error)
      }),
    )
  }

  /**
   * A watch from a revision begins at the group that is known. That may be down, or may have compacted a revision that
   * is not its own. Then it begins again if the machines name another group.
   */
  private atHolder(prefix: Key, watch$: Observable<WatchedMessage>): Observable<WatchedMessage> {
    const holder = (): number => this.parts.groupOf({ _tag: 'Range', range: withPrefix(prefix) })
    return defer(() => {
      const asked = holder()
      let hasBegun = false
      const moved = (located$: Observable<unknown>): Observable<unknown> =>
        located$.pipe(
          filter(() => holder() !== asked),
          take(1),
        )
      const again = (): Observable<WatchedMessage> => this.atHolder(prefix, watch$)
      const afterError = (error: unknown): Observable<WatchedMessage> =>
        hasBegun || !(error instanceof WatchError) || error.reason._tag !== 'Compacted'
          ? throwError(() => error)
          : moved(merge(...this.options.endpoints.map((endpoint) => this.locateAt(endpoint)))).pipe(
              throwIfEmpty(() => error),
              mergeMap(again),
            )
      const located$ = timer(locateMs, locateMs, this.options.scheduler).pipe(tap(() => this.locate()))
      const here$ = watch$.pipe(
        tap(() => (hasBegun = true)),
        catchError(afterError),
      )
      return this.options.transport.parts === undefined ? here$ : race(here$, moved(located$).pipe(mergeMap(again)))
    })
  }

  private locate(): void {
    const { endpoints, scheduler } = this.options
    const { times, at } = this.located
    if (scheduler.now() < at + locateMs) return
    this.located = { times: times + 1, at: scheduler.now() }
    this.locateAt(endpoints[times % endpoints.length]!).subscribe()
  }

  /** Emits if this machine has told the parts. */
  private locateAt(endpoint: string): Observable<unknown> {
    const { transport, scheduler, attemptTimeoutMs } = this.options
    return defer(() => from(transport.parts?.(endpoint) ?? EMPTY)).pipe(
      catchError(() => EMPTY),
      tap((parts) => this.parts.learn(parts)),
      takeUntil(merge(timer(attemptTimeoutMs, scheduler), this.closed$)),
    )
  }

  private ask(group: number, command: KvCommand, timeoutMs: number, signal?: Signal, isBarrier = false): Observable<Outcome> {
    const operations = this.at(group)
    operations.history ??= this.others?.at(group).history ?? null
    return operations.execute(command, timeoutMs, signal, isBarrier)
  }

  private at(group: number): Operations {
    let operations = this.groups.get(group)
    if (operations === undefined) {
      operations = new Operations(this.optionsOf(group), {
        group,
        parts: this.parts,
        at: (other) => this.at(other),
        locate: () => this.locate(),
      })
      this.groups.set(group, operations)
      if (this.isClosed) operations.close()
    }
    return operations
  }

  private optionsOf(group: number): ClientOptions & ClientTuning {
    return group === rootGroup ? this.options : { ...this.options, transport: transportTo(group, this.options.transport) }
  }
}

/** The router follows `WrongShard`. Throws a `ClientError` for any other outcome without an answer. */
const resultIn = (outcome: Outcome): KvResult =>
  outcome._tag === 'Refused' && outcome.refusal._tag === 'WrongShard' ? outcome.refusal : answerIn(outcome)
