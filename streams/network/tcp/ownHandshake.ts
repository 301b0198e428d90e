import { once } from 'node:events'
import { duplexPair } from 'node:stream'
import { connect, createServer, type TLSSocket } from 'node:tls'
import type { Credentials } from '../../base/tls/credentials.js'
import { minVersion } from './tlsAcceptor.js'

/**
 * Lets these credentials call themselves, in memory, and gives both ends to `judge`. So OpenSSL judges them as it does
 * at a peer with the same authorities. Rejects if the handshake fails.
 */
export const ownHandshake = async <T>(credentials: Credentials, judge: (ends: ReadonlyArray<TLSSocket>) => T): Promise<T> => {
  const [near, far] = duplexPair()
  for (const stream of [near, far]) stream.on('error', () => undefined)
  const options = { ...credentials, minVersion, rejectUnauthorized: false } as const
  const server = createServer({ ...options, requestCert: true })
  server.on('tlsClientError', (error) => server.emit('error', error)).emit('connection', far)
  const caller = connect({ ...options, socket: near, checkServerIdentity: () => undefined })
  try {
    const [accepted] = await Promise.all([once(server, 'secureConnection'), once(caller, 'secureConnect')])
    return judge([caller, accepted[0] as TLSSocket])
  } finally {
    for (const end of [server, caller]) end.on('error', () => undefined)
    caller.destroy()
    far.destroy()
  }
}
