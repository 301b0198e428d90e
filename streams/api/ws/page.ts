import {
  catchError,
  concatMap,
  defer,
  EMPTY,
  filter,
  from,
  interval,
  map,
  type Observable,
  of,
  race,
  Subscription,
  take,
  timeout,
  timer,
} from 'rxjs'
import type { RawData, WebSocket } from 'ws'
import { isAlarmed } from '../../../src/kv/hashCheck/hashCheck.js'
import { crc32 } from '../../../src/crc32.js'
import { Serial, sessionId } from '../../../src/kv/ids.js'
import { defaultLimits } from '../../../src/kv/limits.js'
import { type BatchName, closeCodes, messageIn, PageMessage, type ServerMessage } from '../../store/page/messages.js'
import { batchText } from '../../store/batch.js'
import type { StoreParts } from '../../store/parts.js'
import { admitted } from '../../store/reducing.js'
import { isReduced, type Replica, type StoreResult } from '../../store/replica.js'
import { textOf } from '../../store/text.js'
import type { TunedServeStore } from './options.js'
import type { Ring } from './ring.js'
import { historyOf, isProof, proofOf } from './signing.js'
import type { StateText, StateTexts } from './stateTexts.js'
import type { ReportBug } from '../../base/http/bugs.js'

/** What the pages of one server share. */
export interface PagesContext {
  readonly store: StoreParts
  readonly options: TunedServeStore
  readonly ring: Ring
  readonly texts: StateTexts
  readonly reportBug: ReportBug
}

type Hello = Extract<PageMessage, { readonly _tag: 'Hello' }>
type Propose = Extract<PageMessage, { readonly _tag: 'Propose' }>
type Answer = Extract<ServerMessage, { readonly _tag: 'Answer' }>

/** A message holds more than one change, up to this size. */
const messageBytes = 1 << 16

/** The bytes that a message needs in addition to its entry. */
const envelopeBytes = 256

/** How long a server that is behind a page tries to catch up. Then the page gets the older state. */
const behindMs = 5_000

/** How long the log may take to answer. Then the page is sent to another server, which may reach a majority. */
const answerMs = 10_000

/** The close code of RFC 6455, §7.4.1. */
const internalError = 1011

/** Before every change that a ring has. */
const beforeAll = -1

/**
 * One page. It has a position in the ring instead of a queue: whenever its connection can take more, it takes what
 * comes next. Nothing that a page sends throws.
 */
export class Page {
  private readonly lifetime = new Subscription()
  /** Answers and keep-alives. A page has one request at a time, so they are few. */
  private readonly answers: string[] = []
  /** Null until the page is let in. */
  private position: number | null = null
  /** The text of the state: it is being written, and then `sending`. */
  private taking: Subscription | null = null
  private sending: Iterator<string> | null = null
  private session: number | null = null
  private isGreeted = false
  private isAsking = false
  private isAlive = true
  private isFull = false
  private isOver = false

  constructor(
    private readonly socket: WebSocket,
    private readonly context: PagesContext,
  ) {
    const { heartbeatMs, scheduler } = context.options
    socket.on('message', (data, isBinary) => this.guarded(() => this.receive(data, isBinary)))
    socket.on('pong', () => (this.isAlive = true))
    socket.on('error', () => undefined) // `close` follows.
    socket.on('close', () => this.lifetime.unsubscribe())
    this.lifetime.add(interval(heartbeatMs, scheduler).subscribe(() => this.beat()))
  }

  /** Sends as much as the connection can take. */
  readonly pump = (): void => {
    const { socket, context } = this
    while (socket.readyState === socket.OPEN) {
      this.isFull = socket.bufferedAmount >= context.options.maxBufferedBytes
      const text = this.isFull ? null : this.next()
      if (text === null) return
      socket.send(text, this.sent)
    }
  }

  /** If a full connection has taken more, the page reads. Its answer to a ping may be late, behind all that. */
  private readonly sent = (): void => {
    this.isAlive ||= this.isFull
    this.pump()
  }

  private next(): string | null {
    const part = this.sending?.next()
    if (part?.done === false) return part.value
    if (part !== undefined) this.endSnapshot()
    const answer = this.answers.shift()
    if (answer !== undefined) return answer
    if (this.position === null || this.taking !== null) return null
    const { ring } = this.context
    if (!ring.has(this.position)) return this.takeSnapshot()
    const changes = ring.from(this.position, messageBytes)
    this.position += changes.length
    return changes.length === 0 ? null : `{"_tag":"Changes","changes":[${changes.join()}]}`
  }

  private takeSnapshot(): null {
    const taking = new Subscription()
    this.taking = taking
    this.lifetime.add(taking)
    taking.add(
      this.subscribe(this.context.texts.text$, (text) => {
        this.position = text.position
        this.sending = [textOf(headerOf(text, this.session)), ...text.parts].values()
        this.pump()
      }),
    )
    return null
  }

  private endSnapshot(): void {
    this.taking?.unsubscribe()
    this.taking = null
    this.sending = null
  }

  private beat(): void {
    if (!this.isAlive || !this.isGreeted || this.isOver) return this.socket.terminate()
    this.isAlive = false
    this.socket.ping()
    this.say({ _tag: 'Alive' })
  }

  private say(message: ServerMessage): void {
    this.answers.push(textOf(message))
    this.pump()
  }

  private end(code: number, reason: string): void {
    this.isOver = true
    this.socket.close(code, reason)
  }

  /** A bug ends this connection, and nothing else. The page connects again. */
  private readonly fail = (error: unknown): void => {
    this.context.reportBug(error)
    this.end(internalError, 'The server failed at this page, and its log says why.')
  }

  private guarded(work: () => void): void {
    try {
      work()
    } catch (error) {
      this.fail(error)
    }
  }

