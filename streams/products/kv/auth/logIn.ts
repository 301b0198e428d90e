import { defer, map, type Observable, of } from 'rxjs'
import { either } from 'fp-ts'
import type { KvStore } from '../../../../src/products/kv/store.js'
import { fits } from './passwords.js'
import { keyOfName } from '../text.js'
import { tokenFor } from './tokens.js'

/** A user who says who it is. */
export interface Login {
  readonly name: string
  readonly password: string
}

/** Why there is no token, in the names that etcd's errors have here. */
export type NoToken = 'AuthNotEnabled' | 'AuthFailed' | 'NoPasswordUser' | 'TooManyRequests'

const without = (reason: NoToken): Observable<either.Either<NoToken, string>> => of(either.left(reason))

/** Checks a password. Emits a token once, which is valid until `expiresAt`, or why there is none. */
export const logIn = (
  store: () => Pick<KvStore, 'auth'>,
  { name, password }: Login,
  expiresAt: () => number,
): Observable<either.Either<NoToken, string>> =>
  defer(() => {
    const { isEnabled, users } = store().auth
    if (!isEnabled) return without('AuthNotEnabled')
    const key = keyOfName(name)
    const user = users.get(key)
    if (user === undefined) return without('AuthFailed')
    if (user.password === null) return without('NoPasswordUser')
    return fits(password, user.password).pipe(
      map((isRight): either.Either<NoToken, string> => {
        if (isRight === null) return either.left('TooManyRequests')
        const now = store()
        // The password may have changed while it was checked.
        const isSame = now.auth.users.get(key)?.since === user.since
        const token = isRight && isSame ? tokenFor(now, key, expiresAt()) : null
        return token === null ? either.left('AuthFailed') : either.right(token)
      }),
    )
  })
