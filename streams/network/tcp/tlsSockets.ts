import type { X509Certificate } from 'node:crypto'
import type { Socket } from 'node:net'
import { connect, createSecureContext, type SecureContext, TLSSocket } from 'node:tls'
import {
  catchError,
  defer,
  distinctUntilChanged,
  ignoreElements,
  noop,
  type Observable,
  of,
  switchMap,
  takeWhile,
  tap,
  throwError,
} from 'rxjs'
import type { Address } from '../../../src/raft/state/address.js'
import type { NodeId } from '../../../src/raft/ids.js'
import { messageOf } from '../../../src/thrown.js'
import { lookup } from '../../base/net/lookups.js'
import { repeatAfter } from '../../base/rx/repeating.js'
import { checkCredentials, type Credentials, renewals } from '../../base/tls/credentials.js'
import { secretsIn } from '../../base/tls/secret.js'
import type { NetworkError } from '../network.js'
import type { HandshakeRejection } from './refusal.js'
import type { TcpSettings } from './options.js'
import { ownHandshake } from './ownHandshake.js'
import { plainSockets, type Sockets } from './sockets.js'
import { secretSockets } from './secretSockets.js'
import { minVersion, TlsAcceptor } from './tlsAcceptor.js'

type SocketsOptions = Pick<TcpSettings, 'id' | 'tls' | 'secret' | 'scheduler'>

/**
 * Emits the sockets of a network once, as soon as its first credentials are there. Later credentials renew them, unless
 * the peers would refuse them. Fails with a `NetworkError` if credentials cannot be used.
 */
export const socketsOf = (options: SocketsOptions, onRefused: (reason: string) => void = noop): Observable<Sockets> => {
  const { id, tls, secret } = options
  if (secret !== null) return defer(() => of(secretSockets(secretsIn('secret', secret))))
  if (tls === null) return of(plainSockets)
  let sockets: TlsSockets | null = null
  return renewals(tls).pipe(
    switchMap((credentials) => {
      // Without `ca`, Node would believe every authority of the system.
      checkCredentials('tls', credentials, ['ca', 'cert', 'key'])
      return sockets === null ? of((sockets = new TlsSockets(credentials))) : renewWhenFit(sockets, credentials, options, onRefused)
    }),
    catchError((error: unknown) => throwError((): unknown => unusable(id, error))),
  )
}

/** A certificate may not be valid yet, because the clock of its issuer is ahead. So it is tried again. */
const tryAgainMs = 10_000

const renewWhenFit = (
  sockets: TlsSockets,
  credentials: Credentials,
  { id, scheduler }: SocketsOptions,
  onRefused: (reason: string) => void,
): Observable<never> => {
  const flawOf = (ends: ReadonlyArray<Socket>): string | null => ends.flatMap((end) => sockets.rejection(end, id)?.reason ?? [])[0] ?? null
  return defer(() => ownHandshake(credentials, flawOf).catch((error: unknown) => `its handshake fails (${messageOf(error)}).`)).pipe(
    repeatAfter(tryAgainMs, scheduler),
    takeWhile((flaw) => flaw !== null, true),
    distinctUntilChanged(),
    tap((flaw) =>
      flaw === null
        ? sockets.renew(credentials)
        : onRefused(`${id} keeps its former certificate. Peers would say of the new one that ${flaw}`),
    ),
    ignoreElements(),
  )
}

const unusable = (id: NodeId, error: unknown): NetworkError => ({
  _tag: 'NetworkFailed',
  message: `The certificate of ${id} cannot be used: ${(error as Error).message}`,
})

/**
 * Mutual TLS 1.3. Each end shows a certificate that an authority of the other end has signed, and that has the name of
 * the server as a DNS name: `DNS:n1`.
 *
 * Node is configured to refuse no certificate, because it would hang up without a word. We refuse it ourselves, before
 * we read or write anything, with a code that becomes advice at the other end.
 */
export class TlsSockets implements Sockets {
  readonly ready = 'secureConnect'
  private readonly acceptor = new TlsAcceptor({ requestCert: true, rejectUnauthorized: false }, 'it does not speak TLS 1.3')
  private context!: SecureContext

  /** Throws if the credentials cannot be used. */
  constructor(credentials: Credentials) {
    this.renew(credentials)
  }

  /** The credentials count for connections from now on. Throws if they cannot be used. */
  renew(credentials: Credentials): void {
    this.context = createSecureContext({ ...credentials, minVersion })
    this.acceptor.server.setSecureContext({ ...credentials, minVersion })
  }

  connect({ host, port }: Address): Socket {
    const { context: secureContext } = this
    // The certificate names the server and not its host. `rejection` compares the name.
    const checkServerIdentity = (): undefined => undefined
    return connect({ host, port, lookup, secureContext, minVersion, rejectUnauthorized: false, checkServerIdentity }).setNoDelay(true)
  }

  accept(accepted: Socket): Observable<Socket> {
    return this.acceptor.accept(accepted)
  }

  rejection(socket: Socket, peer: NodeId | null): HandshakeRejection | null {
    if (!(socket instanceof TLSSocket)) return refused('it does not speak TLS')
    const certificate = certificateOf(socket)
    if (certificate === undefined) return refused('it shows no certificate')
    if (!socket.authorized) return refused(`its certificate is not accepted (${String(socket.authorizationError)})`)
    if (peer === null || certificate.checkHost(peer, { subject: 'never', wildcards: false }) !== undefined) return null
    return refused(`its certificate does not name ${peer}, but ${certificate.subjectAltName ?? 'no server'}`)
  }
}

const certificates = new WeakMap<TLSSocket, X509Certificate | undefined>()

/** Node gives the certificate of a server only once for each connection. */
const certificateOf = (socket: TLSSocket): X509Certificate | undefined => {
  if (!certificates.has(socket)) certificates.set(socket, socket.getPeerX509Certificate())
  return certificates.get(socket)
}

const refused = (why: string): HandshakeRejection => ({
  code: 'certificate',
  reason: `${why}: a server needs a valid certificate of the cluster's authority, with its name as DNS name.`,
})
