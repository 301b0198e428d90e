import { filter, interval, map, merge, type Observable, startWith } from 'rxjs'
import type { Address } from '../../../src/raft/state/address.js'
import { addressMap } from '../addressMap.js'
import type { HostNetwork } from '../hostNetwork.js'
import type { Network } from '../network.js'
import { Counts } from './counts.js'
import type { TcpMetrics } from './metrics.js'
import { tcpSettings, type TcpNetworkOptions, type TcpOptions } from './options.js'
import { Outboxes } from './outboxes.js'
import { Port } from './port.js'

/**
 * A network over TCP that also reports where it listens and how its links are.
 *
 * @example
 * const listen = { host: '127.0.0.1', port: 0 }
 * const network: TcpNetwork = tcpNetwork({ id: 'n1', clusterId: 'shop', incarnation, listen, peers: {} })
 * network.listening$.subscribe(({ port }) => console.log(`other servers call at port ${port}`))
 * network.metrics$.subscribe(({ connections }) => console.log(`${connections} connections`))
 */
export interface TcpNetwork extends Network, HostNetwork {
  /** The address that it listens on. Emits once listening has begun; replays. */
  readonly listening$: Observable<Address>
  /**
   * Emits at once, when a connection opens or closes, when something is rejected, and every `metricsMs` (cold). Never
   * completes.
   */
  readonly metrics$: Observable<TcpMetrics>
}

/**
 * Servers that talk over TCP, in frames of bytes (docs/sinks.md#the-built-in-sinks). Throws `InvalidOption`.
 *
 * Each server calls every server that has an address, and sends over the connection that it made. So a pair has two
 * connections. The two need not agree on which of them calls. A server that restarts calls all others at once and need
 * not wait for their calls.
 *
 * Addresses come from `peers`, and for other members from the configuration; the network follows both. A server without
 * an address is heard too, and gets its answers over the connection by which it called. It may be a removed server, or
 * one that is about to be added.
 *
 * Errors: `AddressInUse` if the port is taken, `NetworkFailed` if it cannot listen or if a message is too long for a
 * frame. Events report everything else: `Unreachable` if messages may be lost, and one `Rejected` for a connection on
 * which something is wrong. Unsubscribing closes every connection and frees the port.
 *
 * By itself it is the network of group 0. With `createHost` several groups share the port and the connections.
 *
 * @example
 * const network = tcpNetwork({
 *   id: 'n1', clusterId: 'shop', incarnation: '0123456789abcdef0123456789abcdef',
 *   listen: { host: '127.0.0.1', port: 7501 },
 *   peers: { n2: { host: '127.0.0.1', port: 7502 }, n3: { host: '127.0.0.1', port: 7503 } },
 *   constants: { electionTimeoutMinMs: 300 },
 * })
 */
export const tcpNetwork = (options: TcpNetworkOptions): TcpNetwork => tcpNetworkOf(tcpSettings(options))

/** The same from options that are checked. */
export const tcpNetworkOf = (settings: TcpOptions): TcpNetwork => {
  const { id, peers, scheduler, metricsMs } = settings
  const counts = new Counts()
  const outboxes = new Outboxes(settings)
  for (const peer of addressMap(id, peers).keys()) counts.of(peer)
  const { group, address$ } = new Port(settings, counts, outboxes)
  return Object.assign(group(0), {
    group,
    listening$: address$.pipe(filter((address) => address !== null)),
    metrics$: merge(counts.changed$, interval(metricsMs, scheduler)).pipe(
      startWith(null),
      map(() => counts.snapshot(outboxes)),
    ),
  })
}
