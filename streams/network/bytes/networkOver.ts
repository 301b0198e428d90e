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
 * Makes a network from a way to send bytes, and a stream of the bytes that arrive (docs/writing-a-sink.md). The library
 * adds the sender's identity and run, splits long messages, and seals each fragment with the secret. Throws
 * `InvalidOption`.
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
