import type { Socket } from 'node:net'
import { TLSSocket } from 'node:tls'
import { throwError } from 'rxjs'
import { keyOfName } from '../text.js'
import { noUsersYet } from '../auth/clientPort.js'
import { tokenFor } from '../auth/tokens.js'
import { wallNowOf } from '../../../base/time/clock.js'
import type { EtcdContext } from './context.js'
import type { Methods } from './grpc.js'
import { failure, other } from './status.js'
import { tokenIn } from './users.js'

/** The methods of a client that lacks the certificate: all refuse. */
export const withoutCertificate: Methods = {
  get: () => () =>
    throwError(() => other('Unauthenticated', 'this server asks for a certificate that an authority of its clientCa has signed')),
}

/** The methods of a client from whom no user can be asked yet: all refuse. */
export const withoutUsers: Methods = { get: () => () => throwError(() => other('Unavailable', noUsersYet)) }

/** It is made anew for each command, and another server may have to check it. */
const ttlMs = 60_000

/**
 * The methods for a client whose certificate was checked. As in etcd, its common name is the user of the calls that
 * show no token. They get one, so that they take the path of all other calls. Reading it throws a `Status` if there is
 * no such user.
 */
export const asCertified = ({ server, scheduler }: EtcdContext, methods: Methods, client: Socket): Methods => {
  const name = client instanceof TLSSocket && client.authorized ? client.getPeerCertificate().subject?.CN : undefined
  if (typeof name !== 'string') return methods
  const token = (): string | undefined => {
    const store = server.store()
    if (!store.auth.isEnabled) return undefined
    const given = tokenFor(store, keyOfName(name), wallNowOf(scheduler)() + ttlMs)
    if (given === null) throw failure('PermissionDenied')
    return given
  }
  return {
    get: (path) => {
      const method = methods.get(path)
      if (method === undefined) return undefined
      return (request$, call) => {
        if (tokenIn(call) !== null) return method(request$, call)
        const headers = Object.defineProperty({ ...call.headers }, 'token', { get: token })
        return method(request$, { ...call, headers })
      }
    },
  }
}
