import { either } from 'fp-ts'
import { Subscription } from 'rxjs'
import type { NodeId } from '../../../src/raft/ids.js'
import type { Message } from '../../../src/raft/messages.js'
import type { Run } from '../../../src/raft/state/runs.js'
import { explain } from '../../../src/options/explain.js'
import { admit } from '../inbound.js'
import { encodeMessage } from '../../wire/message.js'
import { differingConstant } from '../constants.js'
import type { NetworkEvent, NetworkUser, Rejected } from '../network.js'
import { type Greeting, PortFrame } from './frame.js'
import type { MessagePortLike, PortSettings } from './options.js'

/** The parts that a link shares with the other links of its server. */
export interface PortServer {
  readonly settings: PortSettings
  readonly user: NetworkUser
  /** The number that this server drew when it joined. */
  readonly session: number
  readonly emit: (event: NetworkEvent) => void
  /** Reports in a later turn that messages to `peer` were probably lost. */
  readonly lost: (peer: NodeId) => void
}

interface Count {
  messages: number
  bytes: number
}

const none = (): Count => ({ messages: 0, bytes: 0 })

/** The link to one other server, from the time at which this server joins to the time at which it leaves. */
export class PortLink {
  /** The greeting of the server at the other end; null while there is none that can be used. */
  private greeting: Greeting | null = null
  private sent = none()
  /** So much of `sent` has arrived. */
  private taken = none()
  private arrived = none()
  private answerDue = false
  /** True if the peer has taken nothing for too long. */
  private isStuck = false
  private readonly subscription = new Subscription()
  private deadline = new Subscription()

  constructor(
    private readonly server: PortServer,
    private readonly peer: NodeId,
    private readonly port: MessagePortLike,
  ) {
    port.addEventListener('message', this.hear)
    port.start?.()
    this.greet(false)
  }

  send(message: Message): void {
    const { maxInFlight, maxInFlightBytes } = this.server.settings
    const bytes = this.greeting === null || this.isStuck ? null : encodeMessage(message)
    const waiting = { messages: this.sent.messages - this.taken.messages, bytes: this.sent.bytes - this.taken.bytes }
    const fits =
      bytes !== null && waiting.messages < maxInFlight && (waiting.messages === 0 || waiting.bytes + bytes.length <= maxInFlightBytes)
    if (!fits) return this.server.lost(this.peer)
    this.sent.messages++
    this.sent.bytes += bytes.length
    if (waiting.messages === 0) this.expectAnswer()
    this.post({ _tag: 'Message', bytes, run: this.server.user.run?.() ?? null }, [bytes.buffer as ArrayBuffer])
  }

  leave(): void {
    this.subscription.unsubscribe()
    this.deadline.unsubscribe()
    this.port.removeEventListener('message', this.hear)
    this.post({ _tag: 'Bye' })
  }

  private post(frame: PortFrame, transfer: ArrayBuffer[] = []): void {
    this.port.postMessage(frame, transfer)
  }

  private greet(isAnswer: boolean): void {
    const { settings, user, session } = this.server
    const { incarnation, constants = {} } = user
    this.post({ _tag: 'Hello', session, from: settings.id, incarnation, constants, isAnswer })
  }

  /** Takes a `MessageEvent`. */
  private readonly hear = (event: object): void => {
    const frame = PortFrame.decode('data' in event ? event.data : undefined)
    if (either.isLeft(frame)) return this.reject('frame', explain(frame.left))
    switch (frame.right._tag) {
      case 'Hello':
        return this.meet(frame.right)
      case 'Message':
        return this.receive(frame.right.bytes, frame.right.run)
      case 'Arrived':
        return this.take(frame.right)
      case 'Bye':
        return this.part()
    }
  }

  private meet(greeting: Greeting): void {
    if (greeting.session === this.greeting?.session) return
    this.part()
    const { settings, user } = this.server
    const { from, constants } = greeting
    const rejection =
      from === this.peer
        ? differingConstant(settings.id, user.constants ?? {}, from, constants)
        : `the port to ${this.peer} leads to ${from}: correct the peers of ${settings.id}.`
    if (rejection === null) this.greeting = greeting
    else this.reject('handshake', rejection)
    if (!greeting.isAnswer) this.greet(true)
  }

  /** The server at the other end has left, or another one has replaced it. */
  private part(): void {
    if (this.greeting !== null) this.server.lost(this.peer)
    this.greeting = null
    this.isStuck = false
    this.deadline.unsubscribe()
    this.sent = none()
    this.taken = none()
    this.arrived = none()
  }

  private receive(bytes: Uint8Array, run: Run | null): void {
    // It was meant for the server that had this port before.
    if (this.greeting === null) return
    this.arrived.messages++
    this.arrived.bytes += bytes.length
    if (!this.answerDue) {
      this.answerDue = true
      this.subscription.add(this.server.settings.scheduler.schedule(() => this.answer()))
    }
    const { incarnation } = this.greeting
    this.server.emit(admit(bytes, { from: this.peer, to: this.server.settings.id, incarnation, run }))
  }

  /** One answer for all messages of a turn. */
  private answer(): void {
    this.answerDue = false
    if (this.greeting !== null) this.post({ _tag: 'Arrived', session: this.greeting.session, ...this.arrived })
  }

  private take({ session, messages, bytes }: Count & { readonly session: number }): void {
    if (session !== this.server.session || messages > this.sent.messages || bytes > this.sent.bytes) return
    this.taken = { messages, bytes }
    this.isStuck = false
    if (messages < this.sent.messages) this.expectAnswer()
    else this.deadline.unsubscribe()
  }

  private expectAnswer(): void {
    const { scheduler, answerTimeoutMs } = this.server.settings
    this.deadline.unsubscribe()
    this.deadline = scheduler.schedule(() => {
      this.isStuck = true
      this.server.lost(this.peer)
    }, answerTimeoutMs)
  }

  private reject(kind: Rejected['kind'], reason: string): void {
    this.server.emit({ _tag: 'Rejected', from: this.peer, kind, reason })
  }
}
