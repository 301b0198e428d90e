import * as either from '../../../../src/either.js'
import { shared, type TimeSliced } from '../../../../src/service/timeSlices.js'
import type { ReplicaState } from '../../../../src/store/log/replica.js'
import { parseQueryKey, type QueryRefused, refuseQuery, type WireResult } from '../../../../src/store/query/results.js'
import {
  authorizeQuery,
  errorToRefusal,
  type Evaluation,
  type ParsedQuery,
  parseQuery,
  runShared,
} from '../../../../src/store/query/evaluate.js'
import type { Compute } from '../../../../src/store/query/computationCache.js'
import type { TrackedRun } from '../../../../src/store/query/tracking.js'
import { type ResultSize, selectForPage } from '../../../../src/store/query/pageResult.js'
import { runView } from '../../../../src/store/query/view.js'
import type { State } from '../../../../src/store/values/state.js'
import { type AnyTable, internals } from '../../../../src/store/values/tableInternals.js'
import { withCloneAdvice } from '../../../../src/store/values/cloneAdvice.js'
import { once } from '../../../base/once.js'
import { wallNowOf } from '../../../base/time/clock.js'
import type { ReportError } from '../access.js'
import type { TunedServeStore, User } from '../options.js'
import { createCursorCipher } from '../signing.js'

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
}

export interface RoundContext {
  readonly compute: Compute
  readonly replica: ReplicaState
  readonly principal: PagePrincipal
}

/** The time-sliced work that remains after a view or a query has run. All its subscribers share it. */
type SharedWork<T> = () => TimeSliced<T>

/** A refusal, a packed result with its size, or null for a result that is too large. */
type SizedResult = either.Either<QueryRefused, { readonly result: WireResult; readonly size: ResultSize } | null>

/** A query whose functions have run, and whose rows are not packed yet. */
interface StartedQuery {
  readonly key: string
  readonly work: SharedWork<SizedResult> | QueryRefused | null
  readonly isSpare: boolean
}

/** A run is slow if it takes this long twice. One run alone may have waited for a processor. */
const slowMs = 50

/**
 * Evaluates the view and the queries of pages. The functions for one page run synchronously, so all see the same log
 * index. Their rows are read afterwards, in time slices.
 */
export class Evaluator {
  private readonly slowRuns = new Map<string, number>()
  private readonly reportOnce: ReportError = once((what, error) => this.report(what, error))

  constructor(
    private readonly options: TunedServeStore,
    private readonly report: ReportError,
  ) {}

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
      (run) =>
        either.tryCatch(
          () => this.startView(run, replica, principal.user),
          (error) => error,
        ),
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
    const started = inOrder.map(([key, subscription]) => ({
      key,
      work: this.startQuery(subscription, round),
      isSpare: subscription.isSpare,
    }))
    return packWithinBudget(started, this.options)
  }

  /** Authorizes and runs one query. Null if it is allowed, and the page wants no result. */
  private startQuery({ parsed, wantsResult }: QuerySubscription, { compute, replica, principal }: RoundContext): StartedQuery['work'] {
    if (either.isLeft(parsed)) return parsed.left
    const { name, query } = parsed.right
    const evaluation: Evaluation = { compute, principal, version: replica.version, onError: this.onError, timed: this.timed }
    if (query.allow === undefined && principal.user !== null)
      return refuseQuery('Failed', this.onError(name, 'With users, each query needs `allow`. `() => true` allows it to all.'))
    const refusal = authorizeQuery(parsed.right, evaluation)
    if (refusal !== null || !wantsResult) return refusal
    const { maxQueryRows: rows, maxQueryBytes: bytes } = this.options
    const selected = runShared('select', parsed.right, evaluation, (run, context) => {
      const packing = selectForPage(run, context, {
        ...parsed.right,
        cursors: createCursorCipher(replica.pagesKey!),
        maxSize: { rows, bytes },
      })
      return shared(catchAsRefusal(packing, errorToRefusal(name, this.onError)))
    })
    return either.isLeft(selected) ? selected.left : selected.right
  }

  private startView(run: TrackedRun, { state, version }: ReplicaState, user: User | null): SharedWork<State> {
    const slices = this.timed('`view`', () => runView(run, (tracked) => this.options.view!(tracked, user, { version })))
    this.checkSlices(slices, state)
    return shared(materializeTables(slices, [...run.lookups.values()]))
  }

  /** A page ignores a slice that it does not know. So a misspelt one would only leave it empty. */
  private checkSlices(slices: State, state: State): void {
    const unknown = Object.keys(slices).find((name) => !Object.hasOwn(state, name))
    if (unknown !== undefined)
      this.reportOnce(`\`view\` returns ${unknown}, and the store has no such slice. It has`, Object.keys(state).join(', '))
  }

  /** The error may quote any part of the state, so the page does not get it. */
  private readonly onError = (name: string, error: unknown): string => {
    this.report(`The query ${name} has failed, and is refused`, error)
    return `${name}: it has failed at the server, and the server's log says why`
  }

  private readonly timed = <T>(what: string, work: () => T): T => {
    const now = wallNowOf(this.options.scheduler)
    const begunAt = now()
    const value = work()
    const ms = now() - begunAt
    if (ms >= slowMs && this.slowRuns.set(what, (this.slowRuns.get(what) ?? 0) + 1).get(what) === 2)
      this.options.onTrouble(
        `${what} takes ${Math.round(ms)} ms, and its server does nothing else meanwhile. Find its rows with an index, give them a \`limit\`, and return the selection as it is (docs/queries.md).`,
      )
    return value
  }
}

/** A packed result stays in memory, so none is packed once the budget is spent. */
function* packWithinBudget(
  started: ReadonlyArray<StartedQuery>,
  { maxQueryRows, maxQueryBytes }: TunedServeStore,
): TimeSliced<Record<string, WireResult>> {
  const tooLarge = refuseQuery(
    'TooLarge',
    `The queries of a page may have ${maxQueryRows} rows and ${maxQueryBytes} bytes in all: give each selection a \`limit\`.`,
  )
  const results: Record<string, WireResult> = {}
  let rowsLeft = maxQueryRows
  let bytesLeft = maxQueryBytes
  const hasRoom = (): boolean => rowsLeft >= 0 && bytesLeft >= 0
  for (const { key, work, isSpare } of started) {
    if (work === null) continue
    if (typeof work !== 'function') {
      results[key] = work
      continue
    }
    const outcome: SizedResult = hasRoom() ? yield* work() : either.right(null)
    const sized = either.isLeft(outcome) ? null : outcome.right
    rowsLeft -= sized?.size.rows ?? 0
    bytesLeft -= sized?.size.bytes ?? 0
    if (either.isLeft(outcome)) results[key] = outcome.left
    else if (sized !== null && hasRoom()) results[key] = sized.result
    else if (!isSpare) results[key] = tooLarge
  }
  return results
}

function* materializeTables(slices: State, tables: ReadonlyArray<AnyTable>): TimeSliced<State> {
  for (const table of tables) yield* table[internals].making()
  return slices
}

function* catchAsRefusal<T>(work: TimeSliced<T>, onError: (error: unknown) => QueryRefused): TimeSliced<either.Either<QueryRefused, T>> {
  try {
    return either.right(yield* work)
  } catch (error) {
    return either.left(onError(error))
  }
}
