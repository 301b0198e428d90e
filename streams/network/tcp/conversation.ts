import { either } from 'fp-ts'
import type { Socket } from 'node:net'
import { Observable, type Subscriber, Subscription } from 'rxjs'
import type { NodeId } from '../../../src/raft/ids.js'
import type { NetworkEvent } from '../network.js'
import { timeLimit } from '../timeLimit.js'
import type { Connections } from './connections.js'
import { frameOf, FrameReader, frameType } from './frame.js'
import { type FirstServer, firstServerOf, type Greeting, maxGreetingBytes, checkGreeting, processOf, readGreeting } from './greeting.js'
import { unreachableStranger, welcomeFrame } from './greeting.js'
import { PeerServers } from './peerServers.js'
import { type HandshakeRejection, readClose, type RefusalCode } from './refusal.js'
import { sendFrom } from './sendFrom.js'
import type { TcpSession } from './session.js'
import type { Sockets } from './sockets.js'
import { maxProbeBytes } from './probe.js'

/**
 * An accepted connection from its first byte to its last: first hello, then messages. If something is wrong, it ends
 * with one `Rejected`.
 */
export const converse = (accepted: Socket, connections: Connections, session: TcpSession, sockets: Sockets): Observable<NetworkEvent> =>
  new Observable<NetworkEvent>((subscriber) => {
    const conversation = new Conversation(accepted, connections, session, sockets, subscriber)
    return () => conversation.end()
  })

class Conversation {
  /** The caller's address, for messages to the operator. */
  private readonly address: string
  private readonly reader: FrameReader
  private readonly subscription = new Subscription()
  private readonly deadline: Subscription
  /**
   * The socket that frames are sent over. With TLS it replaces the accepted connection. If one of the two closes, so
   * does the other.
   */
  private socket: Socket
  /** True as soon as we can speak: with TLS, after its handshake. */
  private isOpen = false
  /** The caller's greeting, once it was let in. */
  private caller: Greeting | null = null
  private servers: PeerServers | null = null

  constructor(
    private readonly accepted: Socket,
    private readonly connections: Connections,
    private readonly session: TcpSession,
    private readonly sockets: Sockets,
    private readonly subscriber: Subscriber<NetworkEvent>,
  ) {
    const { handshakeTimeoutMs: limitMs } = session.settings
    this.reader = new FrameReader(session.settings.answerProbe === undefined ? maxGreetingBytes : maxProbeBytes)
    this.socket = accepted
    this.address = `${accepted.remoteAddress ?? 'unknown'}:${accepted.remotePort ?? '?'}`
    this.deadline = timeLimit(session.settings, limitMs, () => this.refuse('timeout', `said no hello within ${limitMs} ms`))
    session.adopt(accepted)
    accepted.on('close', () => subscriber.complete())
    this.subscription.add(
      sockets.accept(accepted).subscribe({
        next: (socket) => this.open(socket),
        error: (error: unknown) => this.refuse('certificate', (error as Error).message),
      }),
    )
    const full = connections.enter(accepted, () => this.evict())
    if (full !== null) this.refuse('limit', full)
  }

  end(): void {
    this.deadline.unsubscribe()
    this.subscription.unsubscribe()
  }

  /** We can speak from now on, and we listen if the caller has proved that it is a server. */
  private open(socket: Socket): void {
    this.socket = socket
    this.isOpen = true
    if (socket !== this.accepted) this.session.adopt(socket)
    const unproven = this.sockets.rejection(socket, null)
    if (unproven === null) socket.on('data', (chunk: Buffer) => this.onData(chunk))
    else this.refuse(unproven.code, unproven.reason)
  }

  private refuse(code: RefusalCode, reason: string, from: string = this.caller?.from ?? this.address): void {
    const { session, socket, subscriber } = this
    this.end()
    if (!this.isOpen) socket.destroy()
    subscriber.next(this.isOpen ? session.reject(socket, from, { code, reason }) : session.object(from, { code, reason }))
    subscriber.complete()
  }

  private evict(): void {
    const { id } = this.session.settings
    const when = this.caller === null ? 'before it said hello' : 'since it belongs to no member'
    if (!this.subscriber.closed) this.refuse('limit', `made room for a newer connection ${when}: ${id} takes no more`)
    this.socket.destroy()
  }

  private onData(chunk: Uint8Array): void {
    const { caller, session } = this
    if (caller !== null) session.counts.of(caller.from).bytesIn += chunk.length
    const reason = this.reader.push(chunk, (type, payload) => this.onFrame(type, payload))
    if (reason === null) return this.servers?.arriving(this.reader.unfinishedMessage)
    this.refuse('frame', this.caller === null ? `${reason} before a hello: this port is for rxraft servers` : reason)
  }

