import { createHmac } from 'node:crypto'
import { connect, createSecureContext, TLSSocket } from 'node:tls'
import { lookup } from '../../base/net/lookups.js'
import type { Secrets } from '../../base/tls/secret.js'
import type { Sockets } from './sockets.js'
import { minVersion, TlsAcceptor } from './tlsAcceptor.js'

const keyOf = (secret: string): { readonly psk: Buffer; readonly identity: string } => {
  const derived = (purpose: string): Buffer => createHmac('sha256', secret).update(`rxraft ${purpose}`).digest()
  return { psk: derived('key'), identity: derived('identity').toString('hex', 0, 8) }
}

/** Beyond so many, all addresses are offered the first key again. */
const maxAddresses = 1_024

/** A shared key of TLS 1.3 is bound to SHA-256. */
const ciphers = 'TLS_AES_128_GCM_SHA256:TLS_CHACHA20_POLY1305_SHA256'

/**
 * TLS 1.3 with a pre-shared key (RFC 8446, §2.2). Both ends prove that they have the secret, and each holder may use
 * any name. No end has a certificate, so the handshake cannot succeed without the key.
 */
export const secretSockets = (secrets: Secrets): Sockets => {
  const keys = secrets.map(keyOf)
  /** Which key each address is offered. A handshake has room for one, so the next handshake tries the next. */
  const turns = new Map<string, number>()
  const secureContext = createSecureContext({ minVersion, ciphers, ca: [] })
  const pskCallback = (_: TLSSocket, identity: string): Buffer | null => keys.find((key) => key.identity === identity)?.psk ?? null
  const acceptor = new TlsAcceptor({ ciphers, pskCallback }, 'it has another secret, or none')
  return {
    ready: 'secureConnect',
    connect: ({ host, port }) => {
      const address = `${host}:${port}`
      const turn = turns.get(address) ?? 0
      const socket = connect({ host, port, lookup, secureContext, pskCallback: () => keys[turn]!, checkServerIdentity: () => undefined })
      const tryNext = (): void => {
        if (turns.size >= maxAddresses) turns.clear()
        turns.set(address, (turn + 1) % keys.length)
      }
      socket.once('connect', () => socket.once('error', tryNext)).once('secureConnect', () => socket.off('error', tryNext))
      return socket.setNoDelay(true)
    },
    accept: (caller) => acceptor.accept(caller),
    // A server that shows a certificate has not used the key.
    rejection: (socket) =>
      socket instanceof TLSSocket && socket.getPeerX509Certificate() === undefined
        ? null
        : { code: 'certificate', reason: 'it has a certificate in place of the secret: give all servers the same of the two.' },
  }
}
