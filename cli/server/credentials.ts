import { either, function as F } from 'fp-ts'
import { isLoopback } from '../../streams/base/net/interfaces.js'
import type { HttpCredentials } from '../../streams/base/http/credentials.js'
import type { Credentials } from '../../streams/base/tls/credentials.js'
import type { Settings } from '../config/settings.js'
import { type CliOutcome, usage } from '../outcome.js'

/** The names of the files for TLS; null where it is not asked for. */
export interface TlsFiles {
  readonly peerTls: Credentials | null
  readonly clientTls: HttpCredentials | null
}

/**
 * What `serve` needs for TLS. A secret protects the port for servers only. Left: a sentence that says what is missing.
 */
export const tlsFilesOf = (settings: Settings, host: string, hasSecret = false): either.Either<CliOutcome, TlsFiles> =>
  F.pipe(
    either.Do,
    either.bind('peerTls', () => peerFilesOf(settings)),
    either.bind('clientTls', () => clientFilesOf(settings)),
    either.filterOrElseW(
      ({ peerTls }) => peerTls === null || !hasSecret,
      () => usage('Configuration', 'Servers use a secret or --peer-cert: give one of the two.'),
    ),
    either.chain((files) => (settings.insecure === true || isLoopback(host) ? either.right(files) : checkExposed(files, host, hasSecret))),
    either.filterOrElseW(
      () => isLoopback(host) || isDecided(settings),
      () => openToAll(host),
    ),
  )

/** True if clients need a proof, or if the operator has said that they need none. */
const isDecided = ({ clientCa, users, storeUsers, openClients, insecure }: Settings): boolean =>
  (clientCa ?? users) !== undefined || [storeUsers, openClients, insecure].includes(true)

const openToAll = (host: string): CliOutcome =>
  usage(
    'Insecure',
    `Other machines can connect to ${host}, and clients need no proof, so anybody could read and write. Give --client-ca FILE or ` +
      '--users FILE. If you use `rxraft auth enable`, set RXRAFT_STORE_USERS=true. To keep the port open, set RXRAFT_OPEN_CLIENTS=true.',
  )

/** Other machines can reach the ports. */
const checkExposed = (files: TlsFiles, host: string, hasSecret: boolean): either.Either<CliOutcome, TlsFiles> => {
  const open = [
    ...(files.peerTls === null && !hasSecret ? ['other servers (--peer-ca, --peer-cert, --peer-key)'] : []),
    ...(files.clientTls === null ? ['clients (--cert, --key)'] : []),
  ]
  if (open.length === 0) return either.right(files)
  return either.left(
    usage(
      'Insecure',
      `Other machines can connect to ${host}, and there is no TLS for ${open.join(' and ')}. Anybody who reaches a port could read and write. ` +
        (hasSecret ? 'The secret protects only the port for servers. ' : '') +
        'Make certificates with `rxraft cert`, or say --insecure if only your own machines can connect.',
    ),
  )
}

const peerFilesOf = ({ peerCa: ca, peerCert: cert, peerKey: key }: Settings): either.Either<CliOutcome, Credentials | null> => {
  if (ca !== undefined && cert !== undefined && key !== undefined) return either.right({ ca, cert, key })
  if (ca === undefined && cert === undefined && key === undefined) return either.right(null)
  return either.left(
    usage(
      'Configuration',
      'TLS between servers needs --peer-ca, --peer-cert and --peer-key together. `rxraft cert --help` tells how to make them.',
    ),
  )
}

const clientFilesOf = ({ cert, key, clientCa, peerCa, ca = peerCa }: Settings): either.Either<CliOutcome, HttpCredentials | null> => {
  if (cert !== undefined && key !== undefined)
    return either.right({ cert, key, ...(ca !== undefined && { ca }), ...(clientCa !== undefined && { clientCa }) })
  if (cert === undefined && key === undefined && clientCa === undefined) return either.right(null)
  return either.left(usage('Configuration', 'TLS for clients needs --cert and --key. `rxraft cert --help` tells how to make them.'))
}
