import { concatMap, filter, interval, map, type Observable, of, race, Subscription, take, timeout, timer } from 'rxjs'
import type { RawData, WebSocket } from 'ws'
import { isAlarmed } from '../../../src/service/hashCheck/hashCheck.js'
import { sessionId } from '../../../src/service/ids.js'
import { stateIsFull } from '../../../src/store/size.js'
import type { ReportBug } from '../../base/http/bugs.js'
import { type BatchName, closeCodes, PageMessage, type ServerMessage } from '../../../src/store/page/messages.js'
import { messageIn } from '../../store/page/framing.js'
import type { StoreParts } from '../../store/parts.js'
import { type BatchAnswer, isReduced, type Replica, type StoreResult } from '../../store/replica.js'
import { textOf, withoutBareMarks } from '../../store/text.js'
import type { Access, Verdict } from './access.js'
import { type ChangeText, changeText, type Feed, type Feeds, type Follower } from './feed.js'
import type { TunedServeStore, User } from './options.js'
import { proposalOf } from './proposals.js'
import { historyOf, isProof, proofOf } from './signing.js'
import type { StateText } from './stateTexts.js'

/** What the pages of one server share. */
export interface PagesContext {
  readonly store: StoreParts
  readonly options: TunedServeStore
  readonly feeds: Feeds<User | null>
  readonly access: Access
  readonly reportBug: ReportBug
  /** Emits once, when the store has the key that it keeps. */
  readonly key$: Observable<string>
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

/** A page of an older release names no slices. It applies a snapshot faster than so many patches of a list. */
const manyPatches = 100

/** The close code of RFC 6455, §7.4.1. */
const internalError = 1011

/** Before every change that a ring has. */
const beforeAll = -1

/**
 * The server's side of a page. It has a position in the ring of its feed, and no queue. It sends the next changes
 * whenever its connection has room. Whatever throws here ends only this page.
 */
export class Page implements Follower {
  position = beforeAll
  private readonly lifetime = new Subscription()
  /** Answers and keep-alives. A page has one request at a time, so they are few. */
  private readonly answers: string[] = []
  /** Null until the page is let in. */
  private feed: Feed | null = null
  /** Undefined until `authenticate` has answered. */
  private user: User | null | undefined
  /** The slices that the page has named. Null: all. */
  private slices: ReadonlySet<string> | null = null
  /** The text of the state: it is being written, and then `sending`. */
  private taking: Subscription | null = null
  private sending: Iterator<string> | null = null
  /** True for a page of a release before tables. It reads no mark of a bare object, and no path with `__proto__`. */
  private isFormer = true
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
    socket.on('close', () => this.guarded(() => this.lifetime.unsubscribe()))
    this.lifetime.add(() => this.feed !== null && context.feeds.leave(this, this.feed))
    this.lifetime.add(this.subscribe(interval(heartbeatMs, scheduler), () => this.beat()))
  }

  /** Sends as much as the connection can take. */
  readonly pump = (): void =>
    this.guarded(() => {
      const { socket, context } = this
      while (socket.readyState === socket.OPEN) {
        this.isFull = socket.bufferedAmount >= context.options.maxBufferedBytes
        const text = this.isFull ? null : this.next()
        if (text === null) return
        socket.send(this.isFormer ? withoutBareMarks(text) : text, this.sent)
      }
    })

  abandon(): void {
    this.end(internalError, 'The server failed at this page, and its log says why.')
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
    const { feed, slices } = this
    if (feed === null || this.taking !== null) return null
    if (!feed.ring.has(this.position)) return this.takeSnapshot(feed, !feed.hasPast)
    const changes = feed.ring.from(this.position, messageBytes)
    if ((slices === null && changes.some(hasManyPatches)) || (this.isFormer && changes.some(hasProtoKey)))
      return this.takeSnapshot(feed, true)
    this.position += changes.length
    return changes.length === 0 ? null : `{"_tag":"Changes","changes":[${changes.map((change) => changeText(change, slices)).join()}]}`
  }

