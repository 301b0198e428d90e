import { constants } from 'node:crypto'
import type { Server, Socket } from 'node:net'
import { type TlsOptions, type Server as SecureServer, TLSSocket } from 'node:tls'
import { EMPTY, mergeMap, type Observable, of } from 'rxjs'
import { checkCredentials, type Renewable, renewals } from '../tls/credentials.js'
import { Connector } from './connector.js'
import type { HttpCredentials } from './credentials.js'

/** The two ends of connections for which a server has credentials. */
export interface Ends<S extends Server> {
  /** Takes the connections of clients. It does not listen yet. */
  readonly server: S
  /** Makes connections to the other servers. */
  readonly connector: Connector
  readonly asksForCertificates: boolean
  /** True if this client may speak: it has shown a certificate, if it needs one. */
  readonly isCertified: (client: Socket) => boolean
}

/** Makes a server that takes connections, without TLS and with it. */
export interface ServerMaker<S extends Server> {
  readonly plain: () => S
  readonly secure: (options: TlsOptions) => S & Pick<SecureServer, 'setSecureContext'>
}

export interface EndsOptions {
  readonly tls: Renewable<HttpCredentials> | null
  readonly keepAliveMs: number
  /** The time limit for a handshake too. */
  readonly headersTimeoutMs: number
}

/**
 * The most connections to another server for forwarded requests; more requests wait. That server counts all as one
 * address.
 */
const maxSocketsToPeer = 1_024

/**
 * Emits the ends once, as soon as the first credentials are there. Later credentials renew them. Fails if credentials
 * cannot be used.
 */
export const endsOf = <S extends Server>(
  { tls, keepAliveMs, headersTimeoutMs }: EndsOptions,
  { plain, secure }: ServerMaker<S>,
): Observable<Ends<S>> => {
  const connector = new Connector({ keepAlive: true, maxSockets: maxSocketsToPeer, maxFreeSockets: 64, timeout: keepAliveMs / 2 })
  if (tls === null) return of({ server: plain(), connector, asksForCertificates: false, isCertified: () => true })
  let renew: ((credentials: HttpCredentials) => void) | null = null
  return renewals(tls).pipe(
    mergeMap((credentials) => {
      // With a `clientCa` of null, Node would believe every authority of the system.
      checkCredentials('tls', credentials, ['cert', 'key'])
      connector.renew(credentials)
      if (renew !== null) {
        renew(credentials)
        return EMPTY
      }
      const needsCertificate = credentials.clientCa !== undefined
      const server = secure({
        ...secured(credentials),
        handshakeTimeout: headersTimeoutMs,
        requestCert: needsCertificate,
        rejectUnauthorized: false,
      })
      renew = (next) => {
        // Without this check, every authority of the system could sign certificates of clients.
        if ((next.clientCa !== undefined) !== needsCertificate) throw new Error('clientCa neither comes nor goes while a server runs')
        server.setSecureContext(secured(next))
      }
      const isCertified = (client: Socket): boolean => !needsCertificate || (client instanceof TLSSocket && client.authorized)
      return of({ server, connector, asksForCertificates: needsCertificate, isCertified })
    }),
  )
}

const secured = ({ cert, key, clientCa }: HttpCredentials) => ({
  cert,
  key,
  ca: clientCa,
  // A ticket would let a client come back after its certificate has expired.
  ...(clientCa !== undefined && { secureOptions: constants.SSL_OP_NO_TICKET }),
})
