import {
  BehaviorSubject,
  catchError,
  defer,
  EMPTY,
  ignoreElements,
  map,
  merge,
  mergeMap,
  type Observable,
  of,
  Subject,
  switchMap,
  take,
  tap,
  timer,
} from 'rxjs'
import type { Batch, BatchId } from '../../../src/store/dispatch/outbox.js'
import { type ClientEffect, type ClientEvent, connecting, stepClient, type WholeSnapshot } from '../../../src/store/page/client.js'
import type { Answer, Hello, Welcome } from '../../../src/store/page/messages.js'
import { repeatAfter } from '../../base/rx/repeating.js'
import { transitions } from '../../base/rx/transitions.js'
import { Backoff } from '../../raft/network/tcp/backoff.js'
import type { Pending, Send } from '../dispatch/outbox.js'
import type { Reducing } from '../../../src/store/reduce/reducing.js'
import { textOf } from '../../../src/store/values/text.js'
import { reader } from './framing.js'
import type { ConnectTuning } from './options.js'
import { assumedBatch, changed, fits, loading, type PageState, received } from './pageState.js'
import { Cut, textsFrom, WrongState } from './socket.js'
import { newestLogFormat } from '../../../src/store/log/formats.js'

/**
 * The state of a page's connection to the servers.
 *
 * @example
 * const banner = (connection: Connection) => (connection._tag === 'Waiting' ? `Offline: ${connection.reason}` : '')
 */
export type Connection =
  | { readonly _tag: 'Connecting'; readonly url: string }
  /** The state of this server has arrived, and the page follows it. */
  | { readonly _tag: 'Following'; readonly url: string }
  /** There will be another try. */
  | { readonly _tag: 'Waiting'; readonly reason: string }

export interface PageConnectionOptions extends Omit<ConnectTuning, 'maxPending'> {
  /**
   * Is called if a server names another user than the page had, before the state is dropped. It throws to refuse that.
   */
  readonly onOtherUser: (user: string | null) => void
  /** Emits when the batch may be sent. */
  readonly store: (batch: Batch<Pending>) => Observable<unknown>
  readonly builtFor?: number | undefined
  readonly urls: ReadonlyArray<string>
  readonly page$: BehaviorSubject<PageState>
  readonly reducing: Reducing
}

/** The page's way to the servers: it runs `stepClient` for one connection at a time, and after each cut for another. */
export class PageConnection {
  readonly connection$: BehaviorSubject<Connection>
  /** The longest entry that the last server takes. */
  maxCommandBytes = Number.MAX_SAFE_INTEGER
  private readonly outgoing$ = new Subject<string>()
  private readonly answer$ = new Subject<Answer>()
  private readonly backoff: Backoff
  private lastBatch: BatchId | undefined
  /** The last batch that a log may have. */
  private lastSent: BatchId | undefined
  /** The session that the present server was told last. Its snapshots speak of that one. */
  private session: number | null = null
  private acknowledgedIndex = 0
  private turn: number

  constructor(private readonly options: PageConnectionOptions) {
    const { urls, random, reconnectMs } = options
    // Pages begin with any server, so that no server has them all.
    this.turn = Math.floor(random() * urls.length)
    this.connection$ = new BehaviorSubject<Connection>({ _tag: 'Connecting', url: urls[this.turn]! })
    this.backoff = new Backoff({ ...reconnectMs, random })
  }

  /** Follows the servers until it is unsubscribed. Emits nothing. */
  readonly run$: Observable<never> = defer(() => this.follow(this.options.urls[this.turn]!)).pipe(
    catchError((error: unknown) => this.lost(error)),
    repeatAfter(() => this.backoff.nextMs(), this.options.scheduler),
  )

  /** Sends an entry over each connection, until one has answered. */
  readonly execute: Send = (entry, track, batch) =>
    defer(() => {
      let tries = batch?.isRestored === true ? 1 : 0
      track?.(tries > 0)
      this.lastBatch = batch?.id
      if (tries > 0) this.lastSent = batch?.id
      const send = (): void => {
        track?.(true)
        this.lastSent = batch?.id
        this.session = batch?.id.session ?? null
        this.outgoing$.next(textOf({ _tag: 'Propose', proof: batch?.id.proof ?? null, isRetry: tries++ > 0, entry }))
      }
      const sending$ = this.connection$.pipe(
        switchMap(({ _tag }) => (_tag !== 'Following' ? EMPTY : batch === undefined ? of(null) : this.options.store(batch))),
        tap(send),
        ignoreElements(),
      )
      return merge(this.answer$, sending$).pipe(
        take(1),
        map(({ result, isUnsure }) => ({ result, mayBeApplied: isUnsure || tries > 1 })),
      )
    })

