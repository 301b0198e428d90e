import type { Observable } from 'rxjs'
import type { AnyQuery } from '../../../src/products/store/query/query.js'
import type { RootReducer } from '../../../src/products/store/reduce/rootReducer.js'

/** Watches the application's code for the metrics and the log. Only `openStore` has one, so no browser loads it. */
export interface CodeMonitor {
  readonly watchReducers: (reduce: RootReducer['reduce']) => RootReducer['reduce']
  /** A query gets its name from `serveStore`, and keeps that name for the calls of the server itself. */
  readonly watchQuery: (query: AnyQuery, name?: string) => QueryWatch
  readonly watchView: () => QueryWatch
  /** `isFailure` is for a job whose runs emit their failure as a value. */
  readonly watchJob: (name: string, isFailure?: (value: unknown) => boolean) => WatchRun
  /** Notes a refused command of a page. `type` is null if no reducer has it, because a page can send any text. */
  readonly countRefusal?: (type: string | null, reason: RefusalReason) => void
}

export type RefusalReason = 'unknownReducer' | 'invalidPayload' | 'otherVersion' | 'internal' | 'denied' | 'tooLarge'

export interface QueryWatch {
  /** Calls a function of the query. One result may need several calls. */
  time<T>(call: () => T): T
  count(outcome: 'ok' | 'threw'): void
}

/** An operator for one run of a job. */
export type WatchRun = <T>(run$: Observable<T>) => Observable<T>

export const unwatchedQuery: QueryWatch = { time: (call) => call(), count: () => undefined }
