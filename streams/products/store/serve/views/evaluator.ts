import { either } from 'fp-ts'
import { shared, type TimeSliced } from '../../../../../src/timeSlices.js'
import type { ReplicaState } from '../../../../../src/products/store/log/replica.js'
import { parseQueryKey, type QueryRefused, refuseQuery, type WireResult } from '../../../../../src/products/store/query/results.js'
import {
  authorizeQuery,
  errorToRefusal,
  type Evaluation,
  type Guard,
  type ParsedQuery,
  parseQuery,
  runShared,
} from '../../../../../src/products/store/query/evaluate.js'
import type { Compute } from '../../../../../src/products/store/query/computationCache.js'
import type { TrackedRun } from '../../../../../src/products/store/query/tracking.js'
import { exceededLimit, type ResultSize, SizeCounter } from '../../../../../src/products/store/query/limits.js'
import { selectForPage, type SizedResult } from '../../../../../src/products/store/query/pageResult.js'
import { runView } from '../../../../../src/products/store/query/view.js'
import type { State } from '../../../../../src/values/state.js'
import { type AnyTable, internals } from '../../../../../src/values/tableInternals.js'
import { withCloneAdvice } from '../../../../../src/values/cloneAdvice.js'
import { once } from '../../../../base/once.js'
import { wallNowOf } from '../../../../base/time/clock.js'
import type { ReportError } from '../access.js'
import type { ResolvedServeStore, User } from '../options.js'
import { createCursorCipher } from '../signing.js'
import { guardHeap } from './heapGuard.js'
import { SlowRuns } from './slowRuns.js'
import { type CodeMonitor, type QueryWatch, unwatchedQuery } from '../../codeMonitor.js'

/** A user with one set of permissions. Pages with the same principal share their computations. */
export interface PagePrincipal {
  readonly key: string
  user: User | null
  revision: number
}

/** A page's subscription to one query. */
export interface QuerySubscription {
  readonly parsed: either.Either<QueryRefused, ParsedQuery>
  /** False if the page only has a cached result, and must learn when the user may no longer see it. */
  readonly wantsResult: boolean
  /** True if the page no longer shows the result. It is left out if it does not fit the limits. */
  readonly isSpare: boolean
  readonly askedAt: number
}

export interface RoundContext {
  readonly compute: Compute
  readonly replica: ReplicaState
  readonly principal: PagePrincipal
  readonly now: number
}

/** The time-sliced work that remains after a view or a query has run. All its subscribers share it. */
type SharedWork<T> = () => TimeSliced<T>

/** The value of a `select`, which waits to be packed. */
interface Selected {
  readonly pack: SharedWork<either.Either<QueryRefused, SizedResult>>
  /** The size that it has in memory at least. */
  readonly bytes: number
}

/** A query whose functions have run, and whose rows are not packed yet. */
interface StartedQuery {
  readonly key: string
  readonly work: Selected | QueryRefused
  readonly isSpare: boolean
}

/** What surrounds the runs of one query. */
interface QueryHooks extends Pick<Evaluation, 'onError'> {
  readonly guard: Guard
  readonly watch: QueryWatch
}

/**
 * Evaluates the view and the queries of pages. The functions for one page run synchronously, so all see the same log
 * index. Their rows are read afterwards, in time slices.
 */
export class Evaluator {
  private readonly slowRuns: SlowRuns
  private readonly viewWatch: QueryWatch
  private readonly reportOnce: ReportError = once((what, error) => this.report(what, error))

  constructor(
    private readonly options: ResolvedServeStore,
    private readonly report: ReportError,
    private readonly monitor: CodeMonitor | undefined,
  ) {
    this.slowRuns = new SlowRuns(wallNowOf(options.scheduler), options.onTrouble)
    this.viewWatch = monitor?.watchView() ?? unwatchedQuery
    for (const [name, query] of Object.entries(options.queries ?? {})) monitor?.watchQuery(query, name)
  }

  /** The query and the arguments in a key. Null if it is not a key. */
  parseKey(key: string): QuerySubscription['parsed'] | null {
    const { queries = {} } = this.options
    const call = parseQueryKey(key)
    if (call === null) return null
    const { name, args } = call
    if (Object.hasOwn(queries, name)) return parseQuery(key, name, queries[name]!, args)
    return either.left(refuseQuery('Unknown', `${name}: the server has no such query. Add it to \`queries\` of \`serveStore\`.`))
  }

  /** Throws if the view fails. */
  evaluateView({ compute, replica, principal }: RoundContext): SharedWork<State> {
    const outcome = compute(
      `view ${principal.key}`,
      (run) => {
        const started = either.tryCatch(
          () => this.startView(run, replica, principal.user),
          (error) => error,
        )
        this.viewWatch.count(either.isLeft(started) ? 'threw' : 'ok')
        return started
      },
      principal.revision,
    )
    if (either.isLeft(outcome)) throw withCloneAdvice(outcome.left)
    return outcome.right
  }

