import { createHmac } from 'node:crypto'
import { connect, createSecureContext, TLSSocket } from 'node:tls'
import type { Sockets } from './sockets.js'
import { minVersion, TlsAcceptor } from './tlsAcceptor.js'

/** The files of secrets often end with a line break, so white space at the ends does not count. */
const keyOf = (secret: string): { readonly psk: Buffer; readonly identity: string } => {
  const derived = (purpose: string): Buffer => createHmac('sha256', secret.trim()).update(`rxraft ${purpose}`).digest()
  return { psk: derived('key'), identity: derived('identity').toString('hex', 0, 8) }
}

/** A shared key of TLS 1.3 is bound to SHA-256. */
const ciphers = 'TLS_AES_128_GCM_SHA256:TLS_CHACHA20_POLY1305_SHA256'

/**
 * TLS 1.3 with a pre-shared key (RFC 8446, §2.2). Both ends prove that they have the secret, and each holder may use
 * any name. No end has a certificate, so the handshake cannot succeed without the key.
 */
export const secretSockets = (secrets: ReadonlyArray<string>): Sockets => {
  const keys = secrets.map(keyOf)
  const secureContext = createSecureContext({ minVersion, ciphers, ca: [] })
  const pskCallback = (_: TLSSocket, identity: string): Buffer | null => keys.find((key) => key.identity === identity)?.psk ?? null
  const acceptor = new TlsAcceptor({ ciphers, pskCallback }, 'it has another secret, or none')
  return {
    ready: 'secureConnect',
    connect: ({ host, port }) =>
      connect({ host, port, secureContext, pskCallback: () => keys[0]!, checkServerIdentity: () => undefined }).setNoDelay(true),
    accept: (accepted) => acceptor.accept(accepted),
    // A server that shows a certificate has not used the key.
    rejection: (socket) =>
      socket instanceof TLSSocket && socket.getPeerX509Certificate() === undefined
        ? null
        : { code: 'certificate', reason: 'it has a certificate in place of the secret: give all servers the same of the two.' },
  }
}
