import {
  BehaviorSubject,
  catchError,
  combineLatest,
  concat,
  defer,
  distinctUntilChanged,
  EMPTY,
  filter,
  ignoreElements,
  map,
  merge,
  mergeMap,
  type Observable,
  of,
  repeat,
  Subject,
  switchMap,
  take,
  tap,
  timer,
} from 'rxjs'
import type { OutboxBatch, Response } from '../../../../src/products/store/dispatch/outbox.js'
import {
  type ArmTimer,
  type ClientEffect,
  type ClientEvent,
  type Greet,
  initialClientState,
  stepClient,
  type WholeSnapshot,
} from '../../../../src/products/store/page/client.js'
import type { AnswerMessage, Hello, Read, Welcome } from '../../../../src/products/store/page/messages.js'
import { countTries, firstLogin, noteAuthor, noteCommand, noteToken, type Token } from '../../../../src/products/store/page/login.js'
import { wakeUps } from '../../../base/browser/wakeUps.js'
import { wallNowOf } from '../../../base/time/clock.js'
import { Backoff } from '../../../network/tcp/backoff.js'
import type { PendingCommand, Send } from '../dispatch/outbox.js'
import type { RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'
import { toJson } from '../../../../src/values/json.js'
import { createMessageReader } from './framing.js'
import type { ConnectTuning } from './options.js'
import { hashSlices, loadingState, matchesVersion, type PageState, receiveChanges, receiveSnapshot } from './pageState.js'
import type { QueryConnectionHooks } from './queries/types.js'
import { ConnectionLost, textsFrom, WrongState } from './socket.js'
import { newestLogFormat } from '../../../../src/values/formats.js'
import { messageOf } from '../../../../src/thrown.js'

/**
 * The state of a page's connection to the servers.
 *
 * @example
 * const banner = (connection: Connection) => (connection._tag === 'Waiting' ? `Offline: ${connection.reason}` : '')
 */
export type Connection =
  /** The page tries this server, and waits for its state. */
  | { readonly _tag: 'Connecting'; readonly url: string }
  /** The state of this server has arrived, and the page follows it. */
  | { readonly _tag: 'Following'; readonly url: string }
  /** The page has no connection, for this reason. It will try again. */
  | { readonly _tag: 'Waiting'; readonly reason: string }

export interface ServerConnectionOptions extends Omit<ConnectTuning, 'maxPending'> {
  /**
   * Is called if a server names another user than the page had, before the state is dropped. It throws to refuse that.
   */
  readonly onOtherUser: (user: string | null, message?: string) => void
  readonly countPending: () => number
  /**
   * Writes the serials of a batch to offline storage, if there is any. Emits null when the batch may be sent, or the
   * answer to a batch that must not be.
   */
  readonly persistBatch: (batch: OutboxBatch<PendingCommand>) => Observable<Response['result'] | null>
  readonly builtFor?: number | undefined
  readonly urls: ReadonlyArray<string>
  readonly page$: BehaviorSubject<PageState>
  readonly rootReducer: RootReducer
  /** True if the page takes the commands of closed pages. */
  readonly inherits: boolean
  readonly queries?: QueryConnectionHooks | undefined
}

/** After a wake-up, a heartbeat that is due has this long to arrive. */
const graceMs = 1_000

/** A page's connection to the cluster. It runs `stepClient` on one WebSocket, and reconnects to the next server. */
export class ServerConnection {
  readonly connection$: BehaviorSubject<Connection>
  /** The longest entry that the last server takes. */
  maxCommandBytes = Number.MAX_SAFE_INTEGER
  /** That server's sentence for a longer command. */
  tooLong: string | undefined
  readonly #outgoing$ = new Subject<string>()
  readonly #answer$ = new Subject<AnswerMessage>()
  readonly #read$ = new Subject<Read>()
  readonly #backoff: Backoff
  readonly #timer$ = new Subject<ArmTimer>()
  readonly #woken$ = new Subject<void>()
  readonly #renewed$ = new BehaviorSubject(null)
  readonly #now: () => number
  #login = firstLogin
  #state = initialClientState
  #reads = 0
  #urlIndex: number

  constructor(private readonly options: ServerConnectionOptions) {
    const { urls, random, reconnectMs, scheduler } = options
    this.#now = wallNowOf(scheduler)
    // Pages begin with any server, so that no server has them all.
    this.#urlIndex = Math.floor(random() * urls.length)
    this.connection$ = new BehaviorSubject<Connection>({ _tag: 'Connecting', url: urls[this.#urlIndex]! })
    this.#backoff = new Backoff({ ...reconnectMs, random })
    options.queries?.message$.subscribe((message) => this.#outgoing$.next(toJson(message)))
  }

  /** Follows the servers until it is unsubscribed. Emits nothing. */
  readonly run$: Observable<never> = merge(
    wakeUps().pipe(
      tap(() => this.#backoff.reset()),
      tap(() => this.#woken$.next()),
    ),
    this.#renewed$.pipe(switchMap(() => this.#followInTurn())),
  ).pipe(ignoreElements())

  /** Sends an entry over each connection, until one has answered. */
  readonly execute: Send = (entry, onAttempt, batch) =>
    defer(() => {
      this.#step({ _tag: 'Requested', batch })
      onAttempt?.(this.#state.tries > 0)
      const persisted$ = batch === undefined ? of(null) : defer(() => this.options.persistBatch(batch))
      const sending$ = this.connection$.pipe(
        switchMap(({ _tag }) => (_tag === 'Following' ? persisted$ : EMPTY)),
        mergeMap((result) => {
          if (result !== null) return of({ result, isUnsure: false })
          onAttempt?.(true)
          this.#step({ _tag: 'Sendable', entry })
          return EMPTY
        }),
      )
      return merge(this.#answer$, sending$).pipe(
        take(1),
        map(({ result, isUnsure }) => ({ result, mayBeApplied: isUnsure })),
      )
    })

  /** Emits once the page has all that was committed at the subscription. It asks over each connection anew. */
  catchUp(): Observable<Read> {
    const { page$, builtFor } = this.options
    const ask$ = defer(() => {
      const read: Read = { _tag: 'Read', number: ++this.#reads }
      const send$ = defer(() => (this.#outgoing$.next(toJson(read)), EMPTY))
      return merge(this.#read$.pipe(filter(({ number }) => number >= read.number)), send$)
    })
    // A page of another version takes no changes.
    return combineLatest([this.connection$, page$]).pipe(
      map(([{ _tag }, { version }]) => _tag === 'Following' && matchesVersion(version, builtFor)),
      distinctUntilChanged(),
      switchMap((follows) => (follows ? ask$ : EMPTY)),
      take(1),
    )
  }

  /** Connects anew, and emits how that has ended. It waits a turn, because a subscriber of the page may call it. */
  renewToken(): Observable<Connection> {
    return timer(0, this.options.scheduler).pipe(
      switchMap(() => {
        this.#login = { ...this.#login, phase: 'Renewing' }
        this.#backoff.reset()
        this.options.queries?.onDisconnect(null)
        this.#renewed$.next(null)
        return this.connection$
      }),
      filter(({ _tag }) => _tag !== 'Connecting'),
    )
  }

  /** Ties a new command to the present token. */
  onCommand(): void {
    this.#login = noteCommand(this.#login)
  }

  /** One server after another. A wake-up ends the wait between two. */
  #followInTurn(): Observable<never> {
    return defer(() => this.#follow(this.options.urls[this.#urlIndex]!)).pipe(
      catchError((error: unknown) => this.#onDisconnect(error)),
      repeat({ delay: () => merge(timer(this.#backoff.nextMs(), this.options.scheduler), this.#woken$) }),
    )
  }

  /** Timers stand still while a device sleeps, so a tab that wakes up asks the wall clock. */
  #timeOut({ ms, wokenMs = ms }: Omit<ArmTimer, '_tag'>): Observable<unknown> {
    const { scheduler } = this.options
    const dueAt = this.#now() + wokenMs
    return merge(timer(ms, scheduler), this.#woken$.pipe(mergeMap(() => timer(Math.max(0, dueAt - this.#now()) + graceMs, scheduler))))
  }

  /** One connection. It fails with the reason of its end. */
  #follow(url: string): Observable<never> {
    const { page$, countPending, connectTimeoutMs, inherits } = this.options
    this.connection$.next({ _tag: 'Connecting', url })
    this.#step({ _tag: 'Connecting', page: page$.value })
    const timedOut$ = concat(of({ ms: connectTimeoutMs }), this.#timer$).pipe(
      switchMap((armed) => this.#timeOut(armed)),
      map((): ClientEvent => ({ _tag: 'TimedOut' })),
    )
    const message$ = this.#token().pipe(
      switchMap((token) => {
        this.#login = noteToken(this.#login, token, countPending())
        // A page with offline storage has one user for all its life.
        const former = inherits ? [] : this.#login.unchecked.filter((other) => other !== token)
        return concat(...former.map((other) => this.#checkToken(url, other)), this.#open(url, token))
      }),
      catchError(throwAsConnectionLost),
      tap(() => this.connection$.value._tag === 'Following' && this.#backoff.reset()),
      map(createMessageReader()),
    )
    return merge(timedOut$, message$).pipe(
      tap((event) => this.#step(event)),
      ignoreElements(),
    )
  }

  #open(url: string, token: Token): Observable<string> {
    return textsFrom(
      () => new this.options.webSocket(url),
      () => this.#step({ _tag: 'Opened', token }),
      this.#outgoing$,
    )
  }

  /** Learns the user of a former token, over a connection that ends with its welcome. */
  #checkToken(url: string, token: Token): Observable<never> {
    return this.#open(url, token).pipe(
      map(createMessageReader()),
      filter((message) => message._tag === 'Welcome'),
      take(1),
      map(({ user }) => user),
      catchError((error: unknown) => (error instanceof ConnectionLost && error.isRefused ? of(null) : throwAsConnectionLost(error))),
      tap((user) => (this.#login = noteAuthor(this.#login, token, user))),
      ignoreElements(),
    )
  }

  #step(event: ClientEvent): void {
    const [state, effects] = stepClient(this.#state, event)
    this.#state = state
    for (const effect of effects) this.#perform(effect)
  }

  #perform(effect: ClientEffect): void {
    const { page$, rootReducer, builtFor, urls } = this.options
    switch (effect._tag) {
      case 'Greet':
        return this.#outgoing$.next(toJson(this.#hello(effect)))
      case 'Propose':
        return this.#outgoing$.next(toJson(effect))
      case 'Welcome':
        return this.#welcome(effect)
      case 'Snapshot':
        return this.#receive(effect, effect.session)
      case 'Changes':
        if (!matchesVersion(page$.value.version, builtFor)) return
        return page$.next(receiveChanges(page$.value, effect.changes, effect.session, rootReducer.tables))
      case 'Answer':
        return this.#answer$.next(effect)
      case 'Read':
        return this.#read$.next(effect)
      case 'ArmTimer':
        return this.#timer$.next(effect)
      case 'Follow':
        return this.connection$.next({ _tag: 'Following', url: urls[this.#urlIndex]! })
      case 'Leave':
        throw new ConnectionLost(effect.reason)
    }
  }

  #welcome({ maxCommandBytes, tooLong, user, queries: limits }: Welcome): void {
    const { page$, rootReducer, onOtherUser, countPending, token, queries } = this.options
    const known = page$.value
    const login = this.#login
    const lacksFirstToken = known.phase === 'Unidentified' && token !== null && login.token === null
    const tries = countTries(login, { ...known, lacksFirstToken, pending: countPending() })
    if (user === null && tries > 0) {
      if (login.triesLeft === undefined) this.#backoff.reset()
      this.#login = { ...login, triesLeft: tries - 1 }
      throw new ConnectionLost('The token names no user.')
    }
    if (known.user !== user && known.phase !== 'Unidentified') onOtherUser(user)
    else if (login.authors.some((author) => author !== user)) onOtherUser(user, 'The page has another user now, or its token has ended.')
    this.#login = { ...firstLogin, phase: 'Later', welcomed: login.token }
    this.maxCommandBytes = maxCommandBytes
    this.tooLong = tooLong
    if (known.user !== user || known.phase === 'Unidentified') page$.next(loadingState(rootReducer.initial, user))
    queries?.onWelcome(limits)
  }

  #receive(snapshot: WholeSnapshot, session: number | null): void {
    const { page$, rootReducer, builtFor, queries } = this.options
    this.#backoff.reset()
    // Without a place, each connection begins with a snapshot.
    if (!matchesVersion(snapshot.version, builtFor)) return page$.next({ ...page$.value, version: snapshot.version, place: null })
    const state = { ...page$.value.state, ...queries?.held() }
    page$.next(receiveSnapshot({ ...page$.value, state }, snapshot, session, rootReducer.tables, queries?.shareRows))
  }

  #token(): Observable<Token> {
    const { token } = this.options
    if (typeof token !== 'function') return of(token)
    return defer(async () => {
      const found = (await token()) ?? null
      if (found !== null && typeof found !== 'string') throw new Error('The function `token` must return a string, or null.')
      return found
    })
  }

  /** No entry has term 0. So with that term the server catches up with the page, and then sends a snapshot. */
  #hello({ token, session, proof }: Greet): Hello {
    const { page$, rootReducer, builtFor: version, queries, inherits } = this.options
    const { history, place, appliedIndex } = page$.value
    const has = history === null ? null : { history, place: place ?? { index: appliedIndex, term: 0 } }
    return {
      _tag: 'Hello',
      format: 1,
      token,
      session,
      has,
      proof,
      slices: Object.keys(rootReducer.initial),
      logFormat: newestLogFormat,
      version,
      holds: hashSlices(page$.value),
      asks: queries && true,
      inherits,
    }
  }

  #onDisconnect(error: unknown): Observable<never> {
    const { page$, urls, queries } = this.options
    queries?.onDisconnect(error)
    this.#urlIndex = (this.#urlIndex + 1) % urls.length
    // A message that could not be read or applied would fail again after the same changes: begin with a snapshot.
    if (!(error instanceof ConnectionLost) || error instanceof WrongState) page$.next({ ...page$.value, place: null })
    else if (error.isRefused) this.#backoff.exhaust()
    this.connection$.next({ _tag: 'Waiting', reason: messageOf(error) })
    return EMPTY
  }
}

const throwAsConnectionLost = (error: unknown): never => {
  throw error instanceof ConnectionLost ? error : new ConnectionLost(messageOf(error))
}