  /**
   * The results by query key. They share the page's budget of rows and bytes, in the order of their subscriptions, with
   * spare ones last.
   */
  evaluateQueries(subscriptions: ReadonlyMap<string, QuerySubscription>, round: RoundContext): TimeSliced<Record<string, WireResult>> {
    const inOrder = [...subscriptions].sort(([, a], [, b]) => Number(a.isSpare) - Number(b.isSpare))
    const max = { rows: this.options.maxQueryRows, bytes: this.options.maxQueryBytes }
    const started: StartedQuery[] = []
    const waiting = { rows: 0, bytes: 0 }
    for (const [key, subscription] of inOrder) {
      const work = this.startQuery(subscription, round, refuseBeyond(waiting, max))
      if (work === null) continue
      if ('pack' in work) waiting.bytes += work.bytes
      started.push({ key, work, isSpare: subscription.isSpare })
    }
    return packWithinBudget(started, max)
  }

  /** Authorizes one query, and runs it unless there is no room. Null if it is allowed, and the page wants no result. */
  private startQuery(
    { parsed, wantsResult, askedAt }: QuerySubscription,
    round: RoundContext,
    noRoom: QueryRefused | null,
  ): StartedQuery['work'] | null {
    const { replica, principal } = round
    if (either.isLeft(parsed)) return parsed.left
    const { name, query } = parsed.right
    const { watch, guard, onError } = this.hooksOf(this.monitor?.watchQuery(query, name))
    const evaluation: Evaluation = { ...round, askedAt, version: replica.version, onError, guard }
    if (query.allow === undefined && principal.user !== null)
      return refuseQuery('Failed', onError(name, 'With users, each query needs `allow`. `() => true` allows it to all.'))
    const refusal = authorizeQuery(parsed.right, evaluation)
    if (refusal !== null || !wantsResult) return refusal
    if (noRoom !== null) return noRoom
    const maxSize = { rows: this.options.maxQueryRows, bytes: this.options.maxQueryBytes }
    const selected = runShared('select', parsed.right, evaluation, (run, context): Selected => {
      const copied = new SizeCounter(maxSize)
      const packing = selectForPage(run, context, { ...parsed.right, cursors: createCursorCipher(replica.pagesKey!), maxSize }, copied)
      return { pack: shared(catchAsRefusal(packing, watch, errorToRefusal(name, onError))), bytes: copied.bytes }
    })
    return either.isLeft(selected) ? selected.left : selected.right
  }

  private startView(run: TrackedRun, { state, version }: ReplicaState, user: User | null): SharedWork<State> {
    const slices = this.time('`view`', this.viewWatch, () => runView(run, (tracked) => this.options.view!(tracked, user, { version })))
    this.checkSlices(slices, state)
    return shared(materializeTables(slices, [...run.lookups.values()]))
  }

  /** A page ignores a slice that it does not know. So a misspelt one would only leave it empty. */
  private checkSlices(slices: State, state: State): void {
    const unknown = Object.keys(slices).find((name) => !Object.hasOwn(state, name))
    if (unknown !== undefined)
      this.reportOnce(`\`view\` returns ${unknown}, and the store has no such slice. It has`, Object.keys(state).join(', '))
  }

  private hooksOf(watch: QueryWatch = unwatchedQuery): QueryHooks {
    return {
      watch,
      guard: (what, key, run, work) => this.slowRuns.throttle(key, run, () => this.time(what, watch, () => guardHeap(work))),
      // The error may quote any part of the state, so the page does not get it.
      onError: (name, error) => {
        watch.count('threw')
        this.report(`The query ${name} has failed, and is refused`, error)
        return `${name}: it has failed at the server, and the server's log says why`
      },
    }
  }

  private time<T>(what: string, watch: QueryWatch, work: () => T): T {
    return this.slowRuns.time(what, () => watch.time(work))
  }
}

/** A packed result stays in memory, so none is packed once the budget is spent. */
function* packWithinBudget(started: ReadonlyArray<StartedQuery>, max: ResultSize): TimeSliced<Record<string, WireResult>> {
  const used = { rows: 0, bytes: 0 }
  const spend = (outcome: either.Either<QueryRefused, SizedResult>): WireResult => {
    if (either.isLeft(outcome)) return outcome.left
    used.rows += outcome.right.size.rows
    used.bytes += outcome.right.size.bytes
    return refuseBeyond(used, max) ?? outcome.right.result
  }
  const results: Record<string, WireResult> = {}
  for (const { key, work, isSpare } of started) {
    const result = 'pack' in work ? (refuseBeyond(used, max) ?? spend(yield* work.pack())) : work
    if (!isSpare || reasonOf(result) !== 'TooLarge') results[key] = result
  }
  return results
}

/** Null unless the result is a refusal. */
export const reasonOf = (result: WireResult | undefined): QueryRefused['reason'] | null =>
  result !== undefined && 'reason' in result ? result.reason : null

const refuseBeyond = (used: ResultSize, max: ResultSize): QueryRefused | null => {
  const limit = exceededLimit(used, max)
  return limit === null ? null : refuseQuery('TooLarge', `The queries of a page may have ${limit} in all: give each selection a \`limit\`.`)
}

function* materializeTables(slices: State, tables: ReadonlyArray<AnyTable>): TimeSliced<State> {
  for (const table of tables) yield* table[internals].making()
  return slices
}

function* catchAsRefusal<T>(
  work: TimeSliced<T>,
  watch: QueryWatch,
  onError: (error: unknown) => QueryRefused,
): TimeSliced<either.Either<QueryRefused, T>> {
  try {
    const result = yield* work
    watch.count('ok')
    return either.right(result)
  } catch (error) {
    return either.left(onError(error))
  }
}
