import { type Observable, type SchedulerLike, Subject, takeUntil } from 'rxjs'
import type { AnyQuery } from '../../../../src/products/store/query/query.js'
import { isRealTime, stopwatchOf } from '../../../base/time/stopwatch.js'
import type { MetricFamily } from '../../../server/metrics/metricFamilies.js'
import { culprits, stall$ } from '../../../replica/recorder/eventLoop.js'
import type { CodeMonitor } from '../codeMonitor.js'
import type { Store } from '../createStore.js'
import type { StoreInternals } from '../internals.js'
import { jobKind, logSuspects, watchJob } from './jobs.js'
import { type Kind, type MeterContext, Meters } from './meters.js'
import { countCommands, reducerKind, watchReducers } from './reducers.js'
import { createRefusals } from './refusals.js'

interface MonitorOptions {
  readonly scheduler?: SchedulerLike | undefined
  readonly warn: (warning: string) => void
  /** Gets the lines that are only a suspicion. */
  readonly inform: (line: string) => void
}

export interface Monitor extends CodeMonitor {
  /** Follows the store that was made with this monitor. Call it before that store starts. */
  readonly attach: (store: Pick<Store<unknown>, 'raft' | 'stopped$'>, internals: StoreInternals) => void
  /** The logged lines about reducers that have thrown or were skipped. They quote no data. */
  readonly failure$: Observable<string>
  readonly families: () => ReadonlyArray<MetricFamily>
}

const queryKind: Kind<'ok' | 'threw'> = {
  noun: 'query',
  label: 'query',
  outcomes: ['ok', 'threw'],
  counter: ['store_queries_total', 'Results that this replica has computed, by query and outcome. A shared result counts once.'],
  histogram: ['store_query_seconds', 'Time of one call of the function allow or select of a query.'],
  advice: 'Find its rows with an index, and give them a `limit` (docs/queries.md).',
  maxNames: 1_024,
}

/** Counts and times the reducers, queries and jobs of a store by their names, and logs the ones that make trouble. */
export const createMonitor = ({ scheduler, warn, inform }: MonitorOptions): Monitor => {
  const context: MeterContext = { now: stopwatchOf(scheduler), warn, culprits: isRealTime(scheduler) ? culprits : null }
  const failure$ = new Subject<string>()
  const reducers = new Meters(reducerKind, { ...context, onFailure: (line) => failure$.next(line) })
  const queries = new Meters(queryKind, context)
  const jobs = new Meters(jobKind, context)
  const refusals = createRefusals(context)
  const queryNames = new WeakMap<AnyQuery, string>()
  return {
    failure$,
    watchReducers: (reduce) => watchReducers(reducers, context, reduce),
    watchQuery: (query, name = queryNames.get(query) ?? nameOfSelect(query)) => {
      queryNames.set(query, name)
      return queries.of(name)
    },
    watchView: () => queries.of('(view)'),
    watchJob: (name, isFailure) => watchJob(jobs.of(name), context, isFailure),
    countRefusal: refusals.count,
    attach: (store, internals) => {
      countCommands(reducers, store.raft, internals)
      if (isRealTime(scheduler)) stall$.pipe(takeUntil(store.stopped$)).subscribe((stall) => logSuspects(jobs, stall, inform))
    },
    families: () => [...[reducers, queries, jobs].flatMap((meters) => meters.families()), refusals.family()],
  }
}

/** A function without a name of its own is named after its property. */
const nameOfSelect = ({ select: { name } }: AnyQuery): string => (name === '' || name === 'select' ? '(unnamed)' : name)
