import { Observable, take } from 'rxjs'
import type { WebSocket } from 'ws'
import type { TimeSliced } from '../../../../src/timeSlices.js'
import { findLastBatch, isFence } from '../../../../src/products/store/log/batches.js'
import type { Hello, ServerMessage, Snapshot } from '../../../../src/products/store/page/messages.js'
import type { CaughtUp, CloseReason } from '../../../../src/products/store/page/server.js'
import type { ReplicaState } from '../../../../src/products/store/log/replica.js'
import { toJson } from '../../../../src/values/json.js'
import type { PagesContext } from './context.js'
import type { Feed, FeedText, PageConnection, SnapshotText } from './feed.js'
import { inParts, partLength } from './framing.js'
import type { WaitingPage } from './line.js'
import type { User } from './options.js'
import { historyOf, isProof } from './signing.js'

/** The bytes that a message needs in addition to its entry. */
const envelopeBytes = 256

const tooLong = (maxMessageBytes: number): string =>
  `The command exceeds maxMessageBytes of \`serveStore\` (${maxMessageBytes}): send less, or raise it.`

/** A message of the feed, from its first time slice until the socket has taken its last part. */
type Transfer = { readonly _tag: 'Making'; readonly work: TimeSliced<FeedText | null> } | { readonly _tag: 'Sending' }

/** What must not overtake the changes that were there when it came. */
interface Held {
  /** The end of the feed at that time. */
  readonly after: number
  readonly release: () => void
}

/**
 * Writes to the WebSocket of an admitted page. A page that is behind joins the line once its socket has room, so a slow
 * page holds up no other. It reads nothing before its turn, so its message is made with the rights of that moment.
 */
export class Sender implements PageConnection, WaitingPage {
  /** A snapshot names the last batch of this session. */
  session: number | null = null
  feed: Feed | null = null
  /** The welcome, heartbeats, and the answers that wait for no change any more. */
  private readonly messages: string[] = []
  /** A page has one proposal and one read at a time. */
  private readonly held: Held[] = []
  private transfer: Transfer | null = null
  /** The messages that are being sent in parts. Nothing may come between the parts of one. */
  private readonly parts: Iterator<string, void>[] = []
  private sentSincePing = 0

  constructor(
    private readonly socket: WebSocket,
    readonly hello: Hello,
    private readonly context: PagesContext,
    readonly close: (why: CloseReason) => void,
  ) {}

  /** True while the page waits in the line, or a long message is on its way. A page that leaves now loses it. */
  get isInTransfer(): boolean {
    return this.context.line.has(this) || this.transfer !== null || this.parts.length > 0 || this.socket.bufferedAmount > partLength
  }

  welcome(user: User | null, log: CaughtUp['log']): void {
    const { options, store, feeds } = this.context
    const { session, proof } = this.hello
    const { pagesKey } = store.replica$.value
    this.feed = feeds.join(this, user, log)
    if (session !== null && isProof(pagesKey!, session, proof, user?.id)) this.session = session
    const roomInMessage = options.maxMessageBytes - envelopeBytes
    this.send({
      _tag: 'Welcome',
      heartbeatMs: options.heartbeatMs,
      maxCommandBytes: Math.min(roomInMessage, store.maxCommandBytes),
      tooLong: roomInMessage < store.maxCommandBytes ? tooLong(options.maxMessageBytes) : undefined,
      user: user?.id ?? null,
      isResumed: this.feed.isResumed,
      isRolledBack: log === 'RolledBack',
      queries: feeds.limits,
      reads: true,
    })
  }

  /** If the permissions change during a transfer, the connection is closed: a message cannot be broken off. */
  renew(user: User | null): void {
    const isBusy = this.transfer !== null
    if (this.feed!.updateUser(user) && isBusy) this.close('rightsChanged')
  }

  send(message: ServerMessage): void {
    const text = toJson(message)
    if (message._tag === 'Answer') return this.hold(() => this.messages.push(text))
    this.messages.push(text)
    this.pump()
  }

  /** Emits once the socket has taken the changes that were there at the subscription. */
  readonly upToDate$ = new Observable<void>((subscriber) => this.hold(() => subscriber.next())).pipe(take(1))

