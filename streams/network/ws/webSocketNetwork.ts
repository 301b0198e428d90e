import { concatMap, defer, EMPTY, from, isObservable, merge, type Observable, of, tap, throwError } from 'rxjs'
import type { Message } from '../../../src/raft/messages.js'
import { type Network, type NetworkEvent, unknownUser } from '../network.js'
import { messagePortNetwork } from '../port/messagePortNetwork.js'
import { knownIncarnation } from '../tcp/options.js'
import { isDispensable, tooLong } from '../unsendable.js'
import { messageByteLength } from '../../wire/message.js'
import { accepting } from './accepting.js'
import { callingAll } from './calling.js'
import { Connections } from './connections.js'
import { type WebSocketNetworkOptions, webSocketSettings } from './options.js'

/**
 * Servers that talk over WebSockets, for example where only HTTP passes. Each pair has one connection. Throws
 * `InvalidOption`.
 *
 * A caller says its cluster, its name and its version in the request, and your function judges its token. A stranger is
 * refused there, and gets no WebSocket. With an HTTPS server and `wss:` addresses, the connections have TLS.
 *
 * Errors: `AddressInUse` or `NetworkFailed` if the server cannot listen, and `NetworkFailed` if a message is too long.
 * Events report everything else. Unsubscribing closes every connection, and leaves your server open.
 *
 * @example
 * import { createServer } from 'node:http'
 *
 * const network = webSocketNetwork({
 *   id: 'n1', clusterId: 'shop', incarnation, server: createServer().listen(7501),
 *   peers: { n2: 'ws://10.0.0.2:7501', n3: 'ws://10.0.0.3:7501' },
 *   token: 'f1a7c1e0b9d24d6e',
 * })
 */
export const webSocketNetwork = (options: WebSocketNetworkOptions): Network => {
  const settings = webSocketSettings(options)
  const { id, peers, maxFrameBytes, maxInFlight, maxInFlightBytes, answerTimeoutMs, random, scheduler } = settings
  const bounds = { maxInFlight, maxInFlightBytes, answerTimeoutMs, random, scheduler }

  const ifShort = (message: Message): Observable<Message> => {
    const length = messageByteLength(message)
    if (length <= maxFrameBytes) return of(message)
    return isDispensable(message) ? EMPTY : throwError((): unknown => tooLong(message.to, length, maxFrameBytes))
  }

  return (message$, user = unknownUser) =>
    defer((): Observable<NetworkEvent> => {
      const incarnation = knownIncarnation(settings, user)
      const connections = new Connections({ ...settings, incarnation, constants: user.constants ?? {} })
      const overPorts = messagePortNetwork({ id, peers: connections.ports$, ...bounds })
      const event$ = from(overPorts(message$.pipe(concatMap(ifShort)), { ...user, incarnation })).pipe(
        // After a mistake the other end has to connect again. That slows a flood of mistakes down.
        tap((event) => event._tag === 'Rejected' && connections.cut(event.from)),
      )
      const urls$ = isObservable(peers) ? peers : of(peers)
      return merge(connections.rejected$, event$, accepting(connections), callingAll(urls$, connections))
    })
}
