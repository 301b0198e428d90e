import { X509Certificate } from 'node:crypto'
import { createSecureContext } from 'node:tls'
import { from, type Observable, of } from 'rxjs'
import { InvalidOption } from '../../../src/options/invalidOption.js'

/**
 * The certificates and the key of one end of a TLS connection, as texts in PEM.
 *
 * @example
 * import { readFileSync } from 'node:fs'
 *
 * const text = (file: string) => readFileSync(`/etc/rxraft/${file}`, 'utf8')
 * const credentials: Credentials = { ca: text('ca.pem'), cert: text('n1.pem'), key: text('n1.key') }
 */
export interface Credentials {
  /** The certificates of the authorities that it believes, one after another. */
  readonly ca: string
  /** Its own certificate, followed by those between it and its authority, if any. */
  readonly cert: string
  /** The private key of its own certificate. */
  readonly key: string
}

/**
 * Credentials, or a stream of them. Each value of the stream counts for the connections that are made from then on.
 * `credentialFiles` makes such a stream.
 *
 * @example
 * const fixed: Renewable<Credentials> = credentials
 * const renewed: Renewable<Credentials> = credentialFiles({ ca: 'ca.pem', cert: 'n1.pem', key: 'n1.key' })
 */
export type Renewable<C> = C | Observable<C>

const isStream = <C extends object>(credentials: Renewable<C>): credentials is Observable<C> => 'subscribe' in credentials

export const renewals = <C extends object>(credentials: Renewable<C>): Observable<C> =>
  isStream(credentials) ? from(credentials) : of(credentials)

/** Why TLS cannot begin with these credentials; null if it can. */
export const credentialsProblem = (credentials: Partial<Credentials & { readonly clientCa: string }>): string | null => {
  const { ca, clientCa, cert, key } = credentials
  // Node takes an empty text for one that was left out. Every handshake would fail.
  const [empty] = Object.entries(credentials).find(([, text]) => text === '') ?? []
  if (empty !== undefined) return `${empty} is empty`
  try {
    // Node takes any text for a list of authorities. With a wrong one it would refuse everyone.
    for (const authorities of [ca, clientCa]) if (authorities !== undefined) new X509Certificate(authorities)
    createSecureContext({ ca, cert, key })
    return cert === undefined || key !== undefined ? null : 'the key is missing'
  } catch (error) {
    return (error as Error).message
  }
}

/** Throws `InvalidOption` if the credentials cannot work. Those of a stream are checked when they come. */
export const checkCredentials = (option: string, credentials: unknown, needed: ReadonlyArray<keyof Credentials>): void => {
  if (typeof credentials !== 'object' || credentials === null)
    throw new InvalidOption(option, `must be credentials or a stream of them, not ${String(credentials)}`)
  if (isStream(credentials)) return
  const given = credentials as Partial<Credentials>
  for (const name of ['ca', 'cert', 'key'] as const) {
    const isNeeded = needed.includes(name) || given[name] !== undefined
    if (isNeeded && typeof given[name] !== 'string')
      throw new InvalidOption(`${option}.${name}`, "must be a string in PEM: read its file with 'utf8'")
  }
  const problem = credentialsProblem(given)
  if (problem !== null) throw new InvalidOption(option, `must be a certificate with its key, and authorities, in PEM (${problem})`)
}
