import { defer, Observable, type ObservableInput, type SchedulerLike, type Subscriber } from 'rxjs'
import { fn, scheduler as isScheduler, whole } from '../../../src/options/checks.js'
import { checked } from '../../../src/options/given.js'
import { defaultClock } from '../../server/options/options.js'
import type { PeerEnd } from './requestResponse.js'

/**
 * The function that answers the requests to one server.
 *
 * @example
 * const echo: Handler = (request) => of(request)
 * labNetwork({ servers: 2 }).serve(1, echo)
 */
export type Handler = (request: Uint8Array) => ObservableInput<Uint8Array>

/**
 * The options of `labNetwork`.
 *
 * @example
 * import { VirtualScheduler } from 'rxraft'
 *
 * const options: LabNetworkOptions = { servers: 3, scheduler: new VirtualScheduler(), random: () => 0.5 }
 * const network = labNetwork(options) // the same calls give the same run
 */
export interface LabNetworkOptions {
  /** The number of servers that the network connects. */
  readonly servers: number
  /** Default: the real clock. */
  readonly scheduler?: SchedulerLike
  /**
   * Uniform in [0, 1). Default `Math.random`. With a seed and virtual time the network is a function of what is sent.
   */
  readonly random?: () => number
}

/** The faults of a lab network. They may change at any time. */
export interface LabFaults {
  /**
   * True: no loss and no delay. False: requests take 0 to 26 ms, and a tenth of them and a tenth of the replies are
   * lost. Default true.
   */
  reliable: boolean
  /** True: two thirds of the replies are held for 200 ms to 2.2 s, most of them for a shorter time. Default false. */
  longReordering: boolean
  /** True: a call to a dead server fails after up to 7 s; false: after 0.1 s. Default true. */
  longDelays: boolean
}

/**
 * The network of the lab's tests: request and response between numbered servers, each of which can be cut off. It
 * counts requests, also those of cut-off servers, and the bytes of requests and of delivered replies. Nothing is
 * delivered within the call that caused it. It has no bound of its own: its callers bound their requests.
 *
 *   reliable     call --> request --> handler --> reply
 *   unreliable   call --0-26 ms, 10 % lost--> handler --10 % lost--> reply        a loss is reported at once
 *   reordering   …                            handler --2/3: 200 ms + rand(rand(2 s))--> reply
 *   cut or dead  call --0-7 s--> lost
 *
 * @example
 * const network: LabNetwork = labNetwork({ servers: 3 })
 * network.cut(0)
 * console.log(network.isConnected(0), network.counts()) // false { requests: 0, bytes: 0 }
 */
export interface LabNetwork extends LabFaults {
  /** New ends from `me` to all servers. Use them after a restart: the old ends deliver nothing from now on. */
  ends(me: number): ReadonlyArray<PeerEnd>
  /** Gives all requests to server `me` to `handler`, and none to an older handler. */
  serve(me: number, handler: Handler): void
  /** Stops server `me`: its requests have no handler, and its replies do not arrive. */
  remove(me: number): void
  /** Connects `me` to the others. At first all are connected. */
  connect(me: number): void
  /** Disconnects `me`. It can neither send nor receive, but it goes on running. */
  cut(me: number): void
  /**
   * Splits the network: addresses of different groups do not hear each other. An address in no group hears all. Without
   * groups the network is whole again.
   */
  split(...groups: ReadonlyArray<ReadonlyArray<number>>): void
  /** True if the server is connected. */
  isConnected(me: number): boolean
  /** The number of sent requests, and the bytes of sent requests and of delivered replies. */
  counts(): { readonly requests: number; readonly bytes: number }
  /** The number of requests that server `me` has received. */
  requestsTo(me: number): number
}

/**
 * Makes a lab network of `servers`, numbered from 0, all connected.
 *
 * @example
 * const network = labNetwork({ servers: 2, scheduler, random: () => 0 })
 * network.serve(1, (request) => of(request.toReversed()))
 * network.ends(0)[1].call(Uint8Array.of(1, 2)) // an Observable of the bytes 2, 1
 */
