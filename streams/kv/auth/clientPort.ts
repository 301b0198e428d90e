import type { Socket } from 'node:net'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import { isLoopback } from '../../base/net/interfaces.js'
import type { WithUsers } from './storeUsers.js'

/** How a port beyond loopback is protected, if it has neither `users` nor a `clientCa` in `tls`. */
export interface ClientPortTuning {
  /**
   * True if the users of the store protect this port. While they are not enabled, it serves only its own machine.
   * Default false.
   */
  readonly storeUsers: boolean
  /** True lets everyone who reaches this port read and write. Default false. */
  readonly openClients: boolean
}

interface ClientPort extends ClientPortTuning {
  readonly host: string
  readonly users: object | null
}

/**
 * Makes a function that is true for a caller from whom the port could ask no proof, and whom it must not serve. Throws
 * `InvalidOption` if that would hold for good.
 */
export const unprovenAt = (
  { host, users, storeUsers, openClients }: ClientPort,
  asksForCertificates: boolean,
  server: Pick<WithUsers, 'store'>,
): ((caller: Socket) => boolean) => {
  if (openClients || asksForCertificates || users !== null || isLoopback(host)) return () => false
  if (!storeUsers)
    throw new InvalidOption(
      'host',
      `${host} lets other machines connect, and they need no proof. Give \`users\`, a \`clientCa\` in \`tls\`, or \`storeUsers: true\`. ` +
        'To let everyone read and write, give `openClients: true`',
    )
  return ({ remoteAddress, localAddress }) => remoteAddress !== localAddress && !server.store().auth.isEnabled
}

export const noUsersYet =
  'This server knows no enabled users, so it serves only its own machine. Ask another server, or run `rxraft auth enable` on that machine.'
