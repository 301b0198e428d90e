import { BehaviorSubject, catchError, concatMap, defer, EMPTY, filter, map, type Observable, of, Subject, switchMap, take } from 'rxjs'
import { sessionId } from '../../../src/service/ids.js'
import { newestLogFormat } from '../../../src/store/entry.js'
import { repeatAfter } from '../../base/rx/repeating.js'
import { Backoff } from '../../raft/network/tcp/backoff.js'
import type { Executed } from '../executor.js'
import type { Refused, Send } from '../outbox.js'
import type { Reducing } from '../reducing.js'
import type { StoreResult } from '../replica.js'
import { textOf } from '../text.js'
import { changed, type Followed, notYet, received } from './followed.js'
import type { Answer, PageMessage } from './messages.js'
import type { ConnectTuning, PageSocket } from './options.js'
import { Reader, type ServerUpdate, type Welcome } from './reader.js'
import { Cut, cutBySilence, textsFrom } from './socket.js'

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
  readonly urls: ReadonlyArray<string>
  readonly followed$: BehaviorSubject<Followed>
  readonly reducing: Reducing
}

/** A server that is silent for so many heartbeats is lost. */
const heartbeats = 3

/** A connection on which the page was let in. */
interface Open {
  readonly socket: PageSocket
  readonly answer$: Subject<Answer>
}

/** The page's way to the servers: one connection at a time, and after each cut another one. */
export class PageConnection {
  readonly connection$: BehaviorSubject<Connection>
  /** The longest entry that the last server takes. */
  maxCommandBytes = Number.MAX_SAFE_INTEGER
  private readonly open$ = new BehaviorSubject<Open | null>(null)
  private readonly backoff: Backoff
  private session: { readonly id: number; readonly proof: string | null } | null = null
  /** The proof of a session of a former history. Another page may have a session of that name now. */
  private formerProof: string | null | undefined
  private turn: number

  constructor(private readonly options: PageConnectionOptions) {
    const { urls, random, reconnectMs } = options
    // Pages begin with any server, so that no server has them all.
    this.turn = Math.floor(random() * urls.length)
    this.connection$ = new BehaviorSubject<Connection>({ _tag: 'Connecting', url: urls[this.turn]! })
    this.backoff = new Backoff({ ...reconnectMs, random })
  }

  /** Follows the servers until it is unsubscribed. Emits nothing. */
  readonly run$: Observable<never> = defer(() => this.follow()).pipe(repeatAfter(() => this.backoff.nextMs(), this.options.scheduler))

  /**
   * Sends an entry over each connection until one has answered. The answer waits for the state in which it is true: a
   * server may answer before its changes arrive.
   */
  readonly execute: Send = (entry, track, batch) =>
    defer(() => {
      let isSent = batch?.wasSent === true
      track?.(isSent)
      if (batch !== undefined) this.session = { id: batch.name.session, proof: batch.name.proof }
      const send = ({ socket, answer$ }: Open): Observable<Answer> => {
        const wasSent = isSent
        isSent = true
        track?.(true)
        socket.send(`{"_tag":"Propose","proof":${JSON.stringify(this.session?.proof ?? null)},"entry":${entry}}`)
        return answer$.pipe(map((answer) => ({ ...answer, isUnsure: answer.isUnsure || wasSent })))
      }
      return this.open$.pipe(
        switchMap((open) => (open === null ? EMPTY : (batch?.stored$ ?? of(null)).pipe(switchMap(() => send(open))))),
        take(1),
        concatMap((answer) => this.whenSeen(answer)),
      )
    })

  private whenSeen({ result, isUnsure }: Answer): Observable<Executed<StoreResult | Refused>> {
    const { followed$ } = this.options
    const { history } = followed$.value
    const isSeen = (now: Followed): boolean => result._tag !== 'Reduced' || now.appliedIndex >= result.index || now.history !== history
    return followed$.pipe(
      filter(isSeen),
      take(1),
      map(() => ({ isUnsure, result: 'session' in result ? { ...result, session: sessionId(result.session) } : result })),
    )
  }

