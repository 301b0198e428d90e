import { defer, merge } from 'rxjs'
import { type Network, unknownUser } from '../network.js'
import { Endpoint } from './endpoint.js'
import { type ByteSettings, byteSettings, type NetworkOverOptions } from './options.js'

/** A network that `networkOver` has made. `openRaft` and `openStore` take no other. */
export interface ByteNetwork extends Network {
  readonly _tag: 'ByteNetwork'
  /** @internal */
  readonly settings: ByteSettings
}

/**
 * Makes a network from a way to send bytes, and a stream of the bytes that arrive (docs/sinks.md). The library
 * adds the sender's identity and run, splits long messages, and seals each fragment with the secret. Throws
 * `InvalidOption`.
 *
 *  - Up to 4,096 messages or 32 MiB wait for one server, each for three seconds. Further messages are lost, and Raft
 *    sends their content again. A receiver asks again for the fragments that it lacks.
 *  - The seal is AES-256-GCM. Other clients of the transport still see the names of the servers, and the sizes and
 *    times of the fragments. Anyone who later learns the secret can read a recording.
 *  - The server's `rejected$` and a replica's log report a `send` that fails, a wrong secret, and bytes that no server
 *    has sent. Each kind is reported once in ten seconds.
 *  - The network carries one group, so `createHost` cannot use it.
 *
 * @example
 * import { Subject } from 'rxjs'
 *
 * const bus = new Subject<Uint8Array>()
 * const network = networkOver({ id: 'n1', send: (_to, bytes) => bus.next(bytes), arrived$: bus, maxBytes: 1 << 16, insecure: true })
 */
export const networkOver = (options: NetworkOverOptions): ByteNetwork => {
  const settings = byteSettings(options)
  const network: Network = (message$, user = unknownUser) =>
    defer(() => {
      const endpoint = new Endpoint({ ...settings, cluster: settings.cluster ?? 'rxraft' }, user)
      return merge(endpoint.event$, endpoint.carry('', message$))
    })
  return Object.assign(network, { _tag: 'ByteNetwork', settings } as const)
}