  /** A throw ends only this page. */
  prepare(): number {
    if (this.socket.readyState !== this.socket.OPEN) return 0
    try {
      const work = this.transfer?._tag === 'Making' ? this.transfer.work : this.feed!.next()
      this.transfer = { _tag: 'Making', work }
      const step = work.next()
      if (step.done !== true) this.context.line.add(this, 'Urgent')
      else if (step.value === null) this.transfer = null
      else {
        this.beginSending(step.value)
        return lengthOf(step.value)
      }
    } catch (error) {
      this.fail(error)
    }
    return 0
  }

  /** Sends as much as the connection can take. A throw ends only this page. */
  readonly pump = (): void => {
    const { socket, context } = this
    try {
      while (socket.readyState === socket.OPEN && socket.bufferedAmount < context.options.maxBufferedBytes) {
        const text = this.nextText()
        if (text === null) return this.joinLineIfBehind()
        // The ping of a heartbeat may wait behind all that is sent. These show that a slow page still reads, and they
        // are at most one part apart.
        if ((this.sentSincePing += text.length) > partLength) {
          this.sentSincePing = text.length
          socket.ping(undefined, undefined, this.pump)
        }
        socket.send(text, this.pump)
      }
    } catch (error) {
      this.fail(error)
    }
  }

  leave(): void {
    this.context.line.delete(this)
    try {
      this.feed?.leave()
    } catch (error) {
      this.context.reportBug(error)
    }
  }

  private fail(error: unknown): void {
    this.context.reportBug(error)
    this.close('bug')
  }

  private nextText(): string | null {
    while (this.parts.length > 0) {
      const part = this.parts[0]!.next()
      if (part.done !== true) return part.value
      this.parts.shift()
    }
    // A release may close the socket, so the messages before it go first.
    while (this.messages.length === 0 && this.isFirstDue()) this.held.shift()!.release()
    const text = this.messages.shift()
    if (text === undefined) return null
    this.parts.push(this.framed(text))
    return this.nextText()
  }

  private isFirstDue(): boolean {
    return this.transfer === null && this.held.length > 0 && this.held[0]!.after <= this.feed!.position
  }

  private hold(release: () => void): void {
    this.held.push({ after: this.feed!.end, release })
    this.pump()
  }

  private joinLineIfBehind(): void {
    const { feed, transfer, held } = this
    const isBehind = feed !== null && feed.position < feed.end
    if (isBehind && transfer === null) this.context.line.add(this, held.length > 0 ? 'Urgent' : 'Ordinary')
  }

  private beginSending(text: FeedText): void {
    this.transfer = { _tag: 'Sending' }
    this.parts.push(this.partsOf(text))
  }

  private *partsOf(text: FeedText): Generator<string, void> {
    if (text._tag === 'Changes') yield* this.framed(text.message)
    else yield* inParts(headerOf(text, this.session), text.parts)
    this.transfer = null
    this.feed!.onSent?.()
  }

  private *framed(message: string): Generator<string, void> {
    if (message.length <= partLength) yield message
    else yield* inParts({ _tag: 'Long' }, [message])
  }
}

const lengthOf = (text: FeedText): number =>
  text._tag === 'Changes' ? text.message.length : text.parts.reduce((sum, { length }) => sum + length, 0)

const headerOf = ({ replica, place, kept }: SnapshotText, session: number | null): Omit<Snapshot, 'parts'> => ({
  _tag: 'Snapshot',
  history: historyOf(replica.pagesKey!),
  appliedIndex: replica.appliedIndex,
  version: replica.version,
  place,
  ...describeSession(replica, session),
  kept,
})

/** The last batch of a session that the replica has: an outbox sends one at a time, so the others are forgotten. */
const describeSession = (replica: ReplicaState, session: number | null): Pick<Snapshot, 'reduced' | 'hasSession'> => {
  const last = session === null ? undefined : findLastBatch(replica, session)
  if (session === null || last === undefined) return { reduced: null, hasSession: false }
  const { serial, answer } = last
  const isReduced = answer === undefined ? serial >= 0 : !isFence(answer.result)
  return { reduced: isReduced ? { session, serial } : null, hasSession: true }
}