  /** One connection. It fails with the reason of its end. */
  private follow(url: string): Observable<never> {
    const { page$, webSocket, connectTimeoutMs, scheduler } = this.options
    this.connection$.next({ _tag: 'Connecting', url })
    const timeoutMs$ = new BehaviorSubject(connectTimeoutMs)
    const timedOut$ = timeoutMs$.pipe(
      switchMap((ms) => timer(ms, scheduler)),
      map((): ClientEvent => ({ _tag: 'TimedOut' })),
    )
    const message$ = this.token().pipe(
      switchMap((token) =>
        textsFrom(
          () => new webSocket(url),
          () => textOf(this.hello(token)),
          this.outgoing$,
        ),
      ),
      catchError(asCut),
      tap(() => this.connection$.value._tag === 'Following' && this.backoff.reset()),
      map(reader()),
    )
    return merge(timedOut$, message$).pipe(
      transitions(stepClient, connecting(page$.value, this.acknowledgedIndex)),
      tap(([state]) => (this.acknowledgedIndex = state.acknowledgedIndex)),
      mergeMap(([, effects]) => effects),
      tap((effect) => (effect._tag === 'ArmTimer' ? timeoutMs$.next(effect.ms) : this.perform(effect, url))),
      ignoreElements(),
    )
  }

  private perform(effect: Exclude<ClientEffect, { readonly _tag: 'ArmTimer' }>, url: string): void {
    const { page$, reducing, builtFor } = this.options
    switch (effect._tag) {
      case 'Welcome':
        return this.welcome(effect)
      case 'Snapshot':
        return this.receive(effect)
      case 'Changes':
        if (!fits(page$.value.version, builtFor)) return
        return page$.next(changed(page$.value, effect.changes, this.session, reducing.tables))
      case 'Answer':
        return this.answer$.next(effect)
      case 'Follow':
        return this.connection$.next({ _tag: 'Following', url })
      case 'Leave':
        throw new Cut(effect.reason)
    }
  }

  private welcome({ maxCommandBytes, user = null }: Welcome): void {
    const { page$, reducing, onOtherUser } = this.options
    const known = page$.value
    if (known.user !== user && known.phase !== 'Unidentified') onOtherUser(user)
    this.maxCommandBytes = maxCommandBytes
    if (known.user !== user || known.phase === 'Unidentified') page$.next(loading(reducing.initial, user))
  }

  private receive(snapshot: WholeSnapshot): void {
    const { page$, reducing, builtFor } = this.options
    this.backoff.reset()
    const isOtherHistory = snapshot.history !== (page$.value.history ?? snapshot.history)
    // In another history, another page may have a session of that name.
    if (isOtherHistory) [this.session, this.lastBatch] = [null, undefined]
    // Without a place, each connection begins with a snapshot.
    if (!fits(snapshot.version, builtFor)) return page$.next({ ...page$.value, version: snapshot.version, place: null })
    const reduced = isOtherHistory || snapshot.hasSession === false ? assumedBatch(snapshot, this.lastSent) : snapshot.reduced
    page$.next(received(page$.value, { ...snapshot, reduced }, this.session, reducing.tables))
  }

  private token(): Observable<string | null> {
    const { token } = this.options
    if (typeof token !== 'function') return of(token)
    return defer(async () => {
      const found = (await token()) ?? null
      if (found !== null && typeof found !== 'string') throw new Error('The function `token` must return a text, or null.')
      return found
    })
  }

  /** No entry has term 0. So with that term the server catches up with the page, and then sends a snapshot. */
  private hello(token: string | null): Hello {
    const { page$, reducing, builtFor: version } = this.options
    const { history, place, appliedIndex } = page$.value
    const has = history === null ? null : { history, place: place ?? { index: appliedIndex, term: 0 } }
    const { session = null, proof = null } = this.lastBatch ?? {}
    this.session = session
    return {
      _tag: 'Hello',
      format: 1,
      token,
      session,
      has,
      proof,
      slices: Object.keys(reducing.initial),
      logFormat: newestLogFormat,
      version,
    }
  }

  private lost(error: unknown): Observable<never> {
    const { page$, urls } = this.options
    this.turn = (this.turn + 1) % urls.length
    // A message that could not be read or applied would fail again after the same changes: begin with a snapshot.
    if (!(error instanceof Cut) || error instanceof WrongState) page$.next({ ...page$.value, place: null })
    else if (error.isRefused) this.backoff.exhaust()
    this.connection$.next({ _tag: 'Waiting', reason: reasonOf(error) })
    return EMPTY
  }
}

const reasonOf = (error: unknown): string => (error instanceof Error ? error.message : String(error))

const asCut = (error: unknown): never => {
  throw error instanceof Cut ? error : new Cut(reasonOf(error))
}
