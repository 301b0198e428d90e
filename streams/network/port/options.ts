import { either } from 'fp-ts'
import { isObservable, type Observable, type SchedulerLike } from 'rxjs'
import { NodeId } from '../../../src/raft/ids.js'
import { fn, having, record, scheduler, text, whole } from '../../../src/options/checks.js'
import { checked } from '../../../src/options/given.js'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import { realClock } from '../../base/time/clock.js'

/** The part of a `MessagePort` that the network uses. Those of browsers and of Node's `worker_threads` have it. */
export interface MessagePortLike {
  /** Sends a message, and hands over the buffers in `transfer`. */
  postMessage(message: unknown, transfer: ArrayBuffer[]): void
  /** Calls `listener` for each message. */
  addEventListener(type: 'message', listener: (event: object) => void): void
  /** Calls it no more. */
  removeEventListener(type: 'message', listener: (event: object) => void): void
  /** Lets messages come in, where that needs a call. */
  start?(): void
}

/** The ports to the other servers, by their names. */
export type Ports = Readonly<Record<string, MessagePortLike>>

/**
 * The options of `messagePortNetwork`.
 *
 * @example
 * const peers = { n2: new MessageChannel().port1 }
 * const bounds = { maxInFlight: 1_000, maxInFlightBytes: 8 << 20, answerTimeoutMs: 500 }
 * const options: MessagePortNetworkOptions = { id: 'n1', peers, ...bounds, random, scheduler }
 */
export interface MessagePortNetworkOptions {
  /** This server. */
  readonly id: string
  /**
   * A port to each other server. A stream of them replaces ports, for example after a worker has crashed. Wrong ones in
   * a stream end the network with `InvalidOption`.
   */
  readonly peers: Ports | Observable<Ports>
  /**
   * The most messages that one peer has not taken yet. The next one is dropped, and the server gets `Unreachable`.
   * Default 4,096.
   */
  readonly maxInFlight?: number
  /**
   * The most bytes that one peer has not taken yet, although a single message may be larger. The next message is
   * dropped. Default 32 MiB.
   */
  readonly maxInFlightBytes?: number
  /**
   * A peer that takes none of the messages in flight for so long is `Unreachable`. It gets no more until it has taken
   * one. Default 1,500.
   */
  readonly answerTimeoutMs?: number
  /** Uniform in [0, 1). Default `Math.random`. */
  readonly random?: () => number
  /** The clock for its timers. Default: real time. */
  readonly scheduler?: SchedulerLike
}

export interface PortSettings extends Required<MessagePortNetworkOptions> {
  readonly id: NodeId
}

export const portDefaults = {
  maxInFlight: 4_096,
  maxInFlightBytes: 32 << 20,
  answerTimeoutMs: 1_500,
  random: Math.random,
  scheduler: realClock,
}

export const portChecks = {
  id: text,
  peers: record,
  maxInFlight: whole(),
  maxInFlightBytes: whole(),
  answerTimeoutMs: whole(),
  random: fn,
  scheduler,
}

/** Fills in the defaults and checks the options. Throws `InvalidOption`. */
export const portSettings = (options: MessagePortNetworkOptions): PortSettings => {
  const resolved = checked(options, portDefaults, portChecks)
  const id = NodeId.decode(resolved.id)
  if (either.isLeft(id)) throw new InvalidOption('id', `must match [a-z0-9][a-z0-9._-]{0,63}, not ${JSON.stringify(resolved.id)}`)
  if (!isStream(resolved.peers)) checkPorts(resolved.peers)
  return { ...resolved, id: id.right }
}

export const isStream = (peers: MessagePortNetworkOptions['peers']): peers is Observable<Ports> => isObservable(peers)

const port = having('postMessage', 'addEventListener', 'removeEventListener')

/** Throws `InvalidOption` if no server can have this name. */
export const checkPeerName = (peer: string): void => {
  if (!NodeId.is(peer))
    throw new InvalidOption('peers', `has a name that does not match [a-z0-9][a-z0-9._-]{0,63}: ${JSON.stringify(peer)}`)
}

/** Throws `InvalidOption` if a name or a port cannot work. */
export const checkPorts = (ports: Ports): void => {
  for (const [peer, value] of Object.entries(ports)) {
    checkPeerName(peer)
    port(`peers.${peer}`, value)
  }
}
