import { defer, Observable, type ObservableInput, type Subscriber, Subscription } from 'rxjs'
import type { NodeId } from '../../../src/raft/ids.js'
import type { Message } from '../../../src/raft/messages.js'
import { admit } from '../../network/inbound.js'
import type { Network, NetworkEvent } from '../../network/network.js'
import { encodeMessage } from '../../wire/message.js'

/** The sending end of a link to another server. It takes a request and gives the reply. */
export interface PeerEnd {
  /**
   * Calls the other server when it is subscribed to. Emits the bytes that its `receive` emitted. If the request or the
   * reply was lost, it completes without a value or fails; Raft treats both alike.
   */
  call(request: Uint8Array): ObservableInput<Uint8Array>
}

type Request = Extract<Message, { readonly seq: unknown }>
type Reply = Extract<Message, { readonly re: unknown }>

interface Peer {
  readonly end: PeerEnd
  /** Calls without an answer, oldest first. Several can have one `seq`, because a leader may repeat a heartbeat. */
  readonly calls: Set<Subscription>
  /** Requests of this peer that wait for our reply, oldest first. */
  readonly asked: Map<number, Subscriber<Uint8Array>>
  /** The latest request that this peer answered. */
  answered: number
}

/**
 * The most calls, and the most unanswered requests. The next one ends the oldest, which is lost. A cut-off peer gets a
 * heartbeat every 120 ms, and each fails within 7 s: a quarter of this number.
 */
const maxInFlight = 256

/**
 * Turns request and response into one-way messages. A message of the core is either a request, which calls a peer, or
 * the reply to a peer's request, found by `(to, re)`. Both may have to wait for a disk. Nothing here answers within the
 * call. `maxInFlight` bounds both directions.
 */
export class RequestResponse {
  private readonly peers = new Map<NodeId, Peer>()
  private events: Subscriber<NetworkEvent> | null = null

  constructor(
    private readonly id: NodeId,
    ids: ReadonlyArray<NodeId>,
    ends: ReadonlyArray<PeerEnd>,
  ) {
    ids.forEach((peer, position) => {
      if (peer === id) return
      this.peers.set(peer, {
        end: ends[position]!,
        calls: new Set(),
        asked: new Map(),
        answered: 0,
      })
    })
  }

  /** The network for the loop. */
  readonly network: Network = (message$) =>
    new Observable<NetworkEvent>((subscriber) => {
      this.events = subscriber
      subscriber.add(
        message$.subscribe({
          next: (message) => {
            const peer = this.peers.get(message.to)
            if (peer === undefined) return
            if ('re' in message) answer(peer, message)
            else this.call(peer, message)
          },
          error: (error: unknown) => subscriber.error(error),
        }),
      )
      subscriber.add(() => this.abandon())
    })

  /** Handles a peer's request when it is subscribed to. Emits the reply, or completes without one. */
  receive(request: Uint8Array): Observable<Uint8Array> {
    return new Observable<Uint8Array>((caller) => {
      const event = admit(request, { from: null, to: this.id })
      if (this.events === null) return caller.complete()
      const peer = event._tag === 'Received' ? this.peers.get(event.message.from) : undefined
      if (event._tag === 'Rejected' || peer === undefined || 're' in event.message) {
        caller.complete()
        const reason = event._tag === 'Rejected' ? event.reason : 'not a request of one of the peers'
        return this.events.next({ _tag: 'Rejected', from: null, kind: 'message', reason })
      }
      const { seq } = event.message
      // An older request with the same number came before the peer restarted, or is repeated. One reply is enough.
      peer.asked.get(seq)?.complete()
      if (peer.asked.size === maxInFlight) peer.asked.values().next().value?.complete()
      peer.asked.set(seq, caller)
      caller.add(() => {
        if (peer.asked.get(seq) === caller) peer.asked.delete(seq)
      })
      this.events.next(event)
    })
  }

  private call(peer: Peer, request: Request): void {
    const { to, seq } = request
    const { calls } = peer
    if (calls.size === maxInFlight) calls.values().next().value?.unsubscribe()
    const call: Subscription = new Subscription(() => calls.delete(call))
    calls.add(call)
    const end = (bytes: Uint8Array | null): void => {
      if (!calls.delete(call)) return
      if (bytes !== null) this.events?.next(this.replyOf(peer, request, bytes))
      // Ignore the loss of a request if a later one was answered.
      else if (seq > peer.answered) this.events?.next({ _tag: 'Unreachable', peer: to })
    }
    call.add(defer(() => peer.end.call(encodeMessage(request))).subscribe({ next: end, error: () => end(null), complete: () => end(null) }))
  }

  private replyOf(peer: Peer, { to, seq }: Request, bytes: Uint8Array): NetworkEvent {
    const event = admit(bytes, { from: to, to: this.id })
    if (event._tag === 'Rejected') return event
    if (!('re' in event.message) || event.message.re !== seq)
      return { _tag: 'Rejected', from: to, kind: 'message', reason: `not the reply to request ${seq}` }
    peer.answered = Math.max(peer.answered, seq)
    return event
  }

  private abandon(): void {
    this.events = null
    for (const { calls, asked } of this.peers.values()) {
      for (const call of calls) call.unsubscribe()
      for (const caller of [...asked.values()]) caller.complete()
    }
  }
}

const answer = ({ asked }: Peer, reply: Reply): void => {
  const caller = asked.get(reply.re)
  if (caller === undefined) return
  asked.delete(reply.re)
  caller.next(encodeMessage(reply))
  caller.complete()
}
