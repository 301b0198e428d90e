import type { Observable } from 'rxjs'
import type { QueryResult } from '../../../../src/products/store/query/results.js'
import type { Queries, QueryCallArgs, QueryValue } from '../../../../src/products/store/query/query.js'
import type { Querying } from '../page/queries/types.js'
import type { StoreCommand } from '../../../../src/products/store/format/command.js'
import type { Authenticated, PartOf, UserOf } from '../serve/user.js'
import type { HostSignal, WaitOptions } from '../../../base/abort.js'
import type { ArchiveOptions } from '../archive/options.js'
import type { Store } from '../createStore.js'
import type { Dispatched } from '../dispatch/dispatch.js'
import type { StoreOptions } from '../options.js'
import type { ConnectedStore } from '../page/connectStore.js'
import type { Command, CommandTypeOf, StateOf } from '../define/slice.js'
import type { AnySlice } from '../../../../src/products/store/reduce/definition.js'

export type AnySlices = Readonly<Record<string, AnySlice>>

/** A rule is broken if it returns false, or if it throws, as `assert` and `expect` do. */
// eslint-disable-next-line @typescript-eslint/no-invalid-void-type -- an assertion returns nothing
type Holds = boolean | void

/** A user of an application in `simulateStore`. Without `Type`, a visit fits any application, and takes any command. */
// eslint-disable-next-line @typescript-eslint/no-explicit-any -- with `string`, no application could give it its user
export interface SimulatedUser<S, Type extends string = any, Q extends Queries = Queries> {
  /** The key of this user in `users`. */
  readonly name: string
  /**
   * Dispatches at the user's page. Without `serve`, a replica dispatches with the name as `user`. To give an
   * `idempotencyKey`, dispatch inside `request`. A command that is pending while its page reloads ends as
   * `Indeterminate`.
   */
  readonly dispatch: <V = unknown, E = never>(command: Command<Type, V, E>, options?: WaitOptions) => Dispatched<V, E>
  /** A linearizable read of the whole state at a replica. */
  readonly read: <T = S>(select?: (state: S) => T, options?: WaitOptions) => Promise<T>
  /** The state that the user's page shows now. Without `serve`, that of a replica, which may be behind. */
  readonly getState: () => S
  /** Follows one of `serve.queries` at the user's page, and at each page that replaces it. */
  readonly query$: <Name extends keyof Q & string>(
    name: Name,
    ...args: QueryCallArgs<Q[Name]>
  ) => Observable<QueryResult<QueryValue<Q[Name]>>>
  /** Resolves with the first live value of a query at the user's page. Rejects with a `QueryError`. */
  readonly query: <Name extends keyof Q & string>(
    name: Name,
    ...args: QueryCallArgs<Q[Name], [options: WaitOptions]>
  ) => Promise<QueryValue<Q[Name]>>
  /** Runs code at a replica, as a route of your API does. Rejects as `Indeterminate` if the replica dies meanwhile. */
  readonly request: <T>(route: (store: Store<S, Type>) => T) => Promise<Awaited<T>>
  /** Uniform in [0, 1), from the seed. */
  readonly random: () => number
  /** One of the values, from the seed. Undefined if there is none. */
  readonly pick: <T>(values: Iterable<T>) => T | undefined
  /** Waits for this many milliseconds of simulated time. */
  readonly sleep: (ms: number) => Promise<void>
  /** Aborts when the faults are over. A visit with a loop ends then. */
  readonly signal: HostSignal
}

/** The options of `serveStore` and of the simulated pages in `simulateStore`. */
export interface SimulatedServe<S, Type extends string = string, Result extends Authenticated = boolean, Q extends Queries = Queries> {
  /** Gives the user of a token, as at `serveStore`. */
  readonly authenticate?: (token: string | null) => Result | Promise<Result>
  /** The part of the state that a user may see. */
  readonly view?: (state: S, user: UserOf<Result>, context: { readonly version: number }) => PartOf<S>
  /** Says if a user may dispatch a command. */
  readonly mayDispatch?: (
    command: StoreCommand & { readonly type: Type; readonly version?: number },
    user: UserOf<Result>,
  ) => boolean | string
  /**
   * The queries that pages may follow. The simulation checks each result against the state at the page's log position.
   */
  readonly queries?: Q & Queries<S, UserOf<Result>>
  /** The most queries that one page may follow, as at `serveStore`. */
  readonly maxQueries?: number
  /** The most rows in all queries of one page, as at `serveStore`. */
  readonly maxQueryRows?: number
  /** The most bytes of all query results of one page, as at `serveStore`. */
  readonly maxQueryBytes?: number
  /** The time between two keep-alives, as at `serveStore`. */
  readonly heartbeatMs?: number
  /** How often `authenticate` checks the token of an open connection again, as at `serveStore`. */
  readonly reauthenticateMs?: number
  /** The longest message of a page, as at `serveStore`. */
  readonly maxMessageBytes?: number
  /** The most bytes that wait in the connection of a slow page, as at `serveStore`. */
  readonly maxBufferedBytes?: number
  /** The most bytes of recent changes that are kept for pages that reconnect, as at `serveStore`. */
  readonly maxRingBytes?: number
  /** The token of a user's page. Default: the name. */
  readonly tokenOf?: (name: string) => string
  /** True: pages have `offlineStorage`, on a simulated IndexedDB. Default false. */
  readonly offline?: boolean
}

