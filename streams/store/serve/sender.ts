import { Subscription } from 'rxjs'
import type { WebSocket } from 'ws'
import { isAlarmed } from '../../../src/service/hashCheck/hashCheck.js'
import { sessionId } from '../../../src/service/ids.js'
import type { BatchName, Hello, ServerMessage, Snapshot } from '../../../src/store/page/messages.js'
import type { CaughtUp, Closing } from '../../../src/store/page/server.js'
import { fits } from '../page/pageState.js'
import type { ReplicaState } from '../../../src/store/log/replica.js'
import { textOf, withoutBareMarks } from '../../../src/store/values/text.js'
import { isFence, rememberedAnswer } from './answers.js'
import type { PagesContext } from './context.js'
import { type ChangeText, changeText, type Feed, type Follower } from './feed.js'
import { inParts, partLength } from './framing.js'
import type { User } from './options.js'
import { historyOf, isProof } from './signing.js'
import type { StateText } from './stateTexts.js'
import { supports } from '../../../src/store/log/formats.js'

/** A message holds more than one change, up to this size. */
const messageBytes = 1 << 16

/** The bytes that a message needs in addition to its entry. */
const envelopeBytes = 256

/** A page of an older release names no slices. It applies a snapshot faster than so many patches of a list. */
const manyPatches = 100

/** Before every change that a ring has. */
const beforeAll = -1

/**
 * Writes to a page that is let in. It has a position in the ring of its feed, and no queue. It sends the next changes
 * whenever its connection has room.
 */
export class Sender implements Follower {
  position = beforeAll
  /** A snapshot names the last batch of this session. */
  session: number | null = null
  feed: Feed | null = null
  /** Answers and heartbeats. A page has one request at a time, so they are few. */
  private readonly messages: string[] = []
  /** The slices that the page has named. Null: all. */
  private readonly slices: ReadonlySet<string> | null
  /** True for a page of a release before tables. It reads no bare mark, no path with `__proto__`, and no `Long`. */
  private readonly isLegacy: boolean
  /** No snapshot may be older than the state with which the page came. */
  private minIndex = 0
  /** Holds the text of a snapshot while it is written and sent. */
  private snapshot: Subscription | null = null
  /** The messages that are being sent in parts. Nothing may come between the parts of one. */
  private readonly parts: Iterator<string, void>[] = []
  private sentSincePing = 0

  constructor(
    private readonly socket: WebSocket,
    private readonly hello: Hello,
    private readonly context: PagesContext,
    private readonly close: (why: Closing) => void,
  ) {
    this.slices = hello.slices === undefined ? null : new Set(hello.slices)
    this.isLegacy = !supports(hello, 'tables')
  }

  /** True while a snapshot or another long message is on its way. A page that leaves now loses all of it. */
  get isInTransfer(): boolean {
    return this.snapshot !== null || this.parts.length > 0 || this.socket.bufferedAmount > partLength
  }

  welcome(user: User | null, log: CaughtUp['log']): void {
    const { options, store, feeds } = this.context
    const { has, session, proof = null } = this.hello
    const { hashCheck, pagesKey } = store.replica$.value
    const feed = (this.feed = feeds.join(this, user))
    if (feed === null) return this.abandon()
    if (log === 'Same') this.minIndex = has!.place.index
    if (log === 'Same' && feed.hasPast && !isAlarmed(hashCheck)) this.position = feed.ring.after(has!.place) ?? beforeAll
    // A page of an older release shows no proof. Without a view, each change names its session anyway.
    if (session !== null && ((feed.hasPast && proof === null) || isProof(pagesKey!, session, proof, user?.id))) this.session = session
    this.send({
      _tag: 'Welcome',
      heartbeatMs: options.heartbeatMs,
      maxCommandBytes: Math.min(options.maxMessageBytes - envelopeBytes, store.maxCommandBytes),
      user: user?.id ?? null,
      isResumed: this.position !== beforeAll,
      isRolledBack: log === 'RolledBack',
    })
  }

