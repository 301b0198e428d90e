import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { changed } from '../../../../src/products/kv/auth/changes.js'
import type { AuthChange } from '../../../../src/products/kv/auth/commands.js'
import { refusalToRead } from '../../../../src/products/kv/auth/rights.js'
import { type Auth, editionOf, noAuth, root } from '../../../../src/products/kv/auth/state.js'
import { within } from '../../../../src/products/kv/auth/within.js'
import { anonymous } from '../../../../src/products/kv/command.js'
import { key, single, withPrefix } from '../../../../src/products/service/key.js'
import { encodeRequest } from '../../../../src/products/kv/requestCodec.js'

const names = ['a', 'bb', 'c'.repeat(40), root].map(key)
const name = fc.constantFrom(...names)
const aChange = fc.oneof(
  name.map((one): AuthChange => ({ _tag: 'AddUser', name: one, password: null })),
  name.map((one): AuthChange => ({ _tag: 'AddRole', name: one })),
  fc.tuple(name, name).map(([user, role]): AuthChange => ({ _tag: 'GrantRole', user, role })),
  fc
    .tuple(name, name)
    .map(([role, of]): AuthChange => ({ _tag: 'GrantPermission', role, permission: { range: withPrefix(of), may: 'READ' } })),
)
const bytesOf = (auth: Auth): number => encodeRequest({ caller: anonymous, command: { _tag: 'TakeUsers', auth } }).length

it('users that are cut to a size fit, are as new, and allow nothing more', async () => {
  await fc.assert(
    fc.property(fc.array(aChange, { maxLength: 40, size: 'max' }), fc.integer({ min: 16, max: 400 }), (changes, maxBytes) => {
      const auth = changes.reduce<Auth>(
        (now, change) => {
          const next = changed(now, Infinity, change)
          return typeof next === 'string' ? now : next
        },
        { ...noAuth, isEnabled: true },
      )
      const cut = within(auth, (some) => bytesOf(some) <= maxBytes)
      expect([bytesOf(cut) <= maxBytes, editionOf(cut), cut === auth]).toEqual([true, editionOf(auth), bytesOf(auth) <= maxBytes])
      const allowed = (of: Auth) =>
        names.flatMap((user) =>
          names.flatMap((k) => (refusalToRead(of, { name: user, authRevision: of.revision }, single(k)) === null ? [`${user} ${k}`] : [])),
        )
      expect(allowed(auth)).toEqual(expect.arrayContaining(allowed(cut)))
    }),
  )
})
