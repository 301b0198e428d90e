import type { Server } from 'node:net'
import type { ClientAddresses } from '../../../base/http/clientAddresses.js'
import { originOf, urlAt } from '../../../base/http/connector.js'
import type { ResolvedEtcd } from './options.js'

/** The address at which a server answers etcd's clients; null if it is not known. */
export type ClientUrls = (id: string) => string | null

/**
 * The addresses that the operator gives. For other servers: the port is as far from the one for HTTP as it is here,
 * unless any port would do. `listener` is where this server listens.
 */
export const clientUrlsOf = (
  { server: { id: self }, clientUrls, host, port, tls }: Pick<ResolvedEtcd, 'server' | 'clientUrls' | 'host' | 'port' | 'tls'>,
  addresses: Pick<ClientAddresses, 'urlOf'>,
  listener: Pick<Server, 'address'>,
): ClientUrls => {
  const isSecure = tls !== null
  const httpOf = (id: string) => {
    const url = addresses.urlOf(id)
    return url === null ? null : originOf(url)
  }
  return (id) => {
    if (Object.hasOwn(clientUrls, id)) return clientUrls[id]!
    const [own, theirs] = [httpOf(self), httpOf(id)]
    if (id !== self)
      return own === null || theirs === null || port === 0
        ? null
        : urlAt({ host: theirs.host, port: theirs.port + port - own.port, isSecure })
    const address = listener.address()
    const reached = own?.host ?? (everywhere.has(host) ? null : host)
    return reached === null || address === null || typeof address === 'string'
      ? null
      : urlAt({ host: reached, port: address.port, isSecure })
  }
}

/** A server that listens there cannot know by which address its clients reach it. */
const everywhere: ReadonlySet<string> = new Set(['0.0.0.0', '::'])
