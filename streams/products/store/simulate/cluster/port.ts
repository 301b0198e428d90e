import { defer, filter, map, Observable, Subject, take, throwError, timeout, merge, type SchedulerLike, EMPTY } from 'rxjs'
import type { PeerAddresses } from '../../../../../src/raft/autopilot/state.js'
import type { Status } from '../../../../../src/raft/autopilot/status.js'
import type { NodeId } from '../../../../../src/raft/ids.js'
import type { Message } from '../../../../../src/raft/messages.js'
import type { Address } from '../../../../../src/raft/state/address.js'
import type { Configuration } from '../../../../../src/raft/state/configuration.js'
import { defaultPort } from '../../../../replica/peers.js'
import type { PeerPort } from '../../../../replica/autopilot/peerPort.js'
import { addressMap } from '../../../../network/addressMap.js'
import type { MemoryNetwork } from '../../../../network/memory/memoryNetwork.js'
import type { Network, NetworkEvent } from '../../../../network/network.js'
import type { Process } from '../../../../testing/runtime/process.js'

type Content =
  | { readonly _tag: 'Raft'; readonly clusterId: string; readonly event: Extract<NetworkEvent, { readonly _tag: 'Received' }> }
  | { readonly _tag: 'Probe' | 'Answer'; readonly number: number; readonly status: Status }
  | { readonly _tag: 'Unreachable' | 'Ended' }

/** `memoryNetwork` reads only `to`, so it carries these between hosts as it carries messages between servers. */
export type Packet = Content & { readonly from: NodeId; readonly to: NodeId }

const probeTimeoutMs = 2_000

/** The port of a replica on a simulated network. Its host has the name of the replica, unless it is a clone. */
export class SimulatedPort implements PeerPort {
  private readonly sent$ = new Subject<Packet>()
  private readonly received$ = new Subject<Packet>()

  constructor(
    private readonly id: NodeId,
    private readonly host: NodeId,
    private readonly process: Process,
    private readonly scheduler: SchedulerLike,
    { network, observer }: { readonly network: MemoryNetwork; readonly observer: { unreachable: number } },
  ) {
    const receive = (event: NetworkEvent): void => {
      if (event._tag === 'Unreachable') observer.unreachable++
      if (event._tag === 'Received') this.received$.next(event.message as unknown as Packet)
      else if (event._tag === 'Unreachable' || event._tag === 'Ended') this.received$.next({ _tag: event._tag, from: event.peer, to: host })
    }
    const event$ = defer(() => network.join(host)(this.sent$ as unknown as Observable<Message>))
    process.lifetime.add(event$.subscribe((event) => process.enter(() => receive(event))))
  }

  address(): Address {
    return { host: this.host, port: defaultPort }
  }

  /** As the handshake of TCP does, it lets a message pass only to its name, and only within a cluster. */
  network(clusterId: string, peers$: Observable<PeerAddresses>, answer: (status: Status) => Status): Network {
    return (message$, user) =>
      new Observable((events) => {
        const { incarnation, run, configuration$ } = user!
        /** A caller without an address is answered over its own connection. */
        const callers = new Map<NodeId, NodeId>()
        let peers: PeerAddresses = {}
        let configuration: Configuration | null = null
        const send = (message: Message): void => {
          const host = addressMap(this.id, peers, configuration).get(message.to)?.host ?? callers.get(message.to)
          if (host !== undefined)
            this.send(host, { _tag: 'Raft', clusterId, event: { _tag: 'Received', message, incarnation, run: run!() } })
        }
        const receive = (packet: Packet): void => {
          const { from } = packet
          if (packet._tag === 'Probe') this.send(from, { _tag: 'Answer', number: packet.number, status: answer(packet.status) })
          if (packet._tag === 'Unreachable' || packet._tag === 'Ended') events.next({ _tag: packet._tag, peer: from })
          if (packet._tag !== 'Raft' || packet.clusterId !== clusterId || packet.event.message.to !== this.id) return
          callers.set(packet.event.message.from, from)
          events.next(packet.event)
        }
        events.add(peers$.subscribe((now) => (peers = now)))
        events.add(configuration$.subscribe((now) => (configuration = now)))
        events.add(this.received$.subscribe(receive))
        events.add(message$.subscribe(send))
      })
  }

  probe({ host }: Address, status: () => Status): Observable<Status> {
    const number = this.process.random()
    const asked$ = defer(() => {
      this.send(host, { _tag: 'Probe', number, status: status() })
      return EMPTY
    })
    return merge(this.received$, asked$).pipe(
      filter((packet) => packet.from === host && (packet._tag === 'Unreachable' || (packet._tag === 'Answer' && packet.number === number))),
      take(1),
      map((packet) => {
        if (packet._tag === 'Answer') return packet.status
        throw new Error('ECONNREFUSED')
      }),
      timeout({ first: probeTimeoutMs, with: () => throwError(() => new Error('no answer')), scheduler: this.scheduler }),
    )
  }

  private send(to: string, content: Content): void {
    this.sent$.next({ from: this.host, to: to as NodeId, ...content })
  }
}
