import { either } from 'fp-ts'
import type { Socket } from 'node:net'
import { defer, filter, finalize, Observable, race, repeat, type Subscriber, Subscription, timer } from 'rxjs'
import { type Address, isSameAddress } from '../../../src/raft/state/address.js'
import type { NodeId } from '../../../src/raft/ids.js'
import { eachEntry } from '../../base/rx/eachEntry.js'
import type { NetworkEvent, NetworkUser } from '../network.js'
import { timeLimit } from '../timeLimit.js'
import { CallerBackoff } from './backoff.js'
import type { PeerCounts } from './counts.js'
import { unnamed } from './dataDirectories.js'
import { FrameReader, frameType } from './frame.js'
import { commonVersion, helloFrame, maxGreetingBytes, checkGreeting, protocolVersions } from './greeting.js'
import { type FirstServer, firstServerOf, processOf, readGreeting, versionsOf } from './greeting.js'
import type { Outbox } from './outbox.js'
import { PeerServers } from './peerServers.js'
import { type HandshakeRejection, readClose } from './refusal.js'
import { sendFrom } from './sendFrom.js'
import type { TcpSession } from './session.js'
import type { Sockets } from './sockets.js'

/**
 * Keeps one caller for each entry of the address map. A new entry starts a caller, a new address makes it call there,
 * and a removed entry ends it. Messages that waited for the old address are dropped, and the server gets `Unreachable`.
 */
export const callingAll = (session: TcpSession, sockets: Sockets): Observable<NetworkEvent> =>
  session.addresses$.pipe(
    eachEntry<NodeId, Address, NetworkEvent>(isSameAddress, (peer) => {
      session.counts.of(peer)
      return calling(peer, session.outboxes.call(peer), session, sockets).pipe(finalize(() => session.callerEnded(peer)))
    }),
  )

/**
 * Calls one peer while it is subscribed to, and sends the messages in `outbox`.
 *
 *   connect ─▶ hello ─▶ welcome ─▶ messages … ─▶ lost ─▶ back-off, or `callNow$` ─▶ connect
 *
 * A message waits for one attempt. If the attempt fails or the connection is lost, the waiting messages are dropped and
 * the peer is `Unreachable`. Raft then sends again what is still true.
 */
const calling = (peer: NodeId, outbox: Outbox, session: TcpSession, sockets: Sockets): Observable<NetworkEvent> => {
  const { backoffMs, random, scheduler } = session.settings
  const backoff = new CallerBackoff({ ...backoffMs, random })
  const now$ = session.callNow$.pipe(filter((called) => called === peer))
  const attempt = (): Observable<NetworkEvent> =>
    new Observable((subscriber) => {
      subscriber.add(now$.subscribe(() => backoff.skip()))
      const call = new Call(peer, outbox, session, sockets, backoff, subscriber)
      return () => call.end()
    })
  return defer(attempt).pipe(repeat({ delay: () => race(timer(backoff.nextMs(), scheduler), now$) }))
}

/** A probe without a connection after this time is made again, with the usual time limit. */
const probeMs = 5

/** One attempt to connect, and the connection that it makes. Completes when the connection is lost. */
class Call {
  private readonly socket: Socket
  private readonly reader = new FrameReader(maxGreetingBytes)
  private readonly counts: PeerCounts
  /** `host:port`, for messages to the operator. */
  private readonly hostPort: string
  private readonly subscription = new Subscription()
  private deadline = Subscription.EMPTY
  private lastError: string
  /** The servers of the peer, once it has welcomed us. */
  private servers: PeerServers | null = null
  /** The server of group 0 that our hello has described. */
  private greetedFor: NetworkUser | null = null
  private openedAt = 0
  private hungUp = false

