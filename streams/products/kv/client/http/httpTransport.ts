import { map, type ObservableInput } from 'rxjs'
import { disposing, type Disposing } from '../../../../base/dispose.js'
import { orNull, text, whole } from '../../../../../src/options/checks.js'
import { checked } from '../../../../../src/options/given.js'
import { encodeRequests } from '../../batchCodec.js'
import { checkCredentials, type Credentials } from '../../../../base/tls/credentials.js'
import type { ReadOptions } from '../../../../sinks/reads.js'
import type { Delivery, Transport } from '../../transport.js'
import { Connector, originOf, origins } from '../../../../base/http/connector.js'
import { batchPath, deliveryIn, partsOfBody } from './deliveryIn.js'
import { exchange, type Exchange } from '../../../../base/http/exchange.js'
import { watchOver } from './watchClient.js'
import { partsPath } from './watchReader.js'

/**
 * The options of `httpTransport`.
 *
 * @example
 * import { readFileSync } from 'node:fs'
 *
 * const tls = { ca: readFileSync('ca.pem', 'utf8') }
 * httpTransport({ tls, token: 'f1a7c1e0b9d24d6e', maxFreeSockets: 4, keepAliveMs: 20_000, maxAnswerBytes: 16 << 20 })
 */
export interface HttpTransportOptions {
  /**
   * The certificates for endpoints `https://host:port`. `ca` has the authorities that signed the servers' certificates.
   * `cert` and `key` identify this client, if the servers ask for that. Default: the authorities that the system
   * trusts, and no certificate of the client.
   */
  readonly tls?: Partial<Credentials>
  /** The token of this client's user, if the servers have users. Default null. */
  readonly token?: string | null
  /** The most idle connections to one server. Default 8. */
  readonly maxFreeSockets?: number
  /**
   * How long an idle connection is kept. It must be shorter than the server's limit; otherwise requests are lost when
   * the server closes the connection. Default 30,000.
   */
  readonly keepAliveMs?: number
  /** The most bytes of an answer. A longer one counts as lost. Default 64 MiB. */
  readonly maxAnswerBytes?: number
}

/**
 * A `Transport` whose connections can be closed.
 *
 * @example
 * import { createClient } from 'rxraft/kv'
 *
 * const transport: HttpTransport = httpTransport()
 * const client = createClient({ transport, endpoints: ['http://127.0.0.1:7401'] })
 * await client.put('greeting', 'hello')
 * client.close()
 * transport.close()
 */
export interface HttpTransport extends Transport, Disposing {
  /** With a token, the requests are those of its user. */
  send(
    endpoint: string,
    requests: ReadonlyArray<Uint8Array>,
    how?: ReadOptions & { readonly token?: string | null },
  ): ObservableInput<Delivery>
  /** Closes idle connections, so that a process can end. */
  close(): void
}

const defaults = { tls: {}, token: null, maxFreeSockets: 8, keepAliveMs: 30_000, maxAnswerBytes: 64 << 20 }

/**
 * A transport over HTTP. Endpoints are `http://host:port` or `https://host:port`. Throws `InvalidOption`. Idle
 * connections do not keep a process alive.
 *
 * @example
 * import { createClient } from 'rxraft/kv'
 *
 * createClient({ transport: httpTransport(), endpoints: ['http://127.0.0.1:7401', 'http://127.0.0.1:7402', 'http://127.0.0.1:7403'] })
 */
export const httpTransport = (options: HttpTransportOptions = {}): HttpTransport => {
  const resolved = checked(options, defaults, {
    tls: (name, value) => checkCredentials(name, value, []),
    token: orNull(text),
    maxFreeSockets: whole(),
    keepAliveMs: whole(),
    maxAnswerBytes: whole(),
  })
  const { tls, token, maxFreeSockets, keepAliveMs, maxAnswerBytes } = resolved
  const connector = new Connector({ keepAlive: true, maxFreeSockets, timeout: keepAliveMs }, tls, token)
  return {
    send: sender(connector, maxAnswerBytes),
    watch: (endpoint, prefix, fromRevision) => watchOver(connector, originOf(endpoint), prefix, fromRevision),
    parts: (endpoint) =>
      exchange(
        connector,
        originOf(endpoint),
        { method: 'GET', path: partsPath, headers: {}, body: new Uint8Array(0) },
        maxAnswerBytes,
      ).pipe(map((exchanged) => (exchanged._tag === 'Responded' ? partsOfBody(exchanged.body) : []))),
    close: () => connector.destroy(),
    ...disposing(() => connector.destroy()),
  }
}

/** Sends requests to the server at an endpoint, all in one. They may show the token of a user: `by`. */
export const sender = (connector: Connector, maxAnswerBytes: number): HttpTransport['send'] => {
  const at = origins()
  return (endpoint, requests, { token = null, ...how } = {}) => {
    const headers = {
      'content-type': 'application/octet-stream',
      ...(token !== null && { authorization: `Bearer ${token}` }),
    }
    const batch = { method: 'POST', path: batchPath(how), headers, body: encodeRequests(requests) }
    return exchange(connector, at(endpoint), batch, maxAnswerBytes).pipe(map((exchanged) => deliveryOfExchange(endpoint, exchanged)))
  }
}

export const deliveryOfExchange = (endpoint: string, exchanged: Exchange): Delivery => {
  if (exchanged._tag !== 'Responded') return exchanged
  const leader = exchanged.headers['rxraft-leader']
  return deliveryIn(endpoint, { ...exchanged, leader: typeof leader === 'string' ? leader : null })
}
