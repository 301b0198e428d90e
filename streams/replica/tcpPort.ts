import type { Socket } from 'node:net'
import { defer, map, merge, type Observable, ignoreElements, ReplaySubject, switchMap, take, tap } from 'rxjs'
import { Directory, Status } from '../../src/raft/autopilot/status.js'
import type { NodeId } from '../../src/raft/ids.js'
import type { Address } from '../../src/raft/state/address.js'
import { isOfOlderRelease, runsOlderRelease } from '../../src/raft/state/version.js'
import type { PeerAddresses } from '../../src/raft/autopilot/state.js'
import type { PeerPort } from './autopilot/peerPort.js'
import type { Network } from '../network/network.js'
import type { TcpOptions } from '../network/tcp/options.js'
import { probe } from '../network/tcp/probe.js'
import type { Sockets } from '../network/tcp/sockets.js'
import { type TcpNetwork, tcpNetworkOf } from '../network/tcp/tcpNetwork.js'
import { socketsOf } from '../network/tcp/tlsSockets.js'

/** The port of a replica on a real machine. */
export class TcpPort implements PeerPort {
  /** Emits the network of each founding; replays the last. */
  readonly network$ = new ReplaySubject<TcpNetwork>(1)
  private readonly sockets$ = new ReplaySubject<Sockets>(1)

  /** Without a `host`, the replica names the address of its own end of the first probe. */
  constructor(
    private readonly options: TcpOptions,
    private readonly own: { host: string | null; readonly port: number },
  ) {}

  address(): Address {
    return { host: this.own.host ?? this.options.listen.host, port: this.own.port }
  }

  network(clusterId: string, peers$: Observable<PeerAddresses>, answer: (status: Status) => Status): Network {
    const answerProbe = (question: Uint8Array, socket: Socket, mayBe: (peer: NodeId) => boolean): Uint8Array | null => {
      const status = statusIn(question, mayBe)
      this.learnHost(socket)
      return status instanceof Error ? null : bytesOf(answer(status))
    }
    return (message$, user) =>
      defer(() => {
        const network = tcpNetworkOf({ ...this.options, clusterId, peers$, answerProbe })
        this.network$.next(network)
        const sockets$ = socketsOf(this.options).pipe(
          tap((sockets) => this.sockets$.next(sockets)),
          ignoreElements(),
        )
        return merge(network(message$, user), sockets$)
      })
  }

  probe(address: Address, status: () => Status): Observable<Status> {
    const question = (socket: Socket): Uint8Array => {
      this.learnHost(socket)
      return bytesOf(status())
    }
    return this.sockets$.pipe(
      take(1),
      switchMap((sockets) =>
        probe(sockets, address, question, this.options).pipe(
          map(({ answer, socket }) => {
            const other = statusIn(answer, (peer) => sockets.rejection(socket, peer) === null)
            if (other instanceof Error) throw other
            return other
          }),
        ),
      ),
    )
  }

  private learnHost({ localAddress }: Socket): void {
    this.own.host ??= localAddress?.replace(/^::ffff:(?=\d+\.)/, '') ?? null
  }
}

const bytesOf = (status: Status): Uint8Array => Buffer.from(JSON.stringify(status))

/** Reads the status of a replica. Gives an error instead if the other end may not speak for that replica. */
const statusIn = (bytes: Uint8Array, mayBe: (peer: NodeId) => boolean): Status | Error => {
  const json = jsonIn(bytes)
  if (!Directory.is(json) || !mayBe(json.id)) return new Error('its answer is not understood, or its certificate has another name')
  // The status of an older release may lack fields, and even its run.
  const status = Status.decode(json)
  return status._tag === 'Left' || isOfOlderRelease(status.right.run) ? new Error(`it ${runsOlderRelease}`) : status.right
}

const jsonIn = (bytes: Uint8Array): unknown => {
  try {
    return JSON.parse(Buffer.from(bytes).toString())
  } catch {
    return null
  }
}
