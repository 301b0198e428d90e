import { createHmac, timingSafeEqual } from 'node:crypto'
import type { RequestUser } from '../../../../src/products/kv/auth/commands.js'
import { type Auth, editionOf } from '../../../../src/products/kv/auth/state.js'
import { bytesOfKey, type Key, keyOfBytes } from '../../../../src/products/service/key.js'
import type { KvStore } from '../../../../src/products/kv/store.js'

/*
 * Tokens of the users in the store. A token names a user, and a key in the store signs it. So every server can check
 * it, and no server keeps a list:
 *
 *   name . since . e<edition> . expires . signature
 *
 * `since` is the revision that brought the password. With another password, or for another user of the same name, it is
 * another one, so old tokens are not valid. `edition` is that of the users and roles when the token was given. A server
 * that is behind waits until it has them. So a token is valid in all groups of a sharded store.
 */

const signed = (auth: Auth, text: string): Buffer => createHmac('sha256', auth.tokenKey).update(text).digest()

/** A token for a user who has shown its password. Null if the user is gone. */
export const tokenFor = ({ auth }: Pick<KvStore, 'auth'>, name: Key, expiresAt: number): string | null => {
  const user = auth.users.get(name)
  if (!auth.isEnabled || user === undefined) return null
  const text = [Buffer.from(bytesOfKey(name)).toString('base64url'), user.since, `e${editionOf(auth)}`, expiresAt].join('.')
  return `${text}.${signed(auth, text).toString('base64url')}`
}

/** The user of a token; null if the token is not valid, or no longer. `now` is a wall clock, in milliseconds. */
export const userOf = ({ auth }: Pick<KvStore, 'auth'>, token: string, now: number): RequestUser | null => {
  const end = token.lastIndexOf('.')
  const [name = '', since, , expiresAt] = token.slice(0, end).split('.')
  const signature = Buffer.from(token.slice(end + 1), 'base64url')
  const expected = signed(auth, token.slice(0, end))
  if (!auth.isEnabled || signature.length !== expected.length || !timingSafeEqual(signature, expected)) return null
  const user: RequestUser = { name: keyOfBytes(Buffer.from(name, 'base64url')), authRevision: auth.revision }
  return auth.users.get(user.name)?.since === Number(since) && now < Number(expiresAt) ? user : null
}

/** The edition of the users and roles that a server must have before it can check a token. 0 for any other text. */
export const editionIn = (token: string): number => {
  const parts = token.split('.')
  return parts.length === 5 ? Number(/^e(\d+)$/.exec(parts[2]!)?.[1] ?? 0) : 0
}
