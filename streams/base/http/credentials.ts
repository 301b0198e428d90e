import type { Credentials } from '../tls/credentials.js'

/**
 * The certificates of an HTTP server, as texts in PEM.
 *
 * @example
 * const files: HttpCredentials = { cert: 'n1.pem', key: 'n1.key', ca: 'ca.pem', clientCa: 'clients.pem' }
 * kvHttp({ server: kvServer, port: 7401, tls: credentialFiles(files) }).subscribe()
 */
export interface HttpCredentials extends Pick<Credentials, 'cert' | 'key'> {
  /** The authorities that signed the certificates of the other servers. Default: those that the system believes. */
  readonly ca?: string
  /**
   * Only clients are heard whose certificate one of these authorities has signed. The other servers are such clients
   * too, with their own `cert`. Default: clients need no certificate.
   */
  readonly clientCa?: string
}
