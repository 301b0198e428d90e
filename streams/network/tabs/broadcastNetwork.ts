import { from, Observable, switchMap, throwError } from 'rxjs'
import { NodeId } from '../../../src/raft/ids.js'
import { locked } from '../../base/browser/locks.js'
import { type Check, list, text } from '../../../src/options/checks.js'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import { checked } from '../../../src/options/given.js'
import type { Network, NetworkError, NetworkEvent } from '../network.js'
import { messagePortNetwork } from '../port/messagePortNetwork.js'
import { type MessagePortLike, type MessagePortNetworkOptions, portChecks, portDefaults } from '../port/options.js'
import { insecure } from './freeName.js'

/** The options of `broadcastNetwork`. */
export interface BroadcastNetworkOptions extends Omit<MessagePortNetworkOptions, 'peers'> {
  /** The name of the cluster. All its tabs have the same. */
  readonly site: string
  /** The names of the other servers. */
  readonly peers: ReadonlyArray<string>
}

/** The part of a `BroadcastChannel` that is used. The package compiles without the types of a browser. */
interface Bus {
  postMessage(message: unknown): void
  addEventListener(type: 'message', listener: (event: { readonly data: unknown }) => void): void
  close(): void
}
const { BroadcastChannel } = globalThis as unknown as { readonly BroadcastChannel: new (name: string) => Bus }

/** A message that one server posts to another. All hear it, and only `to` takes it. */
interface Letter {
  readonly from: string
  readonly to: string
  readonly frame: unknown
}

const isLetter = (data: unknown): data is Letter => typeof data === 'object' && data !== null && 'to' in data && 'from' in data

/** The other servers on the bus, as if each had a port of its own. */
const portsOn = (bus: Bus, id: string, peers: ReadonlyArray<string>): Readonly<Record<string, MessagePortLike>> => {
  const listeners = new Map<string, (event: object) => void>()
  bus.addEventListener('message', ({ data }) => {
    if (isLetter(data) && data.to === id) listeners.get(data.from)?.({ data: data.frame })
  })
  return Object.fromEntries(
    peers.map((peer) => [
      peer,
      {
        postMessage: (frame: unknown) => bus.postMessage({ from: id, to: peer, frame } satisfies Letter),
        addEventListener: (_type: 'message', listener: (event: object) => void) => void listeners.set(peer, listener),
        removeEventListener: () => void listeners.delete(peer),
      },
    ]),
  )
}

const nodeName: Check = (option, value) => {
  if (!NodeId.is(value)) throw new InvalidOption(option, `must match [a-z0-9][a-z0-9._-]{0,63}, not ${JSON.stringify(value)}`)
}

/**
 * Servers in the tabs of one site, in one browser, without a server elsewhere. A tab holds its name while it runs: a
 * second one with that name gets `AddressInUse`. Every page of the site can read and write the messages. Throws
 * `InvalidOption`.
 *
 * A majority of the members must be open tabs, and `freeName` gives each tab a name. Browsers slow down the timers of
 * hidden pages, so run each server in a worker.
 *
 * @example
 * const network = broadcastNetwork({ id: 'n1', site: 'shop', peers: ['n2', 'n3'] })
 */
export const broadcastNetwork = (given: BroadcastNetworkOptions): Network => {
  const { site, peers, ...options } = checked(given, portDefaults, { ...portChecks, site: text, peers: list(nodeName) })
  const { id } = options
  messagePortNetwork({ ...options, peers: {} }) // It checks the id.
  return (message$, user) => {
    const onBus$ = new Observable<NetworkEvent>((subscriber) => {
      const bus = new BroadcastChannel(site)
      const network = messagePortNetwork({ ...options, peers: portsOn(bus, id, peers) })
      subscriber.add(from(network(message$, user)).subscribe(subscriber))
      subscriber.add(() => bus.close())
    })
    const refused$ = (lock: 'taken' | 'missing') => throwError((): unknown => (lock === 'taken' ? taken(id, site) : insecure(id)))
    return locked(`${site} server ${id}`).pipe(switchMap((lock) => (lock === 'held' ? onBus$ : refused$(lock))))
  }
}

const taken = (id: string, site: string): NetworkError => ({
  _tag: 'AddressInUse',
  message: `Another tab is ${id} of ${site}: close it, or take a name that is free (freeName).`,
})
