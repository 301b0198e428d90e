import type { Auth } from '../../../../src/products/kv/auth/state.js'
import { InvalidOption } from '../../../../src/options/invalidOption.js'
import { isLoopback } from '../../../base/net/interfaces.js'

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

/** A socket of Node, by its structure, because a browser's program may compile these declarations too. */
interface Caller {
  readonly remoteAddress?: string | undefined
  readonly localAddress?: string | undefined
}

/** True for a caller from whom a port could ask no proof. `users` are those of the replica that would answer. */
export type IsUnproven = (caller: Caller, users: { readonly auth: () => Auth }) => boolean

/** Throws `InvalidOption` if the port could never ask for a proof. */
export const unprovenAt = ({ host, users, storeUsers, openClients }: ClientPort, asksForCertificates: boolean): IsUnproven => {
  if (openClients || asksForCertificates || users !== null || isLoopback(host)) return () => false
  if (!storeUsers)
    throw new InvalidOption(
      'host',
      `${host} lets other machines connect, and they need no proof. Give \`users\`, a \`clientCa\` in \`tls\`, or \`storeUsers: true\`. ` +
        'To let everyone read and write, give `openClients: true`',
    )
  return ({ remoteAddress, localAddress }, users) => remoteAddress !== localAddress && !users.auth().isEnabled
}

export const noUsersYet =
  'This server knows no enabled users, so it serves only its own machine. Ask another server, or run `rxraft auth enable` on that machine.'
