import type { Server as HttpServer } from 'node:http'
import type { Server as HttpsServer } from 'node:https'
import type { SchedulerLike, TeardownLogic } from 'rxjs'
import type { StoreCommand } from '../../../../src/products/store/format/command.js'
import { type Check, fn, having, list, optional, scheduler, text, whole } from '../../../../src/options/checks.js'
import { checked } from '../../../../src/options/given.js'
import { InvalidOption } from '../../../../src/options/invalidOption.js'
import { checkQueries, type Queries } from '../../../../src/products/store/query/query.js'
import type { State } from '../../../../src/values/state.js'
import { defaultClock } from '../../../server/options/options.js'
import { neverThrowing, warn } from '../../../base/warn.js'
import type { Authenticated, PartOf, UserOf } from './user.js'

export type { Authenticated, PartOf, User, UserOf } from './user.js'

/**
 * The options of `serveStore`: a port of its own, or a server of yours.
 *
 * @example
 * import { createServer } from 'node:http'
 *
 * const options: ServeStoreOptions = { port: 8081, authenticate: () => true }
 * const beside: ServeStoreOptions = { server: createServer().listen(8080), path: '/store', authenticate: () => true }
 * serveStore(store, options).subscribe()
 */
export interface ServeStoreOptions<S = unknown, Type extends string = string, Result extends Authenticated = boolean> extends Partial<
  ServeStoreTuning<Result>
> {
  /**
   * Checks the `token` of a page. It returns the user, the user's id, or true to admit the page without a user. Any
   * other value refuses the page, so return false for a wrong token. If it throws or takes ten seconds, the page is
   * refused too, and `onTrouble` says why. `() => true` admits every page.
   */
  readonly authenticate: ServeStoreTuning<Result>['authenticate']
  /**
   * The port of a server that `serveStore` opens itself, without TLS. Port 0 takes any free port. Default: none, so
   * give either `port` or `server`.
   */
  readonly port?: number
  /**
   * Your own HTTP or HTTPS server. If it also serves your HTML, the page needs no other address and no `corsOrigins`.
   * Default: none, so give either `port` or `server`.
   */
  readonly server?: HttpServer | HttpsServer
  /**
   * Returns the part of the state that a user sees. A slice that it leaves out has its initial value in the page.
   * `version` is the active one, whose shape the state has. If it throws, the page is refused.
   *
   * It runs again when a part that it has read changes, and the pages of one user share that run. A key, `where`, `by`
   * and `range` read only the matching items. Any other use of a collection reads all its items. `tableFrom` and
   * `mapRows` process all their rows in each run, so give them few.
   *
   * It is required with users or `queries`. Default: the whole state.
   */
  readonly view?: (state: S, user: UserOf<Result>, context: { readonly version: number }) => PartOf<S>
  /**
   * The queries that pages may follow, by name (docs/queries.md). With queries you must give a `view` too, which should
   * hold only what every screen needs. Default: none.
   */
  readonly queries?: Queries<S, UserOf<Result>>
  /**
   * Runs when a page is admitted. It may return a function or a subscription, which is called or unsubscribed when the
   * page leaves. An error in it goes to `onTrouble`, and the page stays. Default: none.
   */
  readonly onPage?: (user: UserOf<Result>) => TeardownLogic
  /**
   * Returns true if the user may dispatch the command. With any other value the command is `Refused`, and a string
   * becomes the message. It is also `Refused` if this function throws, or if it is `internal`. The function gets the
   * command as the reducer will: its payload is the schema's output, and the command of an outdated page is converted.
   * It is required if pages have users. Default: every command that is not `internal`.
   */
  readonly mayDispatch?: (
    command: StoreCommand & { readonly type: Type; readonly version?: number },
    user: UserOf<Result>,
  ) => boolean | string
}

/**
 * Who may connect to `serveStore`, and its bounds, with the defaults.
 *
 * @example
 * const tuning: Partial<ServeStoreTuning> = {
 *   host: '0.0.0.0', path: '/store', authenticate: (token) => token === 'f1a7c1e0b9d24d6e',
 *   hostNames: ['todos.example.org'], corsOrigins: ['https://app.example.org'], maxConnections: 100,
 *   maxMessageBytes: 1 << 16, maxBufferedBytes: 1 << 20, maxRingBytes: 4 << 20, heartbeatMs: 10_000, scheduler,
 *   maxQueries: 100, maxQueryRows: 10_000, maxQueryBytes: 8 << 20,
 *   reauthenticateMs: 60_000, onTrouble: (warning) => console.error(warning),
 * }
 * serveStore(store, { port: 8080, authenticate: () => false, ...tuning }).subscribe()
 */
