import { randomBytes } from 'node:crypto'
import { from, Subscription, throwError, timeout, ignoreElements } from 'rxjs'
import type { NodeId } from '../../../../src/raft/ids.js'
import { isPending } from '../../../base/rx/awaited.js'
import { wallNowOf } from '../../../base/time/clock.js'
import type { EndpointSettings } from './options.js'
import { headerLength, headerOf, linkBytes, nonceBytes, numbersPerSecond } from './piece.js'
import { Recent } from './recent.js'
import { Seal, tagBytes } from './seal.js'

/** The most parcels that wait for one server, as on TCP. A single parcel may be larger. */
export const maxQueued = { parcels: 4_096, bytes: 32 << 20 }
/** A `send` that has not ended by then has failed. */
export const sendTimeoutMs = 10_000

/** The parcels for one server. The first one is being sent. */
interface Queue {
  readonly to: NodeId
  readonly parcels: Uint8Array[]
  bytes: number
  /** The pieces of the first parcel that are still to send; null before its first piece. */
  pieces: Iterator<Uint8Array, void> | null
}

/** Splits and seals the parcels of one run, and gives them to `send`: one piece at a time for each server. */
export class Outbox {
  private readonly nonce = randomBytes(nonceBytes)
  private readonly seals = new Recent<Seal>()
  private readonly queues = new Map<NodeId, Queue>()
  private readonly sending = new Subscription()
  private nextNumber = 0

  /** `lost` gets the error of `send`, or nothing if the queue was full. */
  constructor(
    private readonly settings: EndpointSettings,
    private readonly lost: (to: NodeId, failure?: { readonly error: unknown }) => void,
  ) {}

  post(to: NodeId, parcel: Uint8Array): void {
    const queue = this.queues.get(to)
    if (queue === undefined) {
      const begun: Queue = { to, parcels: [parcel], bytes: parcel.length, pieces: null }
      this.queues.set(to, begun)
      return this.drain(begun)
    }
    if (queue.parcels.length >= maxQueued.parcels || queue.bytes + parcel.length > maxQueued.bytes) return this.lost(to)
    queue.parcels.push(parcel)
    queue.bytes += parcel.length
  }

  /** What still waits is lost. */
  end(): void {
    this.sending.unsubscribe()
    this.queues.clear()
  }

  /** Sends until the queue is empty, or until a `send` has to be awaited. */
  private drain(queue: Queue): void {
    while (queue.parcels.length > 0 && !this.sending.closed) {
      queue.pieces ??= this.piecesOf(queue.to, queue.parcels[0]!)
      const piece = queue.pieces.next()
      if (piece.done === true) dropFirst(queue)
      else if (!this.send(queue, piece.value)) return
    }
    this.queues.delete(queue.to)
  }

  /** False if the call has not ended yet. It then goes on with the queue. */
  private send(queue: Queue, piece: Uint8Array): boolean {
    const { send, scheduler } = this.settings
    const fail = (error: unknown): void => {
      dropFirst(queue)
      this.lost(queue.to, { error })
    }
    let result: unknown
    try {
      result = send(queue.to, piece)
    } catch (error) {
      fail(error)
    }
    if (!isPending(result)) return true
    const late$ = throwError(() => new Error(`it has not ended within ${sendTimeoutMs} ms`))
    const call = from(result)
      .pipe(ignoreElements(), timeout({ first: sendTimeoutMs, with: () => late$, scheduler }))
      .subscribe({ error: fail })
    if (call.closed) return true
    this.sending.add(call)
    call.add(() => this.drain(queue))
    return false
  }

  private *piecesOf(to: NodeId, parcel: Uint8Array): Iterator<Uint8Array, void> {
    const { id, cluster, secrets, maxBytes } = this.settings
    const seal = this.seals.get(to) ?? new Seal(secrets, linkBytes({ isSealed: secrets.length > 0, cluster, from: id, to }, this.nonce))
    this.seals.set(to, seal)
    const room = maxBytes - headerLength(seal.link) - tagBytes
    const count = Math.ceil(parcel.length / room)
    const first = this.takeNumbers(count)
    for (let index = 0; index < count; index++) {
      const number = first + index
      yield seal.close(headerOf(seal.link, { number, index, count }), number, parcel.subarray(index * room, (index + 1) * room))
    }
  }

  /** The numbers keep up with the wall clock, so a machine that was reverted with its memory skips the used ones. */
  private takeNumbers(count: number): number {
    const first = Math.max(this.nextNumber, Math.floor(wallNowOf(this.settings.scheduler)() / 1_000) * numbersPerSecond)
    this.nextNumber = first + count
    return first
  }
}

const dropFirst = (queue: Queue): void => {
  queue.bytes -= queue.parcels.shift()!.length
  queue.pieces = null
}
