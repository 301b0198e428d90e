import { Observable, type SchedulerLike, Subscription } from 'rxjs'
import { type NumberRange, whole } from '../../../testing/simulate/random.js'
import type { Endpoint } from './endpoint.js'

/** Why a connection ended. With `NeverSent` the server heard nothing. */
export interface ConnectionEnd {
  readonly _tag: 'NeverSent' | 'Lost'
  readonly message: string
}

export interface ServiceNetworkOptions {
  readonly scheduler: SchedulerLike
  readonly random: () => number
  readonly delayMs: NumberRange
}

/** How late a request may arrive while messages are lost. Its client may have asked another server by then. */
const lateMs: NumberRange = { min: 100, max: 4_000 }

/** The network between clients and servers: connections take time, break, fall silent, and end with their server. */
export class ServiceNetwork {
  /** The probability with which a message is lost. */
  loss = 0
  lostMessages = 0
  /** The number of messages of servers, lost or not. */
  messages = 0
  private readonly endpoints = new Map<string, Endpoint>()

  constructor(private readonly options: ServiceNetworkOptions) {}

  /** A server is there from now on, until it stops. */
  open(id: string, target: Endpoint): void {
    this.endpoints.set(id, target)
    target.server.raft.stopped$.subscribe(() => {
      if (this.endpoints.get(id) === target) this.endpoints.delete(id)
    })
  }

  /**
   * Talks to a server over a connection of its own. Emits what the server says, in order. Fails with a `ConnectionEnd`.
   * What was sent arrives, also if the client has left meanwhile.
   */
  connect<A>(to: string, talk: (target: Endpoint) => Observable<A>): Observable<A> {
    return new Observable((subscriber) => {
      const { scheduler, random, delayMs } = this.options
      let last = 0
      const later = (work: () => void, takes = delayMs): void => {
        last = Math.max(last, scheduler.now() + Math.max(1, whole(random, takes)))
        scheduler.schedule(work, last - scheduler.now())
      }
      const end = (_tag: ConnectionEnd['_tag']): void =>
        later(() => subscriber.error({ _tag, message: `the connection to ${to} ended` } satisfies ConnectionEnd))
      /** The client is notified, or hears nothing any more. */
      const breakOff = (): void => {
        if (random() < 0.5) end('Lost')
      }
      const isTroubled = this.loses()
      if (isTroubled && random() < 0.5) return breakOff()
      const arrive = (): void => {
        const target = this.endpoints.get(to)
        if (target === undefined) return end('NeverSent')
        // A process that stands still hears it when it goes on.
        target.gate.schedule(() => {
          const isThere = (): boolean => this.endpoints.get(to) === target
          if (!isThere()) return end('Lost')
          const talking = new Subscription()
          subscriber.add(talking)
          talking.add(target.server.raft.stopped$.subscribe(() => end('Lost')))
          const hear = (answer: A): void => {
            this.messages++
            if (!this.loses()) return later(() => (isThere() ? subscriber.next(answer) : undefined))
            talking.unsubscribe()
            breakOff()
          }
          talking.add(talk(target).subscribe({ next: hear, error: (error: unknown) => later(() => subscriber.error(error)) }))
        })
      }
      later(arrive, isTroubled ? lateMs : delayMs)
    })
  }

  private loses(): boolean {
    const loses = this.loss > 0 && this.options.random() < this.loss
    if (loses) this.lostMessages++
    return loses
  }
}