  private onFrame(type: number, payload: Uint8Array): boolean {
    const { caller, servers, session, socket, subscriber } = this
    if (caller === null || servers === null) {
      const { answerProbe, admitAdmin } = session.settings
      const mayBe = (peer: NodeId): boolean => this.sockets.rejection(socket, peer) === null
      if (type === frameType.hello) this.greeted(payload)
      else if (type === frameType.probe && answerProbe !== undefined) this.probed(answerProbe(payload, socket, mayBe))
      else if (type === frameType.admin && admitAdmin !== undefined) this.handedOver(admitAdmin(socket.removeAllListeners('data'), mayBe))
      else this.refuse('frame', `frame ${type} has no place before a hello`)
    } else if (type === frameType.close) {
      subscriber.next(session.rejectedBy(caller.from, readClose(payload)))
      socket.destroy()
    } else {
      const rejection = servers.take(type, payload)
      if (rejection !== null) this.refuse(rejection.code, rejection.reason)
    }
    return !subscriber.closed && !socket.destroyed
  }

  /** The deadline for a hello stays, and ends a connection that the caller leaves open. */
  private probed(answer: Uint8Array | null): void {
    if (answer === null) return this.refuse('frame', 'its probe is not understood, or its certificate has another name')
    this.socket.removeAllListeners('data').resume().end(frameOf(frameType.probe, answer))
    this.reader.maxBytes = 0
  }

  /** The command line says no hello. So its connection makes room if a server needs one. */
  private handedOver(rejection: HandshakeRejection | null): void {
    if (rejection !== null) return this.refuse(rejection.code, rejection.reason)
    this.deadline.unsubscribe()
    this.reader.maxBytes = 0
  }

  private greeted(payload: Uint8Array): void {
    const { session, socket, subscription, subscriber } = this
    const { settings, directories } = session
    const hello = readGreeting(payload, settings)
    if (either.isLeft(hello)) return this.refuse(hello.left.code, hello.left.reason)
    const { from, incarnation } = hello.right
    const first = (): FirstServer | null => this.servers?.first ?? firstServerOf(hello.right)
    const wrong =
      this.sockets.rejection(socket, from) ??
      checkGreeting(hello.right, settings) ??
      session.rejection(from, incarnation) ??
      (session.willAccept(from, incarnation) ? null : unreachableStranger(settings.id, from))
    if (wrong !== null) return this.refuse(wrong.code, wrong.reason)
    const copied = directories.copied(from, first())
    if (copied !== null) return this.refuse(copied.code, copied.reason, from)
    this.caller = hello.right
    this.deadline.unsubscribe()
    this.reader.maxBytes = settings.maxFrameBytes
    const named = directories.isOther(from, first()) ? false : undefined
    socket.write(welcomeFrame(session.greetingTo(from, named)))
    this.connections.admit(this.accepted, hello.right)
    subscription.add(session.silence(socket).subscribe(() => socket.destroy()))
    subscription.add(session.contradicted(from, incarnation).subscribe(({ code, reason }) => this.refuse(code, reason)))
    subscription.add(directories.followed(from, first).subscribe(() => socket.destroy()))
    subscription.add(directories.superseded(from, first).subscribe((rejection) => subscriber.next(session.object(from, rejection))))
    this.answerOver(hello.right)
    session.callNow$.next(from)
    if (session.isListed(from, incarnation)) this.whenClosed(from, session.ends.called(from, processOf(hello.right)))
    this.servers = new PeerServers(session, true, hello.right)
  }

  /** If the caller's process has ended, a call to its address will be refused. */
  private whenClosed(from: NodeId, closed: () => void): void {
    this.accepted.once('close', () => {
      closed()
      this.session.callNow$.next(from)
    })
  }

  /** If the caller has no address, our messages to it go back over its own connection. */
  private answerOver(caller: Greeting): void {
    const { session, socket, subscription } = this
    const { from } = caller
    const outbox = session.outboxes.answer(caller)
    subscription.add(session.announcing(socket))
    const counts = session.counts.of(from)
    subscription.add(sendFrom(outbox, socket, counts, session.settings.scheduler))
    subscription.add(() => {
      const dropped = session.outboxes.forget(caller, outbox)
      counts.dropped += dropped
      if (dropped > 0) session.lostTo(from)
    })
  }
}
