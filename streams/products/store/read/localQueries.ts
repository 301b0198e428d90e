import { either } from 'fp-ts'
import { defer, EMPTY, ignoreElements, interval, map, merge, Observable, of, pairwise, shareReplay, switchMap, tap } from 'rxjs'
import { checkNames } from '../../../../src/options/names.js'
import { loadingResult, type QueryResult } from '../../../../src/products/store/query/results.js'
import {
  authorizeQuery,
  type Evaluation,
  type ParsedQuery,
  parseQuery,
  runShared,
  unwrapValue,
} from '../../../../src/products/store/query/evaluate.js'
import { ComputationCache, tickMs } from '../../../../src/products/store/query/computationCache.js'
import type { AnyQuery } from '../../../../src/products/store/query/query.js'
import { isRecord, type State } from '../../../../src/values/state.js'
import { isSelection } from '../../../../src/values/tableInternals.js'
import { signalIn, type WaitOptions } from '../../../base/abort.js'
import type { IterableObservable } from '../../../base/rx/iterable.js'
import { checkedNowOf } from '../lead/clockCheck.js'
import { awaitReadIndex } from '../../../server/calls/linearizableReads.js'
import type { QueriedStore, QueryAs, StoreQueries } from './queries.js'
import { firstLiveValue, validQueryKey } from './queryError.js'
import { statesUntilStopped, withoutRepeats } from './stateReader.js'
import { shallow } from './shallow.js'
import { type QueryWatch, unwatchedQuery } from '../codeMonitor.js'
import { messageOf } from '../../../../src/thrown.js'
import { mutableCopy } from '../../../../src/values/mutableCopy.js'
import { forReaders } from '../../../../src/values/forReaders.js'

/** Implements `query$` and `query` of a server, on its own replica. */
export const createLocalQueries = (store: QueriedStore): StoreQueries<State> => {
  const { store$, stopped$, hasCaughtUp$, read } = store
  const wallNow = checkedNowOf(store.clock, store.scheduler)
  const computations$ = followComputations(store)
  const numbers = new WeakMap<object, number>()
  let count = 0
  const numberOf = (one: object): number => numbers.get(one) ?? numbers.set(one, ++count).get(one)!

  /** Throws `InvalidOption`. */
  const prepareQuery = (query: AnyQuery, args: unknown, options: QueryAs<unknown>) => {
    const key = validQueryKey(String(numberOf(query)), args)
    // Others share the runs for these arguments, so what the caller does to its own must not reach them.
    const parsed = parseQuery(key, 'query', query, mutableCopy(args))
    const principal = { key: String(++count), user: options.user ?? null, revision: 0 }
    // An old state may have rights that were taken away since.
    const skipsPast = query.allow !== undefined || store$.value.version === 0
    const watch = store.codeMonitor?.watchQuery(query) ?? unwatchedQuery
    const hooks = hooksOf(watch)
    const evaluate = (compute: Evaluation['compute'], now: number, askedAt: number): QueryResult<unknown> => {
      // Read through the cache, so that a query that is still loading has a dependency which wakes it.
      const version = compute('version', () => store$.value.version)
      if (either.isLeft(parsed)) return parsed.left
      if (version === 0 || (skipsPast && !hasCaughtUp$.value)) return loadingResult
      const evaluation = { compute, principal, version, now, askedAt, ...hooks }
      const refusal = authorizeQuery(parsed.right, evaluation)
      if (refusal !== null) return 'user' in options ? refusal : { ...refusal, message: `${refusal.message} (${noUser})` }
      return runSelect(parsed.right, evaluation, watch, hasCaughtUp$.value ? 'Live' : 'Stored')
    }
    return <S>(computations: ComputationCache<S>, subscriber: S, askedAt: number): QueryResult<unknown> => {
      const now = wallNow()
      return computations.track(subscriber, (compute) => evaluate(compute, now, askedAt), now)
    }
  }

  const query$ = (query: AnyQuery, args?: unknown, options: QueryAs<unknown> = {}): IterableObservable<QueryResult<unknown>> => {
    checkNames(options, ['user'])
    const evaluate = prepareQuery(query, args, options)
    const follow = (computations: ComputationCache<() => void>): Observable<QueryResult<unknown>> =>
      new Observable((subscriber) => {
        const askedAt = wallNow()
        const emit = (): void => {
          if (!subscriber.closed) subscriber.next(evaluate(computations, emit, askedAt))
        }
        subscriber.add(() => computations.unsubscribe(emit))
        emit()
      })
    return statesUntilStopped(computations$.pipe(switchMap(follow), withoutRepeats<QueryResult<unknown>>(isSameResult)), stopped$, store)
  }

  const query = async (one: AnyQuery, args?: unknown, options: QueryAs<unknown> & WaitOptions = {}): Promise<unknown> => {
    const signal = signalIn(options, ['user', 'signal'])
    const evaluate = prepareQuery(one, args, options)
    return firstLiveValue(of(await read((state) => evaluate(new ComputationCache(state), null, 0), { signal })))
  }

  return { query$, query } as StoreQueries<State>
}

const noUser = '`allow` has got null, because the call has no option `user`'

/** Emits once, and keeps the computations up to date while it is subscribed to. */
const followComputations = (store: QueriedStore): Observable<ComputationCache<() => void>> =>
  defer(() => {
    const { store$, hasCaughtUp$, getState, scheduler } = store
    const computations = new ComputationCache<() => void>(getState())
    const isReplaced$ = store$.pipe(
      pairwise(),
      map(([before, { version, changes }]) => version !== before.version || changes.some(({ command }) => command === null)),
    )
    const woken$ = merge(
      merge(isReplaced$, hasCaughtUp$).pipe(map((concernsAll) => computations.update(getState(), concernsAll))),
      interval(tickMs, scheduler).pipe(map(() => computations.tick())),
    )
    const work$ = merge(woken$.pipe(tap((woken) => woken.forEach((emit) => emit()))), hasCaughtUp$.value ? EMPTY : awaitReadIndex(store))
    return merge(work$.pipe(ignoreElements()), of(computations))
  }).pipe(shareReplay({ bufferSize: 1, refCount: true }))

const hooksOf = (watch: QueryWatch): Pick<Evaluation, 'guard' | 'onError'> => ({
  guard: (_what, _key, _run, call) => watch.time(call),
  onError: (name, error) => {
    watch.count('threw')
    return `${name}: ${messageOf(error)}`
  },
})

const runSelect = (parsed: ParsedQuery, evaluation: Evaluation, watch: QueryWatch, _tag: 'Live' | 'Stored'): QueryResult<unknown> => {
  const { query, args } = parsed
  const value = runShared('select', parsed, evaluation, (run, context) => {
    const selected = unwrapValue(run, query.select(run.tracked(), args, context))
    watch.count('ok')
    return selected
  })
  return either.isLeft(value) ? value.left : forReaders<QueryResult<unknown>>({ _tag, value: value.right })
}

/** Each run makes new objects, so results are compared by their contents. */
const isSameResult = (a: unknown, b: unknown): boolean => {
  if (a === b) return true
  if (isSelection(a) && isSelection(b) && a.next !== b.next) return false
  const hasParts = (Array.isArray(a) && Array.isArray(b)) || (isRecord(a) && isRecord(b))
  if (!hasParts) return shallow(a, b)
  const keys = Object.keys(a)
  return shallow(keys, Object.keys(b)) && keys.every((key) => isSameResult(Reflect.get(a, key), Reflect.get(b, key)))
}
