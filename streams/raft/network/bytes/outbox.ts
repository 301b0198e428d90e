import { from, ignoreElements, Subscription, throwError, timeout } from 'rxjs'
import type { NodeId } from '../../../../src/raft/ids.js'
import { isPending } from '../../../base/rx/awaited.js'
import type { EndpointSettings } from './options.js'
import { bundleOf, bundledLength } from './parcel.js'
import type { Missing } from './reassembly.js'
import { type Split, Splitter } from './splitter.js'

/** The most parcels that wait for one server, as on TCP. A single parcel may be larger. */
export const maxQueued = { parcels: 4_096, bytes: 32 << 20 }

/** An older parcel would only hold up those that replace it. */
export const maxWaitMs = 3_000

/** A `send` that has not ended by then has failed. A short piece has little time, because one that hangs holds up all. */
export const sendTimeoutMs = (bytes: number): number => Math.min(3_000 + Math.floor(bytes / 64), 10_000)

/** The parcels for one server. It exists only while a `send` to that server is in progress. */
interface Queue {
  readonly to: NodeId
  readonly waiting: Array<{ readonly parcel: Uint8Array; readonly postedAt: number }>
  /** Those of the waiting parcels. */
  bytes: number
  /** The parcel whose first piece has left. It is never too old. */
  begun: Split | null
  /** When a piece of a long parcel last left. The time behind such a parcel makes no other one too old. */
  movedAt: number
  /** The pieces that the server has asked for again, by their numbers. They go first. */
  readonly again: Map<number, () => Uint8Array>
}

/**
 * Gives the parcels of one run to `send`, one piece at a time for each server. Those that wait meanwhile leave
 * together, so a `send` that is awaited costs one round.
 *
 *   posted   a-b-c-d-------
 *   sent     a------(bcd)--
 */
export class Outbox {
  private readonly splitter: Splitter
  private readonly queues = new Map<NodeId, Queue>()
  private readonly sending = new Subscription()

  /** `lost` gets the error of `send`, or nothing if the queue has dropped a parcel. */
  constructor(
    private readonly settings: EndpointSettings,
    private readonly readsBundles: (to: NodeId) => boolean,
    private readonly lost: (to: NodeId, failure?: { readonly error: unknown }) => void,
  ) {
    this.splitter = new Splitter(settings)
  }

  post(to: NodeId, parcel: Uint8Array): void {
    this.withQueue(to, (queue) => {
      const { waiting } = queue
      if (waiting.length >= maxQueued.parcels || (waiting.length > 0 && queue.bytes + parcel.length > maxQueued.bytes)) return this.lost(to)
      waiting.push({ parcel, postedAt: this.settings.scheduler.now() })
      queue.bytes += parcel.length
    })
  }

  /** Sends pieces again, if their parcel is still kept. */
  resend(to: NodeId, { first, indexes }: Missing): void {
    const split = this.splitter.kept(to, first)
    if (split === undefined) return
    this.withQueue(to, ({ again }) => {
      for (const index of indexes)
        if (index < split.sent && again.size < maxQueued.parcels) again.set(first + index, () => split.pieceAt(index))
    })
  }

  /** What still waits is lost. */
  end(): void {
    this.sending.unsubscribe()
    this.queues.clear()
  }

  private withQueue(to: NodeId, add: (queue: Queue) => void): void {
    const busy = this.queues.get(to)
    if (busy !== undefined) return add(busy)
    const queue: Queue = { to, waiting: [], bytes: 0, begun: null, movedAt: -Infinity, again: new Map() }
    this.queues.set(to, queue)
    add(queue)
    this.drain(queue)
  }

  /** Sends until the queue is empty, or until a `send` has to be awaited. */
  private drain(queue: Queue): void {
    while (!this.sending.closed) {
      const piece = this.nextPiece(queue)
      if (piece === null) break
      if (!this.send(queue, piece)) return
    }
    this.queues.delete(queue.to)
  }

  private nextPiece(queue: Queue): Uint8Array | null {
    for (const [number, pieceOf] of queue.again) {
      queue.again.delete(number)
      return pieceOf()
    }
    if (queue.begun?.sent === queue.begun?.count) queue.begun = this.nextSplit(queue)
    if (queue.begun === null) return null
    if (queue.begun.sent > 0) queue.movedAt = this.settings.scheduler.now()
    return queue.begun.pieceAt(queue.begun.sent++)
  }

  /** The next parcel, or a bundle of as many as fit into one piece. */
  private nextSplit(queue: Queue): Split | null {
    const { to, waiting } = queue
    const oldest = this.settings.scheduler.now() - maxWaitMs
    if (waiting.length > 0 && waiting[0]!.postedAt < oldest && queue.movedAt < oldest) {
      take(queue, waiting.findLastIndex(({ postedAt }) => postedAt < oldest) + 1)
      this.lost(to)
    }
    if (waiting.length === 0) return null
    const parcels = take(queue, waiting.length > 1 && this.readsBundles(to) ? countFitting(queue, this.splitter.roomFor(to)) : 1)
    return this.splitter.split(to, parcels.length === 1 ? parcels[0]! : bundleOf(parcels))
  }

  /** False if the call has not ended yet. It then goes on with the queue. */
  private send(queue: Queue, piece: Uint8Array): boolean {
    const { send, scheduler } = this.settings
    const fail = (error: unknown): void => {
      queue.begun = null
      queue.again.clear()
      this.lost(queue.to, { error })
    }
    // The receiver may transfer the bytes.
    const limitMs = sendTimeoutMs(piece.length)
    let result: unknown
    try {
      result = send(queue.to, piece)
    } catch (error) {
      fail(error)
    }
    if (!isPending(result)) return true
    const late$ = throwError(() => new Error(`it has not ended within ${limitMs} ms`))
    const call = from(result)
      .pipe(ignoreElements(), timeout({ first: limitMs, with: () => late$, scheduler }))
      .subscribe({ error: fail })
    if (call.closed) return true
    this.sending.add(call)
    call.add(() => this.drain(queue))
    return false
  }
}

const take = (queue: Queue, count: number): ReadonlyArray<Uint8Array> => {
  const parcels = queue.waiting.splice(0, count).map(({ parcel }) => parcel)
  for (const { length } of parcels) queue.bytes -= length
  return parcels
}

/** At least one, which then needs no bundle. */
const countFitting = ({ waiting }: Queue, room: number): number => {
  let bytes = 0
  const beyond = waiting.findIndex(({ parcel }, i) => bundledLength(i + 1, (bytes += parcel.length)) > room)
  return beyond === -1 ? waiting.length : Math.max(1, beyond)
}
