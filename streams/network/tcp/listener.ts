import { createServer, type Socket } from 'node:net'
import { mergeMap, Observable, of } from 'rxjs'
import type { Address } from '../../../src/raft/state/address.js'
import { listenHost } from '../../base/net/interfaces.js'
import type { NetworkError, NetworkEvent, Rejected } from '../network.js'
import { Connections } from './connections.js'
import { converse } from './conversation.js'
import type { TcpSettings } from './options.js'
import type { TcpSession } from './session.js'
import type { Sockets } from './sockets.js'

/** Accepts connections and emits what arrives over them. Errors with a `NetworkError` if it cannot listen. */
export const listening = (session: TcpSession, sockets: Sockets, bound: (address: Address) => void): Observable<NetworkEvent> => {
  const connections = new Connections(session)
  return accepted(session, bound).pipe(
    mergeMap((caller) => ('_tag' in caller ? of(caller) : converse(caller, connections, session, sockets))),
  )
}

const accepted = (session: TcpSession, bound: (address: Address) => void): Observable<Socket | Rejected> =>
  new Observable<Socket | Rejected>((subscriber) => {
    const { listen } = session.settings
    const server = createServer({ noDelay: true }, (socket) => subscriber.next(socket))
    server.on('error', (error: NodeJS.ErrnoException) => {
      if (!server.listening) return subscriber.error(unusable(error, session.settings))
      session.counts.reject('limit')
      subscriber.next({ _tag: 'Rejected', from: null, kind: 'limit', reason: `a connection could not be accepted (${error.message})` })
    })
    server.listen({ host: listenHost(listen.host), port: listen.port, exclusive: true }, () => {
      // `close` does not stop the lookup of a host name.
      if (subscriber.closed) return void server.close()
      const address = server.address()
      bound({ host: listen.host, port: typeof address === 'object' && address !== null ? address.port : listen.port })
    })
    return () => void server.close()
  })

/** Why the server `id` cannot listen there. */
export const unusable = (error: NodeJS.ErrnoException, { id, listen: { host, port } }: Pick<TcpSettings, 'id' | 'listen'>): NetworkError =>
  error.code === 'EADDRINUSE'
    ? {
        _tag: 'AddressInUse',
        message: `Port ${port} of ${host} is in use: stop the program that listens there (perhaps ${id} runs already), or give ${id} another port.`,
      }
    : {
        _tag: 'NetworkFailed',
        message: `${id} cannot listen on ${host}:${port} (${error.message}): give it an address of this machine and a port that it may open.`,
      }