  /** One connection, from its beginning to its end. */
  private follow(): Observable<never> {
    const { urls, webSocket, connectTimeoutMs, scheduler } = this.options
    const url = urls[this.turn]!
    let patienceMs = connectTimeoutMs
    let socket: PageSocket | undefined
    const answer$ = new Subject<Answer>()
    const open = (): void => {
      if (this.open$.value !== null) return
      this.open$.next({ socket: socket!, answer$ })
      this.connection$.next({ _tag: 'Following', url })
    }
    const reader = new Reader((message) => {
      if (message._tag === 'Welcome') patienceMs = heartbeats * message.heartbeatMs
      if (message._tag === 'Welcome' ? this.welcome(message) : this.hear(message, answer$)) open()
    })
    const greet = (token: string | null) => (opened: PageSocket) => {
      socket = opened
      opened.send(textOf(this.hello(token)))
    }
    this.connection$.next({ _tag: 'Connecting', url })
    return this.token().pipe(
      switchMap((token) => textsFrom(() => new webSocket(url), greet(token))),
      cutBySilence(() => patienceMs, scheduler),
      concatMap((text) => this.read(reader, text)),
      catchError((error: unknown) => this.lost(error)),
    )
  }

  /** True if the page has its state already. A server of an older release does not say whether a snapshot follows. */
  private welcome({ maxCommandBytes, user = null, isResumed = true }: Welcome): boolean {
    const { followed$, reducing, onOtherUser } = this.options
    const known = followed$.value.user
    if (known !== undefined && known !== user) {
      onOtherUser(user)
      this.session = null
    }
    this.maxCommandBytes = maxCommandBytes
    if (known !== user) followed$.next(notYet(reducing.initial, user))
    return isResumed && followed$.value.phase === 'Received'
  }

  private read(reader: Reader, text: string): Observable<never> {
    const { followed$ } = this.options
    try {
      reader.read(text)
    } catch (error) {
      // It would go wrong again after the same changes: begin with a snapshot.
      followed$.next({ ...followed$.value, place: null })
      throw error
    }
    return EMPTY
  }

  private token(): Observable<string | null> {
    const { token } = this.options
    if (typeof token !== 'function') return of(token)
    return defer(async () => {
      const found = (await token()) ?? null
      if (found !== null && typeof found !== 'string') throw new Cut('The function `token` must return a text, or null.')
      return found
    })
  }

  private hello(token: string | null): PageMessage {
    const { followed$, reducing } = this.options
    const { history, place } = followed$.value
    const has = history === null || place === null ? null : { history, place }
    const { id: session = null, proof = null } = this.session ?? {}
    return { _tag: 'Hello', format: 1, token, session, has, proof, slices: Object.keys(reducing.initial), logFormat: newestLogFormat }
  }

  /** True if the message has brought the state. */
  private hear(message: ServerUpdate, answer$: Subject<Answer>): boolean {
    const { followed$, reducing } = this.options
    this.backoff.reset()
    const { history } = followed$.value
    if (message._tag === 'Snapshot' && history !== null && history !== message.history) this.formerProof = this.session?.proof
    const session = this.session === null || this.session.proof === this.formerProof ? null : this.session.id
    if (message._tag === 'Snapshot') followed$.next(received(followed$.value, message, message.text, reducing.tables))
    if (message._tag === 'Changes') followed$.next(changed(followed$.value, message.changes, session, reducing.tables))
    if (message._tag === 'Answer') answer$.next(message)
    return message._tag === 'Snapshot'
  }

  private lost(error: unknown): Observable<never> {
    const { urls } = this.options
    this.turn = (this.turn + 1) % urls.length
    this.open$.next(null)
    if (error instanceof Cut && error.isRefused) this.backoff.exhaust()
    this.connection$.next({ _tag: 'Waiting', reason: error instanceof Error ? error.message : String(error) })
    return EMPTY
  }
}