  constructor(
    private readonly peer: NodeId,
    private readonly outbox: Outbox,
    private readonly session: TcpSession,
    private readonly sockets: Sockets,
    private readonly backoff: CallerBackoff,
    private readonly subscriber: Subscriber<NetworkEvent>,
  ) {
    const { connectTimeoutMs, handshakeTimeoutMs, scheduler } = session.settings
    const { host, port } = session.addressOf(peer) ?? nowhere
    this.hostPort = `${host}:${port}`
    this.lastError = `${this.hostPort} hung up`
    this.counts = session.counts.of(peer)
    this.counts.attempts++
    this.socket = sockets.connect({ host, port })
    session.adopt(this.socket)
    const isProbe = backoff.takeProbe()
    if (isProbe) this.deadline = scheduler.schedule(() => this.callAgain(), probeMs)
    else this.within(connectTimeoutMs, 'did not answer')
    this.socket.on('connect', () => this.within(handshakeTimeoutMs, 'seems hung: it accepted the connection, but did not welcome us'))
    this.socket.on(sockets.ready, () => this.greet())
    this.socket.on('data', (chunk: Buffer) => {
      this.counts.bytesIn += chunk.length
      const reason = this.reader.push(chunk, (type, payload) => this.onFrame(type, payload))
      if (reason !== null) this.refuse({ code: 'frame', reason })
      else this.servers?.arriving(this.reader.unfinishedMessage)
    })
    this.socket.on('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'ECONNREFUSED') session.ends.refused(peer)
      else if (isProbe && this.servers === null) backoff.skip()
      this.lastError = error.message || (error.code ?? this.lastError)
    })
    this.socket.on('close', () => this.lost(this.lastError))
  }

  end(): void {
    this.deadline.unsubscribe()
    this.subscription.unsubscribe()
    if (this.counts.sending) {
      this.counts.sending = false
      this.counts.version = null
      this.session.counts.changed$.next()
    }
    if (!this.hungUp) this.socket.destroy()
  }

  private within(timeoutMs: number, what: string): void {
    this.deadline.unsubscribe()
    this.deadline = timeLimit(this.session.settings, timeoutMs, () => this.lost(`${this.hostPort} ${what} within ${timeoutMs} ms`))
  }

  /** The waiting messages stay for the next attempt. */
  private callAgain(): void {
    this.backoff.skip()
    this.subscriber.complete()
  }

  private lost(why: string): void {
    const { subscriber, peer, outbox, session } = this
    if (subscriber.closed) return
    const { scheduler, backoffMs } = session.settings
    const isOpen = this.servers !== null
    this.counts.trouble = why
    const dropped = outbox.clear()
    this.counts.dropped += dropped
    if (isOpen && scheduler.now() - this.openedAt >= backoffMs.max) {
      this.backoff.reset()
      this.backoff.skip()
    }
    if (isOpen) this.backoff.probe()
    if (isOpen || dropped > 0) subscriber.next({ _tag: 'Unreachable', peer })
    subscriber.complete()
  }

  /** Says nothing to a server that does not prove its name. */
  private greet(): void {
    const { peer, session, socket, sockets } = this
    const unproven = sockets.rejection(socket, peer)
    this.greetedFor = session.first
    if (unproven === null) return void socket.write(helloFrame(session.greetingTo(peer)))
    this.backoff.exhaust()
    this.subscriber.next(session.object(peer, unproven))
    this.lost(unproven.reason)
  }

  /** We hang up. */
  private refuse(rejection: HandshakeRejection): void {
    this.hungUp = true
    this.backoff.exhaust()
    this.subscriber.next(this.session.reject(this.socket, this.peer, rejection))
    this.lost(rejection.reason)
  }

  private onFrame(type: number, payload: Uint8Array): boolean {
    const { servers, subscriber } = this
    if (type === frameType.close) this.refused(payload)
    else if (servers !== null) {
      const rejection = servers.take(type, payload)
      if (rejection !== null) this.refuse(rejection)
    } else if (type === frameType.welcome) this.welcomed(payload)
    else this.refuse({ code: 'frame', reason: `frame ${type} has no place before a welcome` })
    return !subscriber.closed
  }

  private refused(payload: Uint8Array): void {
    this.backoff.exhaust()
    const rejected = this.session.rejectedBy(this.peer, readClose(payload))
    this.subscriber.next(rejected)
    this.lost(rejected.reason)
  }

  private welcomed(payload: Uint8Array): void {
    const { peer, hostPort, session, socket, subscription, counts, subscriber } = this
    const { settings, directories } = session
    const welcome = readGreeting(payload, settings)
    if (either.isLeft(welcome)) return this.refuse(welcome.left)
    const { from, incarnation } = welcome.right
    const first = (): FirstServer | null => this.servers?.first ?? firstServerOf(welcome.right)
    const wrong: HandshakeRejection | null =
      from !== peer
        ? { code: 'name', reason: `${hostPort} should be ${peer}, but ${from} answers there: correct the address.` }
        : (checkGreeting(welcome.right, settings) ?? directories.copied(peer, first()))
    if (wrong !== null) return this.refuse(wrong)
    directories.reached(peer, incarnation)
    subscription.add(session.contradicted(peer, incarnation).subscribe((rejection) => this.refuse(rejection)))
    subscription.add(directories.followed(peer, first).subscribe(() => this.lost(`${peer} was started again`)))
    subscription.add(directories.superseded(peer, first).subscribe((rejection) => subscriber.next(session.object(peer, rejection))))
    if (welcome.right.named === false) subscriber.next(session.object(peer, unnamed(settings.id, peer)))
    this.deadline.unsubscribe()
    this.socket.once('close', session.ends.answered(peer, processOf(welcome.right)))
    this.reader.maxBytes = settings.maxFrameBytes
    this.openedAt = settings.scheduler.now()
    counts.sending = true
    counts.version = commonVersion(protocolVersions, versionsOf(welcome.right))
    counts.trouble = null
    session.counts.changed$.next()
    subscription.add(session.silence(socket).subscribe(() => this.lost(`${hostPort} was silent for ${settings.idleTimeoutMs} ms`)))
    subscription.add(session.announcing(socket, this.greetedFor))
    subscription.add(sendFrom(this.outbox, socket, counts, settings.scheduler))
    // The peer answers over our call if it has no address for us.
    this.servers = new PeerServers(session, false, welcome.right)
  }
}

/** A placeholder for an address that was removed meanwhile. No server listens on port 0. */
const nowhere: Address = { host: '127.0.0.1', port: 0 }
