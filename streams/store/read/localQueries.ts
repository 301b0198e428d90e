import { defer, ignoreElements, merge, Observable, of, pairwise, shareReplay, switchMap, tap } from 'rxjs'
import * as either from '../../../src/either.js'
import { record } from '../../../src/options/checks.js'
import { checkSpelling } from '../../../src/options/misspelt.js'
import type { ReplicaState } from '../../../src/store/log/replica.js'
import { loadingResult, type QueryResult } from '../../../src/store/query/results.js'
import { type Answering, type Question, questionOf, refusalOf, sharedRun, valueIn } from '../../../src/store/query/evaluate.js'
import { Computations } from '../../../src/store/query/computationCache.js'
import type { AnyQuery } from '../../../src/store/query/query.js'
import { isRecord, type State } from '../../../src/store/values/state.js'
import { isSelection } from '../../../src/store/values/tableInternals.js'
import { signalIn, type WaitOptions } from '../../base/abort.js'
import type { IterableObservable } from '../../base/rx/iterable.js'
import type { QueriedStore, QueryAs, StoreQueries } from './queries.js'
import { checkedKey, liveValue } from './queryError.js'
import { untilStopped, withoutRepeats } from './stateReader.js'
import { shallow } from './shallow.js'

/** Answers the queries of one store. */
export const answering = ({ store$, stopped$, getState, read }: QueriedStore): StoreQueries<State> => {
  const numbers = new WeakMap<object, number>()
  let count = 0
  const numberOf = (one: object): number => numbers.get(one) ?? numbers.set(one, ++count).get(one)!

  /** Throws `InvalidOption`. */
  const asking = (query: AnyQuery, args: unknown, options: QueryAs<unknown>) => {
    const question = questionOf(checkedKey(String(numberOf(query)), args), 'query', query, args)
    const asker = { key: String(++count), user: options.user ?? null, revision: 0 }
    // `{ user: request.user }` must not give a visitor more than a user. Only the server's own calls skip `allow`.
    const needsAllow = 'user' in options
    return (compute: Answering['compute']): QueryResult<unknown> => {
      // As a computation, it wakes a query that has run no other one yet.
      const version = compute('version', () => store$.value.version)
      if (either.isLeft(question)) return question.left
      if (version === 0) return loadingResult
      const answering = { compute, asker, version, onError }
      const refusal = needsAllow ? refusalOf(question.right, answering) : null
      return refusal ?? resultOf(question.right, answering)
    }
  }

  /** Emits once, and keeps the computations up to date while it is subscribed to. */
  const computations$ = defer(() => {
    const computations = new Computations<() => void>(getState())
    const update = ([before, replica]: readonly [ReplicaState, ReplicaState]): void => {
      const isReplaced = replica.version !== before.version || replica.changes.some(({ command }) => command === null)
      for (const show of computations.update(getState(), isReplaced)) show()
    }
    return merge(store$.pipe(pairwise(), tap(update), ignoreElements()), of(computations))
  }).pipe(shareReplay({ bufferSize: 1, refCount: true }))

  const query$ = (query: AnyQuery, args?: unknown, options: QueryAs<unknown> = {}): IterableObservable<QueryResult<unknown>> => {
    record('options', options)
    checkSpelling(options, ['user'])
    const answer = asking(query, args, options)
    const follow = (computations: Computations<() => void>): Observable<QueryResult<unknown>> =>
      new Observable((subscriber) => {
        const show = (): void => {
          if (!subscriber.closed) subscriber.next(computations.follow(show, answer))
        }
        subscriber.add(() => computations.leave(show))
        show()
      })
    return untilStopped(computations$.pipe(switchMap(follow), withoutRepeats<QueryResult<unknown>>(isSameResult)), stopped$)
  }

  const query = async (one: AnyQuery, args?: unknown, options: QueryAs<unknown> & WaitOptions = {}): Promise<unknown> => {
    const signal = signalIn(options, 'user')
    const answer = asking(one, args, options)
    return liveValue(of(await read((state) => new Computations(state).follow(null, answer), { signal })), undefined)
  }

  return { query$, query } as StoreQueries<State>
}

const onError: Answering['onError'] = (name, error) => `${name}: ${error instanceof Error ? error.message : String(error)}`

const resultOf = (question: Question, answering: Answering): QueryResult<unknown> => {
  const { query, args } = question
  const value = sharedRun('select', question, answering, (run, context) => valueIn(run, query.select(run.tracked(), args, context)))
  return either.isLeft(value) ? value.left : { _tag: 'Live', value: value.right }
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
