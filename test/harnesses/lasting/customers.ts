import { messageOf } from '../../../streams/testing/runtime/story.js'
import type { Bill, Order, Shop } from './application.js'
import type { Cluster } from './cluster.js'
import type { Host } from './host.js'

/** A command that was acknowledged. */
export interface Sale extends Bill {
  readonly ticket: number
  readonly host: Host
  readonly shop: Shop
  readonly sentAt: number
  readonly acknowledgedAt: number
}

const padding = '.'.repeat(500)

/** They send commands to every open replica, ready or not, and do not wait for the answers. */
export class Customers {
  readonly sales: Sale[] = []
  readonly failures: string[] = []
  private tickets = 0
  private readonly loads: Array<ReturnType<typeof setInterval>> = []
  private readonly lastEndings = new Map<Host, string>()

  constructor(private readonly cluster: Cluster) {}

  orderEverywhere(): void {
    for (const host of this.cluster.hosts) host.use((shop) => this.order(host, shop))
  }

  /** Returns the number of the ticket. */
  orderAt(host: Host, content: Omit<Order, 'ticket'>): number {
    host.use((shop) => this.order(host, shop, content))
    return this.tickets
  }

  /** Sends orders of this size to each of these replicas, twice a second. */
  load(hosts: ReadonlyArray<Host>, bytes: number): void {
    this.loads.push(setInterval(() => hosts.forEach((host) => this.orderAt(host, { padding: '.'.repeat(bytes) })), 500))
  }

  endLoads(): void {
    for (const load of this.loads.splice(0)) clearInterval(load)
  }

  /** From now on, the result gains each replica that answers a linearizable read. */
  readEverywhere(): ReadonlySet<Host> {
    const readers = new Set<Host>()
    for (const host of this.cluster.hosts)
      host.use(({ raft }) => raft.readIndex().subscribe(({ _tag }) => _tag === 'Read' && readers.add(host)))
    return readers
  }

  /** True if a command that was sent since then is acknowledged. By default any replica counts. */
  isServed(since: number, at?: Host): boolean {
    return this.sales.some(({ sentAt, host }) => sentAt >= since && host === (at ?? host))
  }

  private order(host: Host, shop: Shop, content: Omit<Order, 'ticket'> = { padding }): void {
    const [ticket, sentAt] = [++this.tickets, this.cluster.now]
    const acknowledge = (bill: Bill): void => {
      this.sales.push({ ...bill, ticket, host, shop, sentAt, acknowledgedAt: this.cluster.now })
      this.tell(host, `are acknowledged ${this.cluster.now - sentAt > 1_000 ? 'late' : 'promptly'}, with the price ${bill.price}`)
    }
    shop.sell({ ticket, ...content }).then(acknowledge, (error: unknown) => {
      this.failures.push(`At ${host.id}: ${messageOf(error)}`)
      this.tell(host, `fail: ${messageOf(error)}`)
    })
  }

  private tell(host: Host, ending: string): void {
    if (this.lastEndings.get(host) !== ending) this.cluster.tell(`commands at ${host.id} ${ending}`)
    this.lastEndings.set(host, ending)
  }
}
