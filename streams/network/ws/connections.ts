import type { Socket } from 'node:net'
import { BehaviorSubject, map, type Observable, Subject } from 'rxjs'
import type { WebSocket } from 'ws'
import type { NodeId } from '../../../src/raft/ids.js'
import type { Rejected } from '../network.js'
import type { Ports } from '../port/options.js'
import type { GreetingSettings } from '../tcp/greeting.js'
import { silence } from '../silence.js'
import type { WebSocketSettings } from './options.js'
import { SocketPort } from './socketPort.js'

/** The open connections of a running network: at most one to each other server. */
export class Connections {
  readonly rejected$ = new Subject<Rejected>()
  private readonly open$ = new BehaviorSubject<ReadonlyMap<NodeId, SocketPort>>(new Map())
  readonly ports$: Observable<Ports> = this.open$.pipe(map((open) => Object.fromEntries(open)))

  constructor(readonly settings: WebSocketSettings & GreetingSettings) {}

  /** Takes an open connection. It replaces an older one to the same server, which may be dead and not know it. */
  take(peer: NodeId, socket: WebSocket, wire: Socket): void {
    const silent = silence(wire, this.settings, () => socket.ping()).subscribe(() => socket.terminate())
    socket.on('close', () => {
      silent.unsubscribe()
      if (this.open$.value.get(peer)?.socket === socket) this.change((open) => open.delete(peer))
    })
    const former = this.open$.value.get(peer)
    this.change((open) => open.set(peer, new SocketPort(socket)))
    former?.socket.terminate()
  }

  /** Breaks the connection to `peer`. */
  cut(peer: string | null): void {
    this.open$.value.get(peer as NodeId)?.socket.terminate()
  }

  /** Reports an error of a connection, if the other end made a mistake. A connection that breaks is no mistake. */
  reportMistake(peer: NodeId, kind: Rejected['kind'], { code = '', message }: NodeJS.ErrnoException): void {
    if (/^(ERR_|(?!E[A-Z]).)/.test(code)) this.rejected$.next({ _tag: 'Rejected', from: peer, kind, reason: message })
  }

  private change(how: (open: Map<NodeId, SocketPort>) => unknown): void {
    const open = new Map(this.open$.value)
    how(open)
    this.open$.next(open)
  }
}
