import { Observable } from 'rxjs'
import type { HostNetwork } from '../hostNetwork.js'
import { type Network, type NetworkError, type NetworkEvent, unknownUser } from '../network.js'
import type { Faults } from './faults.js'
import { HangUps } from './hangUps.js'
import { addedDelayOf, type MemoryNetworkOptions, resolvedMemoryNetwork } from './options.js'
import { Ports } from './ports.js'
import { type MemoryNetworkStats, noStats } from './stats.js'
import { Transit } from './transit.js'

export type { Faults } from './faults.js'
export type { MemoryNetworkOptions } from './options.js'
export type { MemoryNetworkStats } from './stats.js'

/**
 * A network within one process, whose links can be cut, slowed and reset.
 *
 * @example
 * const inMemory: MemoryNetwork = memoryNetwork()
 * inMemory.cut('n1', 'n2')
 * inMemory.heal()
 * console.log(inMemory.stats.cut)
 */
export interface MemoryNetwork {
  /**
   * The network as the server `id` sees it. The server is connected while it subscribes. A second subscription at the
   * same time fails with `AddressInUse`.
   */
  join(id: string): Network
  /** The network as the machine `id` sees it, for the servers of several groups (`createHost`). */
  host(id: string): HostNetwork
  /** Stops all messages between `a` and `b`, also those in flight. */
  cut(a: string, b: string): void
  /**
   * Cuts the link like a firewall that refuses connections. With `tellsEnds`, each of the two servers believes that the
   * other's process has ended.
   */
  reject(a: string, b: string): void
  /** Stops the messages from `from` to `to`. The other direction does not change. */
  cutOneWay(from: string, to: string): void
  /** Ends a cut of this direction, and nothing else. */
  mend(from: string, to: string): void
  /** Stops all messages to and from `id`. */
  isolate(id: string): void
  /** Ends `isolate(id)`, and nothing else. */
  rejoin(id: string): void
  /** Ends every cut, every isolation and every `slow`. */
  heal(): void
  /** Adds this delay to all messages from `from` to `to`; `null` ends it. The other direction does not change. */
  slow(from: string, to: string, moreMs: number | Faults['delayMs'] | null): void
  /** Loses the messages in flight between `a` and `b`, and sends both servers `Unreachable`. Later messages pass. */
  reset(a: string, b: string): void
  /** Holds the messages that arrive for `id`, as the sockets of a stopped process do. */
  hold(id: string): void
  /** Delivers the held messages for `id`, in their order. */
  release(id: string): void
  /** Changes the faults that are named, from now on. The others stay. */
  setFaults(faults: Partial<Faults>): void
  /** Counts what has happened to the messages. Check it, because a fault without an effect has tested nothing. */
  readonly stats: MemoryNetworkStats
}

/**
 * A network within one process, for tests, simulations and browsers. It passes messages as objects, without encoding
 * them. A message arrives in the next turn of the scheduler at the earliest. All messages of a turn arrive in one
 * action, in the order in which they were sent. Between two servers the order is kept, except with `reordering`. The
 * same `random` and the same calls give the same run.
 *
 * If a server is not there, the sender gets `Unreachable`, as from a refused connection. No server is notified of a cut
 * or a loss. A message may arrive after its receiver has restarted.
 *
 * @example
 * const network = memoryNetwork({ delayMs: { min: 1, max: 5 }, loss: 0.1 })
 * const n1 = createRaft({ id: 'n1', network: network.join('n1'), storage: memoryStorage(['n1', 'n2', 'n3']) })
 * network.isolate('n1')
 */
export const memoryNetwork = (options: MemoryNetworkOptions = {}): MemoryNetwork => {
  const { scheduler, random, maxInFlight, tellsEnds, ...faults } = resolvedMemoryNetwork(options)
  const ports = new Ports()
  const stats = noStats()
  const transit = new Transit(ports, stats, { scheduler, random, maxInFlight })
  transit.setFaults(faults)
  const hangUps = tellsEnds ? new HangUps(ports, (link, group) => transit.notifyEnded(link, group)) : null
  const bothWays = (a: string, b: string) => [ports.link(a, b), ports.link(b, a)]
  const cut = (a: string, b: string): void => {
    for (const link of bothWays(a, b)) link.cut = true
  }

  return {
    join: (id) => joined(id, 0, ports, transit, hangUps),
    host: (id) => ({ group: (group) => joined(id, group, ports, transit, hangUps) }),
    cut,
    reject: (a, b) => {
      cut(a, b)
      hangUps?.broken(a, b, 'refused')
    },
    cutOneWay: (from, to) => {
      ports.link(from, to).cut = true
    },
    mend: (from, to) => {
      ports.link(from, to).cut = false
    },
    isolate: (id) => {
      ports.port(id).isolated = true
    },
    rejoin: (id) => {
      ports.port(id).isolated = false
    },
    heal: () => ports.heal(),
    slow: (from, to, moreMs) => {
      ports.link(from, to).slowMs = moreMs === null ? null : addedDelayOf(moreMs)
    },
    reset: (a, b) => {
      for (const link of bothWays(a, b)) transit.reset(link)
      hangUps?.broken(a, b, 'answered')
    },
    hold: (id) => {
      ports.port(id).held ??= []
    },
    release: (id) => transit.release(ports.port(id)),
    setFaults: (faults) => transit.setFaults(faults),
    stats,
  }
}

const joined =
  (id: string, group: number, ports: Ports, transit: Transit, hangUps: HangUps | null): Network =>
  (message$, user = unknownUser) =>
    new Observable<NetworkEvent>((subscriber) => {
      const here = ports.endpoint(id, group)
      if (here.events !== null) return subscriber.error(taken(id))
      here.events = subscriber
      here.incarnation = user.incarnation
      here.run = user.run ?? null
      subscriber.add(() => {
        here.events = null
        hangUps?.ended(here)
      })
      subscriber.add(
        message$.subscribe({ next: (message) => transit.send(here, message), error: (error: unknown) => subscriber.error(error) }),
      )
    })

const taken = (id: string): NetworkError => ({
  _tag: 'AddressInUse',
  message: `${id} is in this network already: stop the one that runs, or give this server another id.`,
})
