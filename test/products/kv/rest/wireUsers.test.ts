import { describe, expect, it } from '@jest/globals'
import { either } from 'fp-ts'
import type { IncomingMessage } from 'node:http'
import type { AuthChange } from '../../../../src/products/kv/auth/commands.js'
import { noAuth, root } from '../../../../src/products/kv/auth/state.js'
import { key, single } from '../../../../src/products/service/key.js'
import type { HttpContext } from '../../../../streams/products/kv/rest/httpContext.js'
import { userIn } from '../../../../streams/products/kv/rest/rights.js'
import { changeIn, jsonOfRoles } from '../../../../streams/products/kv/json/users.js'

/* Users and roles, as HTTP has them. */

/** The change that a body asks for, or why it is none. */
const asked = (body: object): AuthChange | string => {
  const change = changeIn(Buffer.from(JSON.stringify(body)))
  return either.isLeft(change) ? change.left : change.right.change(null)
}

describe('a permission', () => {
  it.each([{ key: 'a' }, { prefix: 'a/' }, { prefix: '' }, { start: 'b' }, { start: 'b', end: 'd' }])(
    'for %j is told as it was granted',
    (range) => {
      const change = asked({ type: 'grantPermission', role: 'reader', may: 'read', ...range })
      if (typeof change === 'string' || change._tag !== 'GrantPermission') throw new Error(JSON.stringify(change))
      const roles = new Map([
        [change.role, [change.permission]],
        [root, []],
      ])
      expect(jsonOfRoles({ ...noAuth, roles })).toEqual([
        { name: 'reader', permissions: [{ may: 'read', ...range }] },
        { name: 'root', permissions: [{ may: 'readwrite', prefix: '' }] },
      ])
    },
  )

  it.each([{}, { key: '' }, { key: 'a', prefix: 'a' }, { prefix: 'a', end: 'b' }, { start: '' }, { end: 'b' }])(
    'needs one range, and %j is none',
    (range) => {
      for (const change of [{ type: 'grantPermission', may: 'read' }, { type: 'revokePermission' }])
        expect(asked({ ...change, role: 'reader', ...range })).toContain(`This is not a valid ${change.type}`)
    },
  )
})

it.each<readonly [object, AuthChange]>([
  [{ type: 'disable' }, { _tag: 'DisableAuth' }],
  [
    { type: 'deleteUser', name: 'ann' },
    { _tag: 'DeleteUser', name: key('ann') },
  ],
  [
    { type: 'deleteRole', name: 'reader' },
    { _tag: 'DeleteRole', name: key('reader') },
  ],
  [
    { type: 'revokeRole', user: 'ann', role: 'reader' },
    { _tag: 'RevokeRole', user: key('ann'), role: key('reader') },
  ],
  [
    { type: 'revokePermission', role: 'reader', key: 'a' },
    { _tag: 'RevokePermission', role: key('reader'), range: single(key('a')) },
  ],
])('%j is a change', (change, command) => {
  expect(asked(change)).toEqual(command)
})

it.each(['addUser', 'changePassword'])('%s takes no empty password', (type) => {
  expect(asked({ type, name: 'ann', password: '' })).toContain(`This is not a valid ${type}`)
})

it.each([undefined, 'InvalidToken'])('a request has no user if its token names none any more (%s)', (found) => {
  const context = { users: { userOf: () => found } } as unknown as HttpContext
  expect(userIn(context, { headers: {} } as unknown as IncomingMessage)).toStrictEqual({})
})
