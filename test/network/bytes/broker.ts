import { Observable, type SchedulerLike, Subject } from 'rxjs'
import { networkOver, type NetworkOverOptions } from '../../../streams/node.js'

export const secret = 'a secret that is long enough to be one'

/** A broker on which everyone hears everything. */
export class Broker {
  readonly wire$ = new Subject<Uint8Array>()
  /** All that was sent, if it is an array. */
  sent: { to: string; bytes: Uint8Array }[] | null = null
  subscriptions = 0
  /** What happens to each fragment. Default: it arrives within the call that sent it. */
  carry: (bytes: Uint8Array, to: string) => unknown = (bytes) => this.wire$.next(bytes)

  constructor(private readonly scheduler?: SchedulerLike) {}

  join(id: string, options: Partial<NetworkOverOptions> = {}) {
    const { maxBytes = 1 << 16 } = options
    const send = (to: string, bytes: Uint8Array): unknown => {
      if (bytes.length > maxBytes) throw new Error('max_payload size exceeded')
      this.sent?.push({ to, bytes })
      return this.carry(bytes, to)
    }
    const arrived$ = new Observable<Uint8Array>((subscriber) => {
      this.subscriptions++
      subscriber.add(() => this.subscriptions--)
      return this.wire$.subscribe(subscriber)
    })
    return networkOver({ id, send, arrived$, maxBytes, secret, scheduler: this.scheduler, ...options })
  }
}
