import { Observable, of, tap } from 'rxjs'
import { nodeId } from '../../../src/raft/ids.js'
import { LostMessages } from '../lostMessages.js'
import { type Network, type NetworkEvent, unknownUser } from '../network.js'
import { unsendable } from '../unsendable.js'
import { PortLink, type PortServer } from './link.js'
import { checkPorts, isStream, type MessagePortLike, type MessagePortNetworkOptions, type Ports, portSettings } from './options.js'

/**
 * Servers in workers and pages, or in the threads of a Node process. Each pair has a `MessageChannel` of its own.
 * Throws `InvalidOption`.
 *
 * Messages arrive in order, once, as bytes. The sender gets `Unreachable` if the other server is not there, takes
 * nothing for `answerTimeoutMs`, or has too many messages before it. Both ends compare their names and constants.
 * Unsubscribing leaves the ports open, so a server that starts again uses them again.
 *
 * @example
 * // In a page, which gives port2 to the worker of n2:
 * const { port1, port2 } = new MessageChannel()
 * createRaft({ id: 'n1', network: messagePortNetwork({ id: 'n1', peers: { n2: port1 } }), storage })
 */
export const messagePortNetwork = (options: MessagePortNetworkOptions): Network => {
  const settings = portSettings(options)
  const { id, peers, random, scheduler } = settings
  return (message$, user = unknownUser) =>
    new Observable<NetworkEvent>((subscriber) => {
      const lost = new LostMessages(scheduler)
      const server: PortServer = {
        settings,
        user,
        session: Math.floor(random() * 2 ** 53),
        emit: (event) => subscriber.next(event),
        lost: (peer) => lost.to(peer),
      }
      const links = new Map<string, { readonly port: MessagePortLike; readonly link: PortLink }>()

      const connect = (ports: Ports): void => {
        for (const [peer, { port, link }] of links) {
          if (Object.hasOwn(ports, peer) && ports[peer] === port) continue
          links.delete(peer)
          link.leave()
          lost.to(nodeId(peer))
        }
        for (const [peer, port] of Object.entries(ports))
          if (peer !== id && !links.has(peer)) links.set(peer, { port, link: new PortLink(server, nodeId(peer), port) })
      }

      subscriber.add(() => {
        lost.end()
        for (const { link } of links.values()) link.leave()
      })
      const fail = (error: unknown): void => subscriber.error(error)
      subscriber.add(lost.unreachable$.subscribe(subscriber))
      subscriber.add((isStream(peers) ? peers.pipe(tap(checkPorts)) : of(peers)).subscribe({ next: connect, error: fail }))
      subscriber.add(
        message$.subscribe({
          next: (message) => {
            const to = links.get(message.to)
            const wrong = unsendable(message)
            if (wrong !== null) fail(wrong)
            else if (to === undefined) lost.to(message.to)
            else to.link.send(message)
          },
          error: fail,
        }),
      )
    })
}