export const labNetwork = (options: LabNetworkOptions): LabNetwork => new Network(options)

interface Server {
  /** The number of its restarts. */
  generation: number
  handler: Handler | null
  connected: boolean
  /** The part of a split network that it is in; null: in all of them. */
  group: number | null
  received: number
}

/** True if a split of the network does not part them. */
const hear = (a: Server, b: Server): boolean => a.group === null || b.group === null || a.group === b.group

class Network implements LabNetwork {
  reliable = true
  longReordering = false
  longDelays = true

  private readonly nodes: ReadonlyArray<Server>
  private readonly scheduler: SchedulerLike
  private readonly random: () => number
  private requests = 0
  private bytes = 0

  constructor(options: LabNetworkOptions) {
    const { servers, scheduler, random } = checked(
      options,
      { scheduler: defaultClock, random: Math.random },
      { servers: whole(), scheduler: isScheduler, random: fn },
    )
    this.nodes = Array.from({ length: servers }, () => ({ generation: 0, handler: null, connected: true, group: null, received: 0 }))
    this.scheduler = scheduler
    this.random = random
  }

  ends(me: number): ReadonlyArray<PeerEnd> {
    const caller = this.nodes[me]!
    const generation = ++caller.generation
    return this.nodes.map((called) => {
      const isThere = (): boolean => caller.generation === generation && caller.connected && hear(caller, called)
      return { call: (request) => new Observable<Uint8Array>((subscriber) => this.call(isThere, called, request, subscriber)) }
    })
  }

  serve(me: number, handler: Handler): void {
    this.nodes[me]!.handler = handler
  }

  remove(me: number): void {
    this.nodes[me]!.handler = null
  }

  connect(me: number): void {
    this.nodes[me]!.connected = true
  }

  cut(me: number): void {
    this.nodes[me]!.connected = false
  }

  split(...groups: ReadonlyArray<ReadonlyArray<number>>): void {
    this.nodes.forEach((node, i) => {
      const group = groups.findIndex((members) => members.includes(i))
      node.group = group === -1 ? null : group
    })
  }

  isConnected(me: number): boolean {
    return this.nodes[me]!.connected
  }

  counts(): { readonly requests: number; readonly bytes: number } {
    return { requests: this.requests, bytes: this.bytes }
  }

  requestsTo(me: number): number {
    return this.nodes[me]!.received
  }

  private call(callerIsThere: () => boolean, called: Server, request: Uint8Array, subscriber: Subscriber<Uint8Array>): void {
    this.requests++
    this.bytes += request.length
    const { handler } = called
    const lost = (): void => subscriber.complete()
    /** True if both ends are connected, and the server has not restarted since. */
    const reaches = (): boolean => called.handler === handler && called.connected && callerIsThere()
    if (handler === null || !reaches()) {
      this.scheduler.schedule(lost, 1 + this.below(this.longDelays ? 7_000 : 100))
      return
    }

    // The request is sent now, even if the caller stops meanwhile.
    this.scheduler.schedule(
      () => {
        if (!reaches() || this.drops()) return lost()
        called.received++
        let replied = false
        defer(() => handler(request)).subscribe({
          next: (reply) => {
            if (replied) return
            replied = true
            if (!reaches() || this.drops()) return void this.scheduler.schedule(lost)
            this.scheduler.schedule(() => {
              if (subscriber.closed) return
              this.bytes += reply.length
              subscriber.next(reply)
              subscriber.complete()
            }, this.replyDelayMs())
          },
          error: lost,
          complete: () => {
            if (!replied) lost()
          },
        })
      },
      this.reliable ? 0 : this.below(27),
    )
  }

  private drops(): boolean {
    return !this.reliable && this.random() < 0.1
  }

  private replyDelayMs(): number {
    return this.longReordering && this.random() < 2 / 3 ? 200 + this.below(1 + this.below(2_000)) : 0
  }

  /** A whole number in [0, n). */
  private below(n: number): number {
    return Math.floor(this.random() * n)
  }
}
