import * as either from '../../../../src/either.js'
import { shared, type TimeSliced } from '../../../../src/service/timeSlices.js'
import type { ReplicaState } from '../../../../src/store/log/replica.js'
import { askedIn, type QueryRefused, refused, type Result } from '../../../../src/store/query/results.js'
import { type Answering, failureOf, type Question, questionOf, refusalOf, sharedRun } from '../../../../src/store/query/evaluate.js'
import type { Compute } from '../../../../src/store/query/computationCache.js'
import type { Run } from '../../../../src/store/query/tracking.js'
import { selectForPage, type Size } from '../../../../src/store/query/pageResult.js'
import { runView } from '../../../../src/store/query/view.js'
import type { State } from '../../../../src/store/values/state.js'
import { type AnyTable, inside } from '../../../../src/store/values/tableInternals.js'
import { withCloneAdvice } from '../../../../src/store/values/cloneAdvice.js'
import { once } from '../../../base/once.js'
import { wallNowOf } from '../../../base/time/clock.js'
import type { ReportError } from '../access.js'
import type { TunedServeStore, User } from '../options.js'
import { cursorsOf } from '../signing.js'

/** The pages of one user with the same rights. */
export interface Viewer {
  readonly key: string
  user: User | null
  revision: number
}

/** What a page wants of a query. */
export interface Want {
  readonly question: either.Either<QueryRefused, Question>
  /** False: only its refusal. */
  readonly wantsResult: boolean
  /** True if the page no longer shows the result. It is left out if it does not fit the limits. */
  readonly isSpare: boolean
}

export interface Seeing {
  readonly compute: Compute
  readonly replica: ReplicaState
  readonly viewer: Viewer
}

/** The rest of the work on a value whose function has run. All who follow the value share it. */
type Making<T> = () => TimeSliced<T>

type Sized = either.Either<QueryRefused, { readonly result: Result; readonly size: Size } | null>

/** A run is slow if it takes so long twice. One run alone may have waited for a processor. */
const slowMs = 50

/**
 * The parts of a page's state: the slices of its view, and the results of its queries. Their functions run at once, so
 * all are of one place in the log. Their rows are made afterwards, in time slices.
 */
export class Parts {
  private readonly slowRuns = new Map<string, number>()
  private readonly reportOnce: ReportError = once((what, error) => this.report(what, error))

  constructor(
    private readonly options: TunedServeStore,
    private readonly report: ReportError,
  ) {}

  /** The query and the arguments in a key. Null if it is no key. */
  questionIn(key: string): Want['question'] | null {
    const { queries = {} } = this.options
    const asked = askedIn(key)
    if (asked === null) return null
    const { name, args } = asked
    if (Object.hasOwn(queries, name)) return questionOf(key, name, queries[name]!, args)
    return either.left(refused('Unknown', `${name}: the server has no such query. Add it to \`queries\` of \`serveStore\`.`))
  }

  /** Throws if the view fails. */
  view({ compute, replica, viewer }: Seeing): Making<State> {
    const made = compute(
      `view ${viewer.key}`,
      (run) =>
        either.tryCatch(
          () => this.makingOfView(run, replica, viewer.user),
          (error) => error,
        ),
      viewer.revision,
    )
    if (either.isLeft(made)) throw withCloneAdvice(made.left)
    return made.right
  }

  /**
   * The limits hold for all results together, in the order of the asks. Spare ones come last. A result stays in memory
   * once it is made, so none is made after the first that has found no room.
   */
  results(wants: ReadonlyMap<string, Want>, seeing: Seeing): TimeSliced<Record<string, Result>> {
    const { maxQueryRows, maxQueryBytes } = this.options
    const inOrder = [...wants].sort(([, a], [, b]) => Number(a.isSpare) - Number(b.isSpare))
    const makings = inOrder.map(([key, want]) => [key, this.result(want, seeing), want.isSpare] as const)
    const tooLarge = refused(
      'TooLarge',
      `The queries of a page may have ${maxQueryRows} rows and ${maxQueryBytes} bytes in all: give each selection a \`limit\`.`,
    )
    return (function* () {
      const results: Record<string, Result> = {}
      let rows = maxQueryRows
      let bytes = maxQueryBytes
      const hasRoom = (): boolean => rows >= 0 && bytes >= 0
      for (const [key, making, isSpare] of makings) {
        if (making === null) continue
        if (typeof making !== 'function') {
          results[key] = making
          continue
        }
        const made: Sized = hasRoom() ? yield* making() : either.right(null)
        const sized = either.isLeft(made) ? null : made.right
        rows -= sized?.size.rows ?? 0
        bytes -= sized?.size.bytes ?? 0
        if (either.isLeft(made)) results[key] = made.left
        else if (sized !== null && hasRoom()) results[key] = sized.result
        else if (!isSpare) results[key] = tooLarge
      }
      return results
    })()
  }

  /** Null: the page has the right, and wants no more. */
  private result({ question, wantsResult }: Want, { compute, replica, viewer }: Seeing): Making<Sized> | QueryRefused | null {
    if (either.isLeft(question)) return question.left
    const { name, query } = question.right
    const answering: Answering = { compute, asker: viewer, version: replica.version, onError: this.onError, timed: this.timed }
    if (query.allow === undefined && viewer.user !== null)
      return refused('Failed', this.onError(name, 'With users, each query needs `allow`. `() => true` allows it to all.'))
    const refusal = refusalOf(question.right, answering)
    if (refusal !== null || !wantsResult) return refusal
    const { maxQueryRows: rows, maxQueryBytes: bytes } = this.options
    const selected = sharedRun('select', question.right, answering, (run, context) => {
      const packing = selectForPage(run, context, { ...question.right, cursors: cursorsOf(replica.pagesKey!), maxSize: { rows, bytes } })
      return shared(caught(packing, failureOf(name, this.onError)))
    })
    return either.isLeft(selected) ? selected.left : selected.right
  }

  private makingOfView(run: Run, { state, version }: ReplicaState, user: User | null): Making<State> {
    const seen = this.timed('`view`', () => runView(run, (tracked) => this.options.view!(tracked, user, { version })))
    this.checkSlices(seen, state)
    return shared(madeOf(seen, [...run.picks.values()]))
  }

  /** A page ignores a slice that it does not know. So a misspelt one would only leave it empty. */
  private checkSlices(seen: State, state: State): void {
    const unknown = Object.keys(seen).find((name) => !Object.hasOwn(state, name))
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

function* madeOf(seen: State, tables: ReadonlyArray<AnyTable>): TimeSliced<State> {
  for (const table of tables) yield* table[inside].making()
  return seen
}

function* caught<T>(work: TimeSliced<T>, onError: (error: unknown) => QueryRefused): TimeSliced<either.Either<QueryRefused, T>> {
  try {
    return either.right(yield* work)
  } catch (error) {
    return either.left(onError(error))
  }
}
