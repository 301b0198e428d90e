import { defaultIfEmpty, type Observable, Subscription } from 'rxjs'
import type { WebSocket } from 'ws'
import { findLastBatch } from '../../../src/store/log/batches.js'
import type { Hello, ServerMessage, Snapshot } from '../../../src/store/page/messages.js'
import type { CaughtUp, CloseReason } from '../../../src/store/page/server.js'
import { matchesVersion } from '../page/pageState.js'
import type { ReplicaState } from '../../../src/store/log/replica.js'
import { toJson, withoutBareMarks } from '../../../src/store/values/json.js'
import { isFence } from './answers.js'
import type { PagesContext } from './context.js'
import type { Feed, FeedText, PageConnection, SnapshotText } from './feed.js'
import { inParts, partLength } from './framing.js'
import type { User } from './options.js'
import { historyOf, isProof } from './signing.js'
import { supports } from '../../../src/store/format/formats.js'

/** The bytes that a message needs in addition to its entry. */
const envelopeBytes = 256

const tooLong = (maxMessageBytes: number): string =>
  `The command exceeds maxMessageBytes of \`serveStore\` (${maxMessageBytes}): send less, or raise that option.`

/** Writes to the WebSocket of an admitted page. It pulls from its feed only while the socket's buffer has room. */
export class Sender implements PageConnection {
  /** A snapshot names the last batch of this session. */
  session: number | null = null
  feed: Feed | null = null
  /** The welcome and heartbeats. */
  private readonly messages: string[] = []
  /**
   * An answer waits for the transfer in progress, which usually includes its batch. A page has one request at a time.
   */
  private readonly answers: string[] = []
  /** True for a page of a release before tables. It reads no bare mark, no path with `__proto__`, and no `Long`. */
  private readonly isLegacy: boolean
  /** Set while a snapshot or a large change is serialized and sent. */
  private transfer: Subscription | null = null
  /** The messages that are being sent in parts. Nothing may come between the parts of one. */
  private readonly parts: Iterator<string, void>[] = []
  private sentSincePing = 0

  constructor(
    private readonly socket: WebSocket,
    readonly hello: Hello,
    private readonly context: PagesContext,
    readonly close: (why: CloseReason) => void,
  ) {
    this.isLegacy = !supports(hello, 'tables')
  }

  /** True while a snapshot or another long message is on its way. A page that leaves now loses all of it. */
  get isInTransfer(): boolean {
    return this.transfer !== null || this.parts.length > 0 || this.socket.bufferedAmount > partLength
  }

  welcome(user: User | null, log: CaughtUp['log']): void {
    const { options, store, feeds } = this.context
    const { session, proof = null } = this.hello
    const { pagesKey } = store.replica$.value
    this.feed = feeds.join(this, user, log)
    // A page of an older release shows no proof. Without a view, each change names its session anyway.
    const needsNoProof = options.view === undefined && proof === null
    if (session !== null && (needsNoProof || isProof(pagesKey!, session, proof, user?.id))) this.session = session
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
    })
  }

  /** If the permissions change during a transfer, the connection is closed: a message cannot be broken off. */
  renew(user: User | null): void {
    const isBusy = this.transfer !== null
    if (this.feed!.updateUser(user) && isBusy) this.close('rightsChanged')
  }

  send(message: ServerMessage): void {
    const queue = message._tag === 'Answer' ? this.answers : this.messages
    queue.push(toJson(message))
    this.pump()
  }

  /** Sends as much as the connection can take. A throw ends only this page. */
  readonly pump = (): void => {
    const { socket, context } = this
    try {
      while (socket.readyState === socket.OPEN && socket.bufferedAmount < context.options.maxBufferedBytes) {
        const text = this.nextText()
        if (text === null) return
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
    this.transfer?.unsubscribe()
    try {
      this.feed?.leave()
    } catch (error) {
      this.context.reportBug(error)
    }
  }

  private readonly fail = (error: unknown): void => {
    this.context.reportBug(error)
    this.close('bug')
  }

  private nextText(): string | null {
    while (this.parts.length > 0) {
      const part = this.parts[0]!.next()
      if (part.done !== true) return part.value
      this.parts.shift()
    }
    const text = this.messages.shift() ?? (this.transfer === null ? (this.answers.shift() ?? this.nextChanges()) : null)
    if (text === null) return null
    this.parts.push(this.framed(text))
    return this.nextText()
  }

  private nextChanges(): string | null {
    const next = this.feed?.next() ?? null
    if (next === null || typeof next === 'string') return next
    this.beginTransfer(next)
    return null
  }

  private beginTransfer(text$: Observable<FeedText>): void {
    const next = (text: FeedText | null): void => {
      if (text?._tag === 'Snapshot' && !this.mayGet(text.replica)) return this.close('otherVersion')
      if (text === null) this.transfer = null
      else this.parts.push(this.partsOf(text))
      this.pump()
    }
    // A snapshot that is cached for another page arrives synchronously.
    const transfer = (this.transfer = new Subscription())
    transfer.add(text$.pipe(defaultIfEmpty(null)).subscribe({ next, error: this.fail }))
  }

  private mayGet({ version }: ReplicaState): boolean {
    return this.hello.version !== undefined || matchesVersion(version, this.context.options.defaultVersion)
  }

  private *partsOf(text: FeedText): Generator<string, void> {
    if (text._tag === 'Changes') yield* this.framed(text.message)
    else yield* inParts(headerOf(text, this.session), text.parts, this.isLegacy ? withoutBareMarks : undefined)
    this.transfer?.unsubscribe()
    this.transfer = null
  }

  private *framed(message: string): Generator<string, void> {
    if (this.isLegacy) yield withoutBareMarks(message)
    else if (message.length <= partLength) yield message
    else yield* inParts({ _tag: 'Long' }, [message])
  }
}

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
