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
  /** `() => true` admits every page. */
  readonly authenticate: ServeStoreTuning<Result>['authenticate']
  /** Port 0 takes any free port. */
  readonly port?: number
  /**
   * Your own HTTP or HTTPS server. If it also serves your HTML, the page needs no other address and no `corsOrigins`.
   */
  readonly server?: HttpServer | HttpsServer
  /**
   * The part of the state that a user sees. Nothing else leaves the server. It runs again when a part that it has read
   * changes; find the items of a user with `where`. `version` is the active one, whose shape the state has. Needed with
   * users. Default: the whole state.
   */
  readonly view?: (state: S, user: UserOf<Result>, context: { readonly version: number }) => PartOf<S>
  /**
   * The queries that pages may follow, by name (docs/queries.md). With queries you must give a `view` too, which should
   * hold only what every screen needs. Default: none.
   */
  readonly queries?: Queries<S, UserOf<Result>>
  /**
   * Runs when a page is admitted. It may return a function or a subscription, which is called or unsubscribed when the
   * page leaves.
   */
  readonly onPage?: (user: UserOf<Result>) => TeardownLogic
  /**
   * Returns true if the user may dispatch the command. With any other value the command is `Refused`, and a string
   * becomes the message. The command is the one that the reducer will get: it has the schema's output as its payload,
   * and that of an outdated page is converted. It is required if pages have users. Default: true.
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
  /** Default 127.0.0.1. */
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
   * The public host names under which pages reach this server. A request for an unknown name is refused. Default none.
   */
  readonly hostNames: ReadonlyArray<string>
  /** The origins of pages from elsewhere that may connect. Default none: only pages of the same host and port may. */
  readonly corsOrigins: ReadonlyArray<string>
  /** The most connections. The next one is refused. Default 1,000. */
  readonly maxConnections: number
  /** The longest message of a page. A command must fit in it. Default 64 KiB. */
  readonly maxMessageBytes: number
  /**
   * How many bytes may wait in the connection of a slow page. Beyond that, the page gets its changes later. Default 1
   * MiB.
   */
  readonly maxBufferedBytes: number
  /**
   * How many bytes of recent changes the server keeps for pages that reconnect or lag. A page that is further behind
   * gets the whole state. Default 4 MiB.
   */
  readonly maxRingBytes: number
  /** The most queries that one page may follow. The next one is refused. Default 100. */
  readonly maxQueries: number
  /** The most rows in the selections of all queries of one page. A query beyond them is refused. Default 10,000. */
  readonly maxQueryRows: number
  /** The maximum size of all query results of one page, as JSON. A query that exceeds it is refused. Default 8 MiB. */
  readonly maxQueryBytes: number
  /** The time between two keep-alives. A page that sends none in that time is cut off. Default 10,000. */
  readonly heartbeatMs: number
  /**
   * Gets a sentence if a bug or a function in these options fails a page. The server goes on. Default: a warning on the
   * console.
   */
  readonly onTrouble: (warning: string) => void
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