  /** With other rights the page follows another feed. A snapshot of the former one cannot be broken off. */
  renew(user: User | null): void {
    const { feeds } = this.context
    const feed = feeds.join(this, user)
    if (feed === null) return this.abandon()
    if (feed === this.feed) return
    feeds.leave(this, this.feed!)
    this.feed = feed
    this.position = beforeAll
    if (this.snapshot === null) this.pump()
    else this.close('rightsChanged')
  }

  send(message: ServerMessage): void {
    this.messages.push(textOf(message))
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

  abandon(): void {
    this.close('bug')
  }

  leave(): void {
    this.snapshot?.unsubscribe()
    try {
      if (this.feed !== null) this.context.feeds.leave(this, this.feed)
    } catch (error) {
      this.context.reportBug(error)
    }
  }

  private readonly fail = (error: unknown): void => {
    this.context.reportBug(error)
    this.abandon()
  }

  private nextText(): string | null {
    while (this.parts.length > 0) {
      const part = this.parts[0]!.next()
      if (part.done !== true) return part.value
      this.parts.shift()
    }
    const text = this.messages.shift() ?? this.nextChanges()
    if (text === null) return null
    if (this.isLegacy) return withoutBareMarks(text)
    if (text.length <= partLength) return text
    this.parts.push(inParts({ _tag: 'Long' }, [text]))
    return this.nextText()
  }

  private nextChanges(): string | null {
    const { feed, slices } = this
    if (feed === null || this.snapshot !== null) return null
    if (!feed.ring.has(this.position)) return this.takeSnapshot(feed, !feed.hasPast)
    const changes = feed.ring.from(this.position, messageBytes)
    if ((slices === null && changes.some(hasManyPatches)) || (this.isLegacy && changes.some(hasProtoKey)))
      return this.takeSnapshot(feed, true)
    this.position += changes.length
    return changes.length === 0 ? null : `{"_tag":"Changes","changes":[${changes.map((change) => changeText(change, slices)).join()}]}`
  }

  private takeSnapshot({ texts }: Feed, isPresent: boolean): null {
    const next = (text: StateText): void => {
      if (this.hello.version === undefined && !fits(text.replica.version, this.context.options.defaultVersion))
        return this.close('otherVersion')
      this.position = text.position
      this.parts.push(this.partsOf(text))
      this.pump()
    }
    // A text that another page holds comes at once.
    const snapshot = (this.snapshot = new Subscription())
    snapshot.add(texts.textOf(this.slices, isPresent, this.minIndex).subscribe({ next, error: this.fail }))
    return null
  }

  private *partsOf(text: StateText): Generator<string, void> {
    yield* inParts(headerOf(text, this.session), text.parts, this.isLegacy ? withoutBareMarks : undefined)
    this.snapshot?.unsubscribe()
    this.snapshot = null
  }
}

const hasManyPatches = ({ slices }: ChangeText): boolean => slices.some(({ count }) => count > manyPatches)

const hasProtoKey = ({ slices }: ChangeText): boolean => slices.some((slice) => slice.hasProtoKey)

const headerOf = ({ replica, place }: StateText, session: number | null): Omit<Snapshot, 'parts'> => ({
  _tag: 'Snapshot',
  history: historyOf(replica.pagesKey!),
  appliedIndex: replica.appliedIndex,
  version: replica.version,
  place,
  reduced: session === null ? null : lastBatch(replica, session),
  hasSession: session !== null && replica.clients.sessions.get(sessionId(session)) !== undefined,
})

/** The last batch of a session that the replica has: an outbox sends one at a time, so the others are forgotten. */
const lastBatch = (replica: ReplicaState, session: number): BatchName | null => {
  const batch = { session, serial: replica.clients.sessions.get(sessionId(session))?.value ?? 0 }
  const answer = rememberedAnswer(replica, batch)
  return answer === undefined || isFence(answer) ? null : batch
}