  private subscribe<T>(value$: Observable<T>, next: (value: T) => void): Subscription {
    return value$.subscribe({ next: (value) => this.guarded(() => next(value)), error: this.fail })
  }

  private receive(data: RawData, isBinary: boolean): void {
    if (this.isOver) return
    this.isAlive = true
    const message = isBinary ? null : messageIn(PageMessage, (data as Buffer).toString())
    if (message?._tag === 'Hello' && !this.isGreeted) this.greet(message)
    else if (message?._tag === 'Propose' && this.position !== null && !this.isAsking) this.propose(message)
    else this.end(closeCodes.badMessage, 'The server cannot read what this page sent: load the page again.')
  }

  private greet({ token, session, has }: Hello): void {
    this.isGreeted = true
    this.session = session
    const { authenticate } = this.context.options
    const admitted$ = defer(() => from(Promise.resolve(authenticate(token)))).pipe(
      catchError(() => of(false)),
      concatMap((isAllowed: unknown) => {
        if (isAllowed === true) return this.positionAfter(has)
        this.end(closeCodes.tokenRefused, 'The server refused the token.')
        return EMPTY
      }),
    )
    this.lifetime.add(this.subscribe(admitted$, (position) => this.admit(position)))
  }

  /** Where the page goes on: after the changes that it has, if the ring knows them and no hash alarm doubts them. */
  private positionAfter(has: Hello['has']): Observable<number> {
    const { store, ring, options } = this.context
    const { replica$ } = store
    return replica$.pipe(
      filter(({ version, pagesKey }) => version > 0 && pagesKey !== null),
      take(1),
      concatMap(({ pagesKey, hashCheck }) => {
        if (has === null || has.history !== historyOf(pagesKey!) || isAlarmed(hashCheck)) return of(beforeAll)
        const { place } = has
        const caughtUp$ = replica$.pipe(filter(({ appliedIndex }) => appliedIndex >= place.index))
        return race(caughtUp$, timer(behindMs, options.scheduler)).pipe(
          take(1),
          map(() => ring.after(place) ?? beforeAll),
        )
      }),
    )
  }

  private admit(position: number): void {
    const { options, store } = this.context
    this.position = position
    const maxCommandBytes = Math.min(options.maxMessageBytes - envelopeBytes, store.maxCommandBytes)
    this.say({ _tag: 'Welcome', heartbeatMs: options.heartbeatMs, maxCommandBytes })
  }

  private propose({ entry, proof }: Propose): void {
    if (entry._tag === 'Register') return this.execute('{"_tag":"Register"}')
    const { reducing, replica$, maxCommandBytes } = this.context.store
    const { version, pagesKey } = replica$.value
    const { session, serial, commands } = entry
    if (!isProof(pagesKey!, session, proof)) return this.answer({ _tag: 'UnknownSession', session }, false)
    this.session = session
    const texts: string[] = []
    for (const command of commands) {
      const logged = admitted(reducing, command, version)
      if (logged._tag === 'Left') return this.answer({ _tag: 'Refused', at: texts.length, message: logged.left }, false)
      texts.push(textOf(logged.right))
    }
    const hasSchema = commands.some(({ type }) => reducing.reducerOf(type)!.schema !== undefined)
    const text = batchText({ session, serial, commands: texts, hash: hasSchema ? crc32(Buffer.from(textOf(commands))) : undefined })
    const isFit = Serial.is(serial) && commands.length <= defaultLimits.maxUnanswered && Buffer.byteLength(text) <= maxCommandBytes
    if (isFit) this.execute(text)
    else this.end(closeCodes.badMessage, 'The batch is too long.')
  }

  private execute(entry: string): void {
    this.isAsking = true
    const { store, options } = this.context
    const answered$ = store.execute(entry).pipe(timeout({ first: answerMs, scheduler: options.scheduler }))
    this.lifetime.add(
      answered$.subscribe({
        next: ({ result, isUnsure }) => {
          this.isAsking = false
          this.guarded(() => this.sendResult(result, isUnsure))
        },
        error: () => this.end(closeCodes.noMajority, 'This server reaches no majority: ask another one.'),
      }),
    )
  }

  private sendResult(result: StoreResult, isUnsure: boolean): void {
    switch (result._tag) {
      case 'Registered': {
        const { session } = result
        this.session = session
        return this.answer({ _tag: 'Registered', session, proof: proofOf(this.context.store.replica$.value.pagesKey!, session) }, isUnsure)
      }
      case 'Reduced':
        return this.answer(
          { _tag: 'Reduced', index: result.index, problems: result.problems, ...(result.replies && { replies: result.replies }) },
          isUnsure,
        )
      case 'UnknownSession':
        return this.answer({ _tag: 'UnknownSession', session: result.session }, isUnsure)
      default:
        // The serial was used for something else. Its outcome is unknown.
        return this.answer({ _tag: 'UnknownSession', session: this.session ?? 0 }, true)
    }
  }

  private answer(result: Answer['result'], isUnsure: boolean): void {
    this.say({ _tag: 'Answer', result, isUnsure })
  }
}

const headerOf = ({ replica, place, parts }: StateText, session: number | null): ServerMessage => ({
  _tag: 'Snapshot',
  history: historyOf(replica.pagesKey!),
  appliedIndex: replica.appliedIndex,
  version: replica.version,
  place,
  reduced: session === null ? null : lastBatch(replica, session),
  parts: parts.length,
})

/** The last batch of a session that the replica has: an outbox sends one at a time, so the others are forgotten. */
const lastBatch = (replica: Replica, session: number): BatchName | null => {
  const id = sessionId(session)
  const first = replica.clients.sessions.get(id)?.value
  return first !== undefined && isReduced(replica, id, first) ? { session, serial: first } : null
}