/** The code of a replica in `simulateStore`: the options of its store, and what runs beside it. */
export interface SimulatedRelease<Slices extends AnySlices> extends Omit<
  StoreOptions<Slices>,
  'id' | 'network' | 'storage' | 'scheduler' | 'random' | 'lost' | 'group'
> {
  /** With it, the replicas write an archive, which is checked. A simulated sink replaces the given one. */
  readonly archive?: Partial<ArchiveOptions> | undefined
  /** Runs at each start of each replica, such as your jobs. It may return an Observable, or a list of them. */
  readonly replica?: (store: Store<StateOf<NoInfer<Slices>>, CommandTypeOf<NoInfer<Slices>>>) => unknown
  /** Runs once at a replica of the new cluster, before the users and the faults. */
  readonly setup?: (store: Store<StateOf<NoInfer<Slices>>, CommandTypeOf<NoInfer<Slices>>>) => unknown
}

/* eslint-disable @typescript-eslint/no-explicit-any -- the previous release has another state, and other commands */
interface PreviousRelease extends Omit<SimulatedRelease<AnySlices>, 'replica' | 'setup'> {
  readonly replica?: (store: Store<any, any>) => unknown
  readonly setup?: (store: Store<any, any>) => unknown
  /** The types of the commands whose new reducers are meant to write something else into the former state. */
  readonly changedReducers?: ReadonlyArray<string>
  readonly page?: (store: ConnectedStore<any, any> & Querying<Queries>, user: string) => unknown
  readonly users?: Readonly<Record<string, (user: SimulatedUser<any>) => unknown>>
}
/* eslint-enable @typescript-eslint/no-explicit-any */

/**
 * An application for `simulateStore`: its code, its users and its rules.
 *
 * `replica`, `setup`, `page` and a visit may return a promise, an Observable, or an array of them. A call, such as a
 * dispatch, counts as an Observable there. So its refusal is an error, but `Declined` and `Indeterminate` are not.
 */
export interface SimulatedApp<
  Slices extends AnySlices,
  Result extends Authenticated = boolean,
  Q extends Queries = Queries,
> extends SimulatedRelease<Slices> {
  /**
   * With it, each user has a page, which goes offline and reloads. It needs the package `ws`. Pages close 30 seconds
   * after the last visit, and open again at the end. It applies to `previous` too.
   */
  readonly serve?: SimulatedServe<StateOf<NoInfer<Slices>>, CommandTypeOf<NoInfer<Slices>>, Result, Q>
  /** Runs at each load of each page. An Observable that it returns is subscribed to. */
  readonly page?: (
    store: ConnectedStore<StateOf<NoInfer<Slices>>, CommandTypeOf<NoInfer<Slices>>> & Querying<NoInfer<Q>>,
    user: string,
  ) => unknown
  /**
   * One visit of each user. It is repeated, with pauses, until the faults are over. A `DispatchError` or a `ReadError`
   * ends the visit, unless a reducer has thrown, and so does a query that is denied. Any other error fails the run.
   */
  readonly users?: Readonly<
    Record<string, (user: SimulatedUser<StateOf<NoInfer<Slices>>, CommandTypeOf<NoInfer<Slices>>, NoInfer<Q>>) => unknown>
  >
  /** Must hold after each command. */
  readonly always?: (state: StateOf<NoInfer<Slices>>) => Holds
  /** Must hold for each state that the page of a user gets. */
  readonly pagesAlways?: (state: StateOf<NoInfer<Slices>>, user: string) => Holds
  /** Must come true after the faults and the visits have ended. */
  readonly eventually?: (state: StateOf<NoInfer<Slices>>) => Holds
  /**
   * The release that runs first, with its own `setup`. A simulated operator then deploys this application over it. If
   * it has `users`, their old pages stay open, and all pages and commands name their version. `always` and
   * `pagesAlways` check only states of the new version.
   */
  readonly previous?: PreviousRelease
}

export type AnyApp = SimulatedApp<AnySlices, Authenticated>
