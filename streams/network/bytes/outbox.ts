import { from, ignoreElements, Subscription, throwError, timeout, timer } from 'rxjs'
import type { NodeId } from '../../../src/raft/ids.js'
import { isPending } from '../../base/rx/awaited.js'
import type { EndpointSettings } from './options.js'
import { bundleOf, bundledLength } from './byteMessage.js'
import type { Missing } from './reassembly.js'
import { Recent } from './recent.js'
import { type Split, Splitter } from './splitter.js'

/** The most messages that wait for one server, as on TCP. A single message may be larger. */
export const maxQueued = { messages: 4_096, bytes: 32 << 20 }

/** An older message would only hold up those that replace it. */
export const maxWaitMs = 3_000

/** A `send` that has not ended by then has failed. A short fragment has little time, as one that hangs holds up all. */
export const sendTimeoutMs = (bytes: number): number => Math.min(3_000 + Math.floor(bytes / 64), 10_000)

/** After this many fragments of long messages in one turn, the next waits a millisecond. A UDP socket holds 90. */
const maxBurst = 16

/** A long message goes on after fewer failures in a row, because its receiver asks for those fragments again. */
const maxFailures = 3

/** The messages for one server. It exists only while a `send` to that server is in progress. */
interface Queue {
  readonly to: NodeId
  readonly waiting: Array<{ readonly message: Uint8Array; readonly postedAt: number }>
  /** The total length of the waiting messages. */
  bytes: number
  /** The message whose first fragment has left. It is never too old. */
  begun: Split | null
  /** When a fragment of a long message last left. The time behind such a message makes no other one too old. */
  movedAt: number
  /** The fragments that the server has asked for again. They go first. */
  readonly again: Array<() => Uint8Array>
}

/** What the outbox asks and tells about the other servers. */
export interface Peers {
  /** True if it reads bundles, and asks for missing fragments. */
  readonly hasNewestProtocol: (id: NodeId) => boolean
  readonly failed: (to: NodeId, error: unknown) => void
  /** A message for it is lost. */
  readonly lost: (to: NodeId) => void
}

/**
 * Gives the messages of one run to `send`, one fragment at a time for each server. Those that wait meanwhile leave
 * together, so a `send` that is awaited costs one round.
 *
 *   posted   a-b-c-d-------
 *   sent     a------(bcd)--
 */
export class Outbox {
  private readonly splitter: Splitter
  private readonly queues = new Map<NodeId, Queue>()
  /** For each server, the calls of `send` that have failed since the last one that worked. */
  private readonly failures = new Recent<number>()
  private readonly sending = new Subscription()

  constructor(
    private readonly settings: EndpointSettings,
    private readonly peers: Peers,
  ) {
    this.splitter = new Splitter(settings)
  }

  post(to: NodeId, message: Uint8Array): void {
    this.withQueue(to, (queue) => {
      const { waiting } = queue
      if (waiting.length >= maxQueued.messages || (waiting.length > 0 && queue.bytes + message.length > maxQueued.bytes))
        return this.peers.lost(to)
      waiting.push({ message, postedAt: this.settings.scheduler.now() })
      queue.bytes += message.length
    })
  }

  /** Sends the missing fragments again that are surely lost. False if there are none. */
  resend(to: NodeId, missing: Missing): boolean {
    const lost = this.splitter.lostAmong(to, missing)
    this.withQueue(to, ({ again }) => void again.push(...lost.slice(0, maxQueued.messages - again.length)))
    return lost.length > 0
  }

  /** What still waits is lost. */
  end(): void {
    this.sending.unsubscribe()
    this.queues.clear()
  }

  private withQueue(to: NodeId, add: (queue: Queue) => void): void {
    const busy = this.queues.get(to)
    if (busy !== undefined) return add(busy)
    const queue: Queue = { to, waiting: [], bytes: 0, begun: null, movedAt: -Infinity, again: [] }
    this.queues.set(to, queue)
    add(queue)
    this.drain(queue)
  }

