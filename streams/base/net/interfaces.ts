import { isIP } from 'node:net'

export const isLoopback = (host: string): boolean => host === 'localhost' || host === '::1' || (isIP(host) === 4 && host.startsWith('127.'))

/** True for `0.0.0.0` and `::` in any spelling. A server can listen there, and no other machine reaches it by that. */
export const isUnspecified = (host: string): boolean => /^(::ffff:)?[0:.]+$/i.test(host)

/** All interfaces at which machines with these hosts may call. A name may have only IPv6 addresses. */
export const allInterfaces = (hosts: ReadonlyArray<string>): string => (hosts.every((host) => isIP(host) === 4) ? '0.0.0.0' : '::')

/** The host to give Node's `listen`. Without one it takes `::`, which includes IPv4, or `0.0.0.0` if IPv6 is off. */
export const listenHost = (host: string): string | undefined => (host === '::' ? undefined : host)
