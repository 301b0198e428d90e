import { either, function as F } from 'fp-ts'
import * as t from 'io-ts'
import type { Observable } from 'rxjs'
import type { KvUser } from '../../streams/products/kv/auth/access.js'
import { realClock } from '../../streams/base/time/clock.js'
import { readText } from '../../streams/base/text/file.js'
import { rereading } from '../../streams/base/tls/rereading.js'
import { jsonIn } from '../json.js'

/*
 * { "ada": { "token": "a-long-random-text", "may": ["read", "write"] }, … }
 */

const minTokenLength = 16
const Token = t.refinement(t.string, (text) => /^\S+$/.test(text) && text.length >= minTokenLength, 'Token')
const Right = t.keyof({ read: null, write: null, operate: null })
const Users = t.record(t.string, t.strict({ token: Token, may: t.readonlyArray(Right) }))

const everyMs = 10_000

/**
 * The users in a file, now and after each change. Fails with a `CommandError` if it cannot be used at the beginning.
 */
export const userFile = (file: string, onTrouble: (message: string) => void): Observable<ReadonlyArray<KvUser>> =>
  rereading(() => readUsers(file), 'UsersUnusable', { everyMs, onTrouble, scheduler: realClock })

const readUsers = async (file: string): Promise<either.Either<string, ReadonlyArray<KvUser>>> =>
  F.pipe(
    await readText(file),
    either.flatMap((text) => jsonIn(file, text)),
    either.flatMap((json) => usersIn(file, json)),
  )

const usersIn = (file: string, json: unknown): either.Either<string, ReadonlyArray<KvUser>> => {
  const users = Users.decode(json)
  if (either.isRight(users)) return either.right(Object.entries(users.right).map(([name, user]) => ({ name, ...user })))
  // The message must not show a token.
  const path = users.left[0]?.context.map(({ key }) => key).filter((key) => key !== '')
  return either.left(
    `${file} has a mistake at ${path?.join('/') || 'its beginning'}: give each user a "token" of ${minTokenLength} characters or more, ` +
      'without spaces, and in "may" a list of "read", "write" and "operate".',
  )
}