  /** Sends until the queue is empty, until a `send` has to be awaited, or until a burst is over. */
  private drain(queue: Queue): void {
    for (let burst = 0; !this.sending.closed;) {
      const isOfLong = queue.again.length > 0 || queue.begun?.sent !== queue.begun?.count
      if (isOfLong && ++burst > maxBurst) return this.sending.add(timer(1, this.settings.scheduler).subscribe(() => this.drain(queue)))
      const fragment = this.nextFragment(queue)
      if (fragment === null) break
      if (!this.send(queue, fragment)) return
    }
    this.queues.delete(queue.to)
  }

  private nextFragment(queue: Queue): Uint8Array | null {
    if (queue.again.length > 0) return queue.again.shift()!()
    if (queue.begun?.sent === queue.begun?.count) queue.begun = this.nextSplit(queue)
    if (queue.begun === null) return null
    if (queue.begun.sent > 0) queue.movedAt = this.settings.scheduler.now()
    return queue.begun.fragmentAt(queue.begun.sent++)
  }

  /** The next message, or a bundle of as many as fit into one fragment. */
  private nextSplit(queue: Queue): Split | null {
    const { to, waiting } = queue
    const oldest = this.settings.scheduler.now() - maxWaitMs
    if (waiting.length > 0 && waiting[0]!.postedAt < oldest && queue.movedAt < oldest) {
      take(queue, waiting.findLastIndex(({ postedAt }) => postedAt < oldest) + 1)
      this.peers.lost(to)
    }
    if (waiting.length === 0) return null
    const messages = take(
      queue,
      waiting.length > 1 && this.peers.hasNewestProtocol(to) ? countFitting(queue, this.splitter.roomFor(to)) : 1,
    )
    return this.splitter.split(to, messages.length === 1 ? messages[0]! : bundleOf(messages))
  }

  /** False if the call has not ended yet. It then goes on with the queue. */
  private send(queue: Queue, fragment: Uint8Array): boolean {
    const { send, scheduler } = this.settings
    const { to } = queue
    const failures = this.failures.get(to) ?? 0
    // During an outage, no fragment may delay the return for long. `send` may transfer the bytes, so they count before.
    const limitMs = sendTimeoutMs(failures > 0 ? 0 : fragment.length)
    const complete = (): void => {
      if (failures > 0) this.failures.set(to, 0)
    }
    const fail = (error: unknown): void => this.fail(queue, error, failures + 1)
    let result: unknown
    try {
      result = send(to, fragment)
    } catch (error) {
      fail(error)
      return true
    }
    if (!isPending(result)) {
      complete()
      return true
    }
    const late$ = throwError(() => new TimedOut(`it has not ended within ${limitMs} ms`))
    const call = from(result)
      .pipe(ignoreElements(), timeout({ first: limitMs, with: () => late$, scheduler }))
      .subscribe({ error: fail, complete })
    if (call.closed) return true
    this.sending.add(call)
    call.add(() => this.drain(queue))
    return false
  }

  private fail(queue: Queue, error: unknown, failures: number): void {
    const { to, begun } = queue
    this.failures.set(to, failures)
    this.peers.failed(to, error)
    const isPartOfLong = begun === null || begun.count > 1
    if (isPartOfLong && failures < maxFailures && !(error instanceof TimedOut) && this.peers.hasNewestProtocol(to)) return
    queue.begun = null
    queue.again.length = 0
    this.peers.lost(to)
  }
}

class TimedOut extends Error {}

const take = (queue: Queue, count: number): ReadonlyArray<Uint8Array> => {
  const messages = queue.waiting.splice(0, count).map(({ message }) => message)
  for (const { length } of messages) queue.bytes -= length
  return messages
}

/** At least one, which then needs no bundle. */
const countFitting = ({ waiting }: Queue, room: number): number => {
  let bytes = 0
  const beyond = waiting.findIndex(({ message }, i) => bundledLength(i + 1, (bytes += message.length)) > room)
  return beyond === -1 ? waiting.length : Math.max(1, beyond)
}