export interface ServeStoreTuning<Result extends Authenticated = boolean> {
  /** The address at which `port` listens. Give `0.0.0.0` to let other machines connect. Default: `127.0.0.1`. */
  readonly host: string
  /** The path of the address at which pages connect. Give one if `server` has other WebSockets too. Default: any. */
  readonly path: string
  /**
   * Checks the `token` of a page, and returns its user, or false to refuse the page. If it throws or takes ten seconds,
   * the page is refused, and `onTrouble` says why.
   */
  readonly authenticate: (token: string | null) => Result | Promise<Result>
  /**
   * How often `authenticate` checks the token of an open connection again. Default 60,000 for a page with a user, and
   * never for a page without one.
   */
  readonly reauthenticateMs: number
  /**
   * The public host names under which pages reach this server. A request for an unknown name is refused. Default: none.
   */
  readonly hostNames: ReadonlyArray<string>
  /** The other origins whose pages may connect. Default: none, so only pages of the same host and port may. */
  readonly corsOrigins: ReadonlyArray<string>
  /**
   * The most pages at this replica. The next one is refused, and tries again. After a deployment, all pages may be at
   * the same replica. Default 1,000.
   */
  readonly maxConnections: number
  /**
   * The longest message of a page. A command that does not fit is `Overloaded`. The arguments of a query may have 4,096
   * characters, or about a third of this limit if that is less. At least 1,024. Default 64 KiB.
   */
  readonly maxMessageBytes: number
  /**
   * How many bytes may wait in the connection of a slow page. Beyond that, the page gets its changes later, and it
   * holds up no other page. Default 1 MiB.
   */
  readonly maxBufferedBytes: number
  /**
   * How many bytes of recent changes a server without a `view` keeps for pages that reconnect or lag. A page that is
   * further behind gets the whole state. Default 4 MiB.
   */
  readonly maxRingBytes: number
  /** The most queries that one page may follow. The next one is refused as `TooMany`. Default 100. */
  readonly maxQueries: number
  /**
   * The most rows in the selections of all queries of one page. The query that exceeds this limit is refused as
   * `TooLarge`, and so are later ones. If that query took 50 ms or more, the server repeats the refusal for 50 times as
   * long, and for at most five minutes. Default 10,000.
   */
  readonly maxQueryRows: number
  /**
   * The size of all query results of one page together, as JSON. The query that exceeds this limit is refused as
   * `TooLarge`, and so are later ones. Default 8 MiB.
   */
  readonly maxQueryBytes: number
  /**
   * The time between two heartbeats. The server disconnects after at most two silent intervals, and the page after
   * three. Large values travel in parts of 16,384 characters, so a slow link must carry one part in this time.
   * Default 10,000.
   */
  readonly heartbeatMs: number
  /**
   * Gets a sentence if a bug or a function in these options fails a page. The server goes on. It also warns of a view
   * or a query that has twice taken 50 ms, and of a change that runs 100 views without changing their results.
   * Default: a warning on the console.
   */
  readonly onTrouble: (warning: string) => void
  /** The clock for heartbeats and time limits, which a test can replace. Default: real time. */
  readonly scheduler: SchedulerLike
}

const defaults = {
  host: '127.0.0.1',
  hostNames: [],
  corsOrigins: [],
  reauthenticateMs: 60_000,
  maxConnections: 1_000,
  maxMessageBytes: 1 << 16,
  maxBufferedBytes: 1 << 20,
  maxRingBytes: 4 << 20,
  maxQueries: 100,
  maxQueryRows: 10_000,
  maxQueryBytes: 8 << 20,
  heartbeatMs: 10_000,
  onTrouble: warn,
}

/** The options as the server uses them, whatever the types of the program are. */
export type AnyServeStoreOptions = ServeStoreOptions<State, string, Authenticated>

export type ResolvedServeStore = ReturnType<typeof resolvedServeStore>

const checkAuthenticate: Check = (name, value) => {
  if (value === undefined)
    throw new InvalidOption(name, 'must be given: check the token of a page there, or write `() => true` to let everyone read and dispatch')
  fn(name, value)
}

export const serveChecks = () => ({
  port: optional(whole(0, 65_535)),
  server: optional(having('on', 'address')),
  host: text,
  path: optional(text),
  authenticate: checkAuthenticate,
  reauthenticateMs: whole(),
  view: optional(fn),
  queries: optional(checkQueries),
  onPage: optional(fn),
  mayDispatch: optional(fn),
  hostNames: list(text),
  corsOrigins: list(text),
  maxConnections: whole(),
  maxMessageBytes: whole(1_024),
  maxBufferedBytes: whole(),
  maxRingBytes: whole(),
  maxQueries: whole(),
  maxQueryRows: whole(),
  maxQueryBytes: whole(),
  heartbeatMs: whole(),
  onTrouble: fn,
  scheduler,
})

const advice = { defaultVersion: 'leave it out, and pass `version` to `connectStore` in each page' }

/** The options with defaults. Throws `InvalidOption`. */
export const resolvedServeStore = (options: AnyServeStoreOptions) => {
  const resolved = checked(options, { ...defaults, scheduler: defaultClock }, serveChecks(), { advice })
  if ((resolved.port === undefined) === (resolved.server === undefined))
    throw new InvalidOption('port', 'must be given, or else `server`, and never both')
  if (resolved.queries !== undefined && resolved.view === undefined)
    throw new InvalidOption('view', 'must be given with `queries`, or else each page gets the whole state: `() => ({})` gives it nothing')
  const onTrouble = neverThrowing('onTrouble', resolved.onTrouble)
  return { ...resolved, onTrouble, checksAllAgain: options.reauthenticateMs !== undefined }
}
