import type { IncomingMessage } from 'node:http'
import { isIP } from 'node:net'
import { type HttpAnswer, problem } from './answer.js'
import type { ClientAddresses } from './clientAddresses.js'
import { originOf } from './connector.js'

/*
 * Protects against DNS rebinding. There, an attacker's host name suddenly resolves to this server's address, so the
 * browser takes the attacker's page for a page of this server. But the browser still sends the old name in `Host`. So a
 * server answers only to names that it knows. An address needs no name service, so it is safe.
 */

export interface HostOptions {
  /** The host that this server listens on. */
  readonly host: string
  readonly hostNames: ReadonlyArray<string>
  /** The origins whose pages may read and write. */
  readonly corsOrigins: ReadonlyArray<string>
}

/** The reason to reject the host that a request names, or the page that sent it. */
export type HandshakeRejection =
  | { readonly _tag: 'BadHost' | 'ForeignOrigin' }
  /** With the name that this server does not know as its own. */
  | { readonly _tag: 'UnknownHost'; readonly name: string }

/** The rejection of a request because of its host or of the page that sent it; null if there is none. */
export const rejectionOf = (
  req: IncomingMessage,
  options: HostOptions,
  addresses: Pick<ClientAddresses, 'urls'>,
): HandshakeRejection | null => {
  const { origin } = req.headers
  const host = hostIn(req)
  // HTTP/1.0 allows a request without it, but every browser sends it.
  if (host === null) return origin === undefined ? null : { _tag: 'ForeignOrigin' }
  if (host === 'Malformed') return { _tag: 'BadHost' }
  if (!isKnown(host.name, req, options, addresses)) return { _tag: 'UnknownHost', name: host.name }
  const isAllowed = origin === undefined || options.corsOrigins.includes(origin) || isOwnOrigin(origin, host.authority)
  return isAllowed ? null : { _tag: 'ForeignOrigin' }
}

/** The same rejection as an answer. */
export const refusedBySender = (
  req: IncomingMessage,
  options: HostOptions,
  addresses: Pick<ClientAddresses, 'urls'>,
): HttpAnswer | null => {
  const rejection = rejectionOf(req, options, addresses)
  switch (rejection?._tag) {
    case undefined:
      return null
    case 'BadHost':
      return problem(400, 'BadHost', 'The header host is one HOST or HOST:PORT, an IPv6 address in brackets: send it so.')
    case 'UnknownHost': {
      const { name } = rejection
      const message = `This server does not know itself as ${name}: ask it by its address, or start it with --host-names ${name} (option hostNames).`
      return problem(403, 'UnknownHost', message)
    }
    case 'ForeignOrigin':
      return problem(
        403,
        'ForeignOrigin',
        'A page of this origin can neither read nor write here: ask from a program, serve the page from here, or allow it with --cors-origins (option corsOrigins).',
      )
  }
}

interface Host {
  /** In lower case, without brackets and without the final dot. */
  readonly name: string
  /** With its port, as it was sent. */
  readonly authority: string
}

const notation = /^(\[[0-9a-f:.]+\]|[a-z0-9_-][a-z0-9._-]*)(?::\d{1,5})?$/i

const hostIn = ({ rawHeaders, headers: { host } }: IncomingMessage): Host | 'Malformed' | null => {
  if (host === undefined) return null
  const names = rawHeaders.filter((name, i) => i % 2 === 0 && name.length === 4 && name.toLowerCase() === 'host')
  const name = names.length > 1 ? undefined : notation.exec(host)?.[1]?.toLowerCase()
  if (name === undefined || !URL.canParse(`http://${host}`)) return 'Malformed'
  return { name: plain(name), authority: host }
}

const plain = (name: string): string =>
  name
    .toLowerCase()
    .replace(/^\[|\]$/g, '')
    .replace(/\.$/, '')

const isLoopback = (address: string | undefined): boolean => address !== undefined && /^(::ffff:)?127\.|^::1$/.test(address)

const isKnown = (name: string, req: IncomingMessage, { host, hostNames }: HostOptions, addresses: Pick<ClientAddresses, 'urls'>): boolean =>
  isIP(name) !== 0 ||
  (name === 'localhost' && isLoopback(req.socket.localAddress)) ||
  name === plain(host) ||
  hostNames.some((known) => name === plain(known)) ||
  addresses.urls().some((url) => name === plain(originOf(url).host))

/** True if the page comes from this server: same host and port. The scheme may differ, because a proxy may add TLS. */
const isOwnOrigin = (origin: string, authority: string): boolean => {
  if (!/^https?:\/\//.test(origin) || !URL.canParse(origin)) return false
  const { protocol, host } = new URL(origin)
  return host === new URL(`${protocol}//${authority}`).host
}
