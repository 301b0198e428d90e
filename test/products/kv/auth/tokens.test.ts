import { describe, expect, it } from '@jest/globals'
import { firstValueFrom } from 'rxjs'
import type { AuthChange } from '../../../../src/products/kv/auth/commands.js'
import { applyAll } from '../../../../src/products/kv/apply.js'
import { anonymous } from '../../../../src/products/kv/command.js'
import { key } from '../../../../src/products/service/key.js'
import { encodeRequest } from '../../../../src/products/kv/requestCodec.js'
import { emptyStore, type KvStore } from '../../../../src/products/kv/store.js'
import { fits, hashOf } from '../../../../streams/products/kv/auth/passwords.js'
import { tokenFor, userOf } from '../../../../streams/products/kv/auth/tokens.js'

const [root, ann] = [key('root'), key('ann')]
const after = (store: KvStore, ...changes: ReadonlyArray<AuthChange>): KvStore =>
  applyAll(
    store,
    changes.map((change, i) => {
      const user = { name: root, authRevision: store.auth.revision }
      return {
        index: store.appliedIndex + 1 + i,
        command: encodeRequest({ user, caller: anonymous, command: { _tag: 'ChangeAuth', change } }),
      }
    }),
  ).store
const password = Uint8Array.of(1)
const enable = (tokenKey: number): AuthChange => ({ _tag: 'EnableAuth', tokenKey: Uint8Array.of(tokenKey) })
const store = after(
  emptyStore(),
  { _tag: 'AddUser', name: root, password },
  { _tag: 'GrantRole', user: root, role: root },
  { _tag: 'AddUser', name: ann, password },
  enable(1),
)

describe('a token', () => {
  const token = tokenFor(store, ann, 1_000)!

  it('names its user until it expires', () => {
    expect(userOf(store, token, 999)).toEqual({ name: 'ann', authRevision: store.auth.revision })
    expect(userOf(store, token, 1_000)).toBeNull()
  })

  it.each<readonly [string, ReadonlyArray<AuthChange>]>([
    ['with another password', [{ _tag: 'ChangePassword', name: ann, password }]],
    [
      'for another user of this name',
      [
        { _tag: 'DeleteUser', name: ann },
        { _tag: 'AddUser', name: ann, password },
      ],
    ],
    ['without its user', [{ _tag: 'DeleteUser', name: ann }]],
    ['when users were disabled', [{ _tag: 'DisableAuth' }, enable(2)]],
  ])('is not valid %s', (_, changes) => {
    expect(userOf(after(store, ...changes), token, 0)).toBeNull()
  })

  it('cannot be made or changed by a client', () => {
    const [, ...rest] = token.split('.')
    for (const forged of ['', '.', '....', 'of-the-file', `${token}x`, [Buffer.from('root').toString('base64url'), ...rest].join('.')])
      expect(userOf(store, forged, 0)).toBeNull()
  })

  it('stays valid when roles change', () => {
    expect(userOf(after(store, { _tag: 'GrantRole', user: ann, role: root }), token, 0)?.name).toBe('ann')
  })
})

it('a password fits its hash alone, and each hash is another one', async () => {
  const [hash, other] = [(await firstValueFrom(hashOf('secret')))!, (await firstValueFrom(hashOf('secret')))!]
  expect(Buffer.from(hash).equals(other)).toBe(false)
  expect([await firstValueFrom(fits('secret', hash)), await firstValueFrom(fits('Secret', hash))]).toEqual([true, false])
})
