import * as t from 'io-ts'

const isHost = (host: string): boolean => /^[!-~]{1,253}$/.test(host)
const isPort = (port: number): boolean => Number.isInteger(port) && port >= 1 && port <= 65_535

/** A host as a name or as an address, in printable ASCII without spaces; at most 253 bytes, as in DNS. */
export const Host = t.refinement(t.string, isHost, 'Host')

export const Port = t.refinement(t.number, isPort, 'Port')

/**
 * The codec of an `Address`.
 *
 * @example
 * const address: Address = { host: '10.0.0.1', port: 7501 }
 */
export const Address = t.readonly(t.strict({ host: Host, port: Port }), 'Address')
/** The address of a server. */
export type Address = t.TypeOf<typeof Address>

/** The same as `Address.is`, without io-ts. */
export const isAddress = (u: unknown): u is Address => {
  const { host, port } = (u ?? {}) as Readonly<Record<string, unknown>>
  return typeof host === 'string' && typeof port === 'number' && isHost(host) && isPort(port)
}

export const isSameAddress = (a: Address, b: Address): boolean => a.host === b.host && a.port === b.port

/** `10.0.0.1:7501`, or `[::1]:7501`. */
export const addressText = ({ host, port }: Address): string => (host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`)