  private takeSnapshot({ texts }: Feed, isPresent: boolean): null {
    const taking = new Subscription()
    this.taking = taking
    this.lifetime.add(taking)
    taking.add(
      this.subscribe(texts.textOf(this.slices, isPresent), (text) => {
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
    this.abandon()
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
    else if (message?._tag === 'Propose' && this.feed !== null && !this.isAsking) this.propose(message)
    else this.end(closeCodes.badMessage, 'The server cannot read what this page sent: load the page again.')
  }

  private greet(hello: Hello): void {
    this.isGreeted = true
    this.isFormer = (hello.logFormat ?? 2) < 3
    this.slices = hello.slices === undefined ? null : new Set(hello.slices)
    this.lifetime.add(this.subscribe(this.context.access.verdicts(hello.token), (verdict) => this.judge(verdict, hello)))
  }

  private judge(verdict: Verdict, hello: Hello): void {
    if (this.isOver) return
    const isFirst = this.user === undefined
    if (verdict._tag === 'Refused' && isFirst) return this.end(closeCodes.tokenRefused, 'The server refused the token.')
    if (verdict._tag === 'Refused' || (!isFirst && verdict.user?.id !== this.user?.id))
      return this.end(closeCodes.tokenEnded, 'The token has ended.')
    this.user = verdict.user
    if (isFirst) this.lifetime.add(this.subscribe(this.caughtUp(hello.has), (has) => this.admit({ ...hello, has })))
    else if (this.feed !== null) this.renew(this.feed)
  }

  /**
   * Waits until the server has what the page has. Emits `has`, or null if it is of another log or a hash alarm doubts
   * it.
   */
  private caughtUp(has: Hello['has']): Observable<Hello['has']> {
    const { store, options, key$ } = this.context
    const { replica$ } = store
    return key$.pipe(
      concatMap((key) => {
        if (has === null || has.history !== historyOf(key) || isAlarmed(replica$.value.hashCheck)) return of(null)
        const caughtUp$ = replica$.pipe(filter(({ appliedIndex }) => appliedIndex >= has.place.index))
        return race(caughtUp$, timer(behindMs, options.scheduler)).pipe(
          take(1),
          map(() => has),
        )
      }),
    )
  }

  private admit({ has, session, proof = null }: Hello): void {
    if (this.isOver) return
    const { options, store, feeds } = this.context
    const feed = feeds.join(this, this.user ?? null)
    if (feed === null) return this.abandon()
    this.feed = feed
    this.position = (feed.hasPast && has !== null ? feed.ring.after(has.place) : null) ?? beforeAll
    // A page of an older release shows no proof. Without a view, each change names its session anyway.
    if (session !== null && ((feed.hasPast && proof === null) || this.owns(session, proof))) this.session = session
    const maxCommandBytes = Math.min(options.maxMessageBytes - envelopeBytes, store.maxCommandBytes)
    const isResumed = this.position !== beforeAll
    this.say({ _tag: 'Welcome', heartbeatMs: options.heartbeatMs, maxCommandBytes, user: this.user?.id ?? null, isResumed })
  }

  /**
   * With other rights the page follows another feed. A snapshot of the former one cannot be broken off, so its
   * connection ends.
   */
  private renew(former: Feed): void {
    const { feeds } = this.context
    const feed = feeds.join(this, this.user ?? null)
    if (feed === null) return this.abandon()
    if (feed === former) return
    feeds.leave(this, former)
    this.feed = feed
    this.position = beforeAll
    if (this.taking === null) this.pump()
    else this.end(closeCodes.tokenEnded, 'The rights of the user have changed.')
  }

  private owns(session: number, proof: string | null): boolean {
    return isProof(this.context.store.replica$.value.pagesKey!, session, proof, this.user?.id)
  }

  private propose({ entry, proof }: Propose): void {
    if (entry._tag === 'Register') return this.execute('{"_tag":"Register"}', 0)
    const { session, serial } = entry
    if (!this.owns(session, proof)) return this.answer({ _tag: 'UnknownSession', session }, false)
    this.session = session
    const proposal = proposalOf(entry, this.user ?? null, this.context.store, this.context.access)
    if (proposal._tag === 'Entry') this.execute(proposal.text, serial)
    else if (proposal._tag === 'Refused') this.answer(proposal, false)
    else this.end(closeCodes.badMessage, 'The batch is too long.')
  }

  private execute(entry: string, serial: number): void {
    this.isAsking = true
    const { store, options } = this.context
    const answered$ = store.execute(entry).pipe(timeout({ first: answerMs, scheduler: options.scheduler }))
    this.lifetime.add(
      answered$.subscribe({
        next: ({ result, isUnsure }) => {
          this.isAsking = false
          this.guarded(() => this.sendResult(result, isUnsure, serial))
        },
        error: () => this.end(closeCodes.noMajority, 'This server reaches no majority: ask another one.'),
      }),
    )
  }

  private sendResult(result: StoreResult, isUnsure: boolean, serial: number): void {
    const { store, feeds, options } = this.context
    switch (result._tag) {
      case 'Registered': {
        const { session } = result
        this.session = session
        return this.answer(
          { _tag: 'Registered', session, proof: proofOf(store.replica$.value.pagesKey!, session, this.user?.id) },
          isUnsure,
        )
      }
      case 'Reduced': {
        const { index, replies } = result
        const problems = options.view === undefined ? result.problems : withheld(result)
        feeds.confirm(this.feed!, { session: this.session!, serial }, index)
        return this.answer({ _tag: 'Reduced', index, problems, ...(replies && { replies }) }, isUnsure)
      }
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

const hasManyPatches = ({ slices }: ChangeText): boolean => slices.some(({ count }) => count > manyPatches)

const hasProtoKey = ({ slices }: ChangeText): boolean => slices.some((slice) => slice.hasProtoKey)

/** The message of an error may quote any part of the state. */
const withheld = ({ problems }: BatchAnswer): BatchAnswer['problems'] =>
  problems.map((problem) =>
    problem === null || problem === stateIsFull
      ? problem
      : 'The server keeps the message to itself. A reducer gives a page a reason with `decline`.',
  )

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
