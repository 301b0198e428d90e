import { randomBytes } from 'node:crypto'
import { either, function as F } from 'fp-ts'
import * as t from 'io-ts'
import type { AuthChange, Permission } from '../../../../src/products/kv/auth/commands.js'
import { type Auth, root } from '../../../../src/products/kv/auth/state.js'
import { between, from, isSingle, type Key, key, type KeyRange, single, withPrefix } from '../../../../src/products/service/key.js'
import type { Login } from '../auth/logIn.js'
import { keyOfName, textOfKey } from '../text.js'
import type { BadText } from '../url.js'
import { type Form, form, jsonIn, onText, Typed } from './txn.js'

/* Users and roles as JSON. Unknown fields are refused, since a misspelt range would allow what it should not. */

/** A change as it was asked for. The password, if it has one, is still to be hashed. */
export interface AskedChange {
  readonly password: string | null
  readonly change: (hash: Uint8Array | null) => AuthChange
}

const plain = (change: AuthChange): AskedChange => ({ password: null, change: () => change })

/** No key is empty, so the first key that there can be is this one. */
const first = key('\0')

const OfRange = t.partial({ key: t.string, prefix: t.string, start: t.string, end: t.string })

/** The range that these fields name. Null unless they name one. */
const rangeIn = (wire: t.TypeOf<typeof OfRange>): KeyRange | null => {
  const { key: one, prefix, start, end } = wire
  if ([one, prefix, start].filter((text) => text !== undefined).length !== 1 || (end !== undefined && start === undefined)) return null
  if (prefix !== undefined) return onText(prefix, (all) => (all === '' ? from(first) : withPrefix(all)))
  if (one !== undefined) return one === '' ? null : onText(one, single)
  if (start === undefined || start === '') return null
  return onText(start, (low) => (end === undefined ? from(low) : onText(end, (high) => between(low, high))))
}

const jsonOfRange = (range: KeyRange): Readonly<Record<string, string>> => {
  const { start, end } = range
  if (isSingle(range)) return { key: textOfKey(start) }
  if (end === null && start <= first) return { prefix: '' }
  if (end !== null && withPrefix(start).end === end) return { prefix: textOfKey(start) }
  return { start: textOfKey(start), ...(end !== null && { end: textOfKey(end) }) }
}

const may = { read: 'READ', write: 'WRITE', readwrite: 'READWRITE' } as const
const wordOf = { READ: 'read', WRITE: 'write', READWRITE: 'readwrite' } as const

const named = t.type({ type: t.string, name: t.string })
const ofUserAndRole = t.exact(t.type({ type: t.string, user: t.string, role: t.string }))
const rangeFields = 'key, prefix, or start and perhaps end'

const onName = (make: (name: Key) => AuthChange): Form<AskedChange> =>
  form('name', t.exact(named), ({ name }) => plain(make(keyOfName(name))))
const onUserAndRole = (_tag: 'GrantRole' | 'RevokeRole'): Form<AskedChange> =>
  form('user and role', ofUserAndRole, ({ user, role }) => plain({ _tag, user: keyOfName(user), role: keyOfName(role) }))

/** The changes by their `type`. */
const changes: Readonly<Record<string, Form<AskedChange>>> = {
  enable: form('none', t.exact(Typed), () => plain({ _tag: 'EnableAuth', tokenKey: randomBytes(32) })),
  disable: form('none', t.exact(Typed), () => plain({ _tag: 'DisableAuth' })),
  addUser: form(
    'name and perhaps password, neither empty',
    t.exact(t.intersection([named, t.partial({ password: t.string })])),
    ({ name, password = null }) =>
      name === '' || password === '' ? null : { password, change: (hash) => ({ _tag: 'AddUser', name: keyOfName(name), password: hash }) },
  ),
  deleteUser: onName((name) => ({ _tag: 'DeleteUser', name })),
  changePassword: form(
    'name and password, which is not empty',
    t.exact(t.type({ ...named.props, password: t.string })),
    ({ name, password }) =>
      password === '' ? null : { password, change: (hash) => ({ _tag: 'ChangePassword', name: keyOfName(name), password: hash! }) },
  ),
  grantRole: onUserAndRole('GrantRole'),
  revokeRole: onUserAndRole('RevokeRole'),
  addRole: onName((name) => ({ _tag: 'AddRole', name })),
  deleteRole: onName((name) => ({ _tag: 'DeleteRole', name })),
  grantPermission: form(
    `role, may (read, write or readwrite), and ${rangeFields}`,
    t.exact(t.intersection([t.type({ type: t.string, role: t.string, may: t.keyof(may) }), OfRange])),
    (wire) => {
      const range = rangeIn(wire)
      return range && plain({ _tag: 'GrantPermission', role: keyOfName(wire.role), permission: { range, may: may[wire.may] } })
    },
  ),
  revokePermission: form(
    `role, and ${rangeFields}`,
    t.exact(t.intersection([t.type({ type: t.string, role: t.string }), OfRange])),
    (wire) => {
      const range = rangeIn(wire)
      return range && plain({ _tag: 'RevokePermission', role: keyOfName(wire.role), range })
    },
  ),
}

/** The change in a body. */
export const changeIn = (body: Uint8Array): either.Either<BadText, AskedChange> =>
  F.pipe(
    jsonIn(body),
    either.fromOption(() => 'The change is not JSON in UTF-8: send { "type": "addRole", "name": "reader" }.'),
    either.chain((json) => {
      const type = Typed.is(json) && Object.hasOwn(changes, json.type) ? json.type : null
      return type === null
        ? either.left(`There is no such change: its type is ${Object.keys(changes).join(', ')}.`)
        : either.fromNullable(`This is not a valid ${type}: besides type, its fields are ${changes[type]!.fields}.`)(
            changes[type]!.read(json),
          )
    }),
  )

const Credentials = t.type({ name: t.string, password: t.string })

/** The name and the password in a body. */
export const loginIn = (body: Uint8Array): either.Either<BadText, Login> =>
  F.pipe(
    jsonIn(body),
    either.fromOption(() => null),
    either.filterOrElseW(Credentials.is, () => null),
    either.mapLeft(() => 'A login is { "name": "ann", "password": "…" }, as JSON in UTF-8.'),
  )

const jsonOfPermission = ({ range, may }: Permission): object => ({ may: wordOf[may], ...jsonOfRange(range) })

/** The users, in order. */
export const jsonOfUsers = ({ users }: Auth): ReadonlyArray<{ readonly name: string; readonly roles: ReadonlyArray<string> }> =>
  [...users].map(([name, { roles }]) => ({ name: textOfKey(name), roles: roles.map(textOfKey) }))

/** The roles, in order. `root` may do everything, whatever was granted to it. */
export const jsonOfRoles = ({ roles }: Auth): ReadonlyArray<{ readonly name: string; readonly permissions: ReadonlyArray<object> }> =>
  [...roles].map(([name, permissions]) => ({
    name: textOfKey(name),
    permissions: name === root ? [{ may: 'readwrite', prefix: '' }] : permissions.map(jsonOfPermission),
  }))
