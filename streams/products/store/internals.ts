import type { BehaviorSubject, MonoTypeOperatorFunction, Observable, SchedulerLike } from 'rxjs'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import type { Execute } from './dispatch/executor.js'
import type { DueReport } from './jobs/due/report.js'
import type { HangWatch } from './jobs/hangWatch.js'
import type { ClockCheck } from './lead/clockCheck.js'
import type { ReadIndex } from './log/machine.js'
import type { ReplicaState } from '../../../src/products/store/log/replica.js'
import type { CommandCode } from '../../../src/products/store/reduce/conversions.js'
import type { LoggedCommand } from '../../../src/products/store/format/command.js'
import type { CodeMonitor } from './codeMonitor.js'
import type { Command } from './define/slice.js'
import type { Dispatched, DispatchOptions } from './dispatch/dispatch.js'

/** The internals of a store that `serveStore` and the parts of `openStore` need. */
export interface StoreInternals extends CommandCode {
  /** The application version of this server's code. */
  readonly version: number
  readonly replica$: BehaviorSubject<ReplicaState>
  readonly execute: Execute
  /** Makes a `dispatch` whose commands have this origin. No option sets one, so no request can pass it on. */
  readonly dispatchFrom: (origin?: LoggedCommand['origin']) => <V, E>(command: Command, options?: DispatchOptions) => Dispatched<V, E>
  readonly codeMonitor?: CodeMonitor | undefined
  readonly readIndex: ReadIndex
  /** The ReadIndex that `read` uses. After a start, it first waits for an activation that is in progress. */
  readonly readIndexAfterWait: ReadIndex
  /** True while the state machine reads a snapshot. */
  readonly isRestoring: () => boolean
  /** Emits once the state has all that this server knew to be committed at its start, and replays that. */
  readonly replayed$: Observable<unknown>
  /** False after a start, until the state is known to be the present one. */
  readonly hasCaughtUp$: BehaviorSubject<boolean>
  readonly pageCounts: PageCounts
  readonly maxCommandBytes: number
  readonly scheduler: SchedulerLike
  readonly stopped$: Observable<unknown>
  /** True while the server is outvoted, and serves no page. */
  readonly isStopped$: BehaviorSubject<boolean>
  /** Says whether a majority of the voters confirms this server's wall clock. */
  readonly clock: Pick<ClockCheck, 'verdict' | 'isUsable'>
  /** True once `close()` takes no new command. */
  readonly isClosing$: BehaviorSubject<boolean>
  /** `close()` waits for such a stream as it does for a command in flight. */
  readonly awaitedByClose: MonoTypeOperatorFunction<unknown>
  readonly dueReports: ReadonlySet<DueReport>
  readonly hangWatches: ReadonlySet<HangWatch>
}

/** What `serveStore` counts for the metrics. The refusals are by their reasons. */
export interface PageCounts {
  pages: number
  queries: number
  readonly refusedPages: Record<string, number>
  readonly refusedQueries: Record<string, number>
}

/**
 * The key of a store's internals. All copies of this package share it: a program may load the one for `import` and the
 * one for `require`.
 */
const internalsKey: unique symbol = Symbol.for('rxraft.store')

/** Makes a store of these members. Its internals are not enumerable, so neither a copy nor the console has them. */
export const withInternals = <S extends object>(internals: StoreInternals, members: S): S =>
  Object.defineProperty({ ...members }, internalsKey, { value: internals })

/** The internals behind a user's store, for `serveStore` and the checks of `simulateStore`. Throws `InvalidOption`. */
export const internalsOfStore = (store: unknown): StoreInternals => {
  const found = (store as { readonly [internalsKey]?: StoreInternals } | null | undefined)?.[internalsKey]
  if (found === undefined) throw new InvalidOption('store', 'must be made by `createStore`, or by `await openStore`')
  return found
}

/** The slices in the state that the code of this store lacks. */
export const missingSlicesOf = ({ replica$, rootReducer }: Pick<StoreInternals, 'replica$' | 'rootReducer'>): ReadonlyArray<string> =>
  Object.keys(replica$.value.state).filter((name) => !Object.hasOwn(rootReducer.initial, name))
