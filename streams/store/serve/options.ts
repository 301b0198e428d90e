import type { Server as HttpServer } from 'node:http'
import type { Server as HttpsServer } from 'node:https'
import type { SchedulerLike, TeardownLogic } from 'rxjs'
import type { StoreCommand } from '../../../src/store/format/command.js'
import { check, fn, having, list, optional, scheduler, text, whole } from '../../../src/options/checks.js'
import { given, withDefaults } from '../../../src/options/given.js'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import { checkSpelling } from '../../../src/options/misspelt.js'
import { checkQueries, type Queries } from '../../../src/store/query/query.js'
import type { State } from '../../../src/store/values/state.js'
import { defaultClock } from '../../raft/server/options.js'
import { warn } from '../../base/warn.js'
import type { Authenticated, PartOf, UserOf } from './user.js'

export type { Authenticated, PartOf, User, UserOf } from './user.js'

/**
 * The options of `serveStore`: a port of its own, or a server of yours.
 *
 * @example
 * import { createServer } from 'node:http'
 *
 * const options: ServeStoreOptions = { port: 8081 }
 * const beside: ServeStoreOptions = { server: createServer().listen(8080), path: '/store' }
 * serveStore(store, options).subscribe()
 */
export interface ServeStoreOptions<S = unknown, Type extends string = string, Result extends Authenticated = boolean> extends Partial<
  ServeStoreTuning<Result>
> {
  /** Port 0 takes any free port. */
  readonly port?: number
  /** A server for HTTP or HTTPS. It serves the page too, so the page needs no other address and no `corsOrigins`. */
  readonly server?: HttpServer | HttpsServer
  /**
   * The part of the state that a user sees. Nothing else leaves the server. It runs again when a part that it has read
   * changes; find the items of a user with `where`. `version` is the active one, whose shape the state has. Needed with
   * users. Default: the whole state.
   */
  // As a rest parameter, the context is never undefined in a view, and a test that calls one may leave it out.
  readonly view?: (state: S, user: UserOf<Result>, ...context: ReadonlyArray<{ readonly version: number }>) => PartOf<S>
  /**
   * The queries that pages may follow, by their names (docs/queries.md). They need a `view`, which has only what each
   * page needs all the time. Default: none.
   */
  readonly queries?: Queries<S, UserOf<Result>>
  /**
   * Is called when a page is let in. The function or the subscription that it returns is ended when that page has gone.
   */
  readonly onPage?: (user: UserOf<Result>) => TeardownLogic
  /**
   * True if the user may dispatch the command. Else it ends as `Refused`, with the sentence that this returns. The
   * payload is the one that will be replicated, and `version` is the one that it was made for. Needed with users.
   * Default: true.
   */
  readonly mayDispatch?: (
    command: StoreCommand & { readonly type: Type; readonly version?: number },
    user: UserOf<Result>,
  ) => boolean | string
  /**
   * The version of the pages that name none. Their commands count as made for it, and they are disconnected while
   * another one is active. Default: they fit any version.
   */
  readonly defaultVersion?: number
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
 * serveStore(store, { port: 8080, ...tuning }).subscribe()
 */
export interface ServeStoreTuning<Result extends Authenticated = boolean> {
  /** Default 127.0.0.1. */
  readonly host: string
  /** The path of the address at which pages connect. Give one if `server` has other WebSockets too. Default: any. */
  readonly path: string
  /**
   * Judges the `token` of a page, and names its user. If it throws or takes ten seconds, the page is refused, and
   * `onTrouble` says why. Default: every page is let in, without a user, and beyond loopback `onTrouble` warns.
   */
  readonly authenticate: (token: string | null) => Result | Promise<Result>
  /**
   * The time after which `authenticate` is asked again for an open connection. Default 60,000 for the page of a user,
   * and never for another page.
   */
  readonly reauthenticateMs: number
  /** Other host names under which pages reach this server, as those of `kvHttp`. Default none. */
  readonly hostNames: ReadonlyArray<string>
  /** The origins of pages from elsewhere that may connect. Default none: only pages of the same host and port may. */
  readonly corsOrigins: ReadonlyArray<string>
  /** The most connections. The next one is refused. Default 1,000. */
  readonly maxConnections: number
  /** The longest message of a page. A command must fit in it. Default 64 KiB. */
  readonly maxMessageBytes: number
  /** What may wait in the connection of a slow page. After that it gets its changes later. Default 1 MiB. */
  readonly maxBufferedBytes: number
  /**
   * The last changes, as text, for pages that come back or are behind. A page that is further behind gets the whole
   * state. Default 4 MiB.
   */
  readonly maxRingBytes: number
  /** The most queries that one page may follow. The next one is refused. Default 100. */
  readonly maxQueries: number
  /** The most rows in the selections of all queries of one page. A query beyond them is refused. Default 10,000. */
  readonly maxQueryRows: number
  /** The same for the size of their results, as JSON. Default 8 MiB. */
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
  authenticate: (() => true) as (token: string | null) => unknown,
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

export type TunedServeStore = ReturnType<typeof tunedServeStore>

/** The options with defaults. Throws `InvalidOption`. */
export const tunedServeStore = (options: AnyServeStoreOptions) => {
  const tuned = withDefaults({ ...defaults, scheduler: defaultClock }, options)
  checkSpelling(options, ['authenticate', 'reauthenticateMs', 'view', 'queries', 'onPage', 'mayDispatch', 'defaultVersion'])
  if ((tuned.port === undefined) === (tuned.server === undefined))
    throw new InvalidOption('port', 'must be given, or else `server`, and never both')
  if (tuned.queries !== undefined && tuned.view === undefined)
    throw new InvalidOption('view', 'must be given with `queries`, or else each page gets the whole state: `() => ({})` gives it nothing')
  const checks = {
    port: optional(whole(0, 65_535)),
    server: optional(having('on', 'address')),
    host: text,
    path: optional(text),
    authenticate: fn,
    reauthenticateMs: whole(),
    view: optional(fn),
    queries: optional(checkQueries),
    onPage: optional(fn),
    mayDispatch: optional(fn),
    defaultVersion: optional(whole()),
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
  }
  check<AnyServeStoreOptions>(tuned, checks)
  const onTrouble = neverThrowing(tuned.onTrouble)
  const admitsAll = options.authenticate === undefined
  // The name may belong to the caller, who spreads a larger object into the options. So it is not refused.
  for (const name of Object.keys(given(options)).filter((one) => !Object.hasOwn(checks, one))) {
    const effect = admitsAll && /^auth/i.test(name) ? 'lets every page in: did you mean authenticate?' : 'ignores it.'
    onTrouble(`\`serveStore\` has no option ${name}, and ${effect}`)
  }
  return {
    ...tuned,
    onTrouble,
    checksAllAgain: options.reauthenticateMs !== undefined,
    admitsAll,
  }
}

/** It is called where errors are caught, so nothing would catch its own. */
const neverThrowing =
  (onTrouble: (warning: string) => unknown) =>
  (warning: string): void => {
    const tell = async (): Promise<unknown> => await onTrouble(warning)
    tell().catch(() => warn(`\`onTrouble\` has failed at this warning: ${warning}`))
  }
