import { either } from 'fp-ts'
import { Roles } from '../../streams/products/kv/json/userAnswers.js'
import { unknownAction } from '../client/actions.js'
import { changeAuth, permissionText, readAuth } from '../client/users.js'
import type { Command, CommandCall } from '../command.js'
import { type CliOutcome, usage } from '../outcome.js'
import { printable } from '../../streams/base/text/printable.js'

type Action = (call: CommandCall, role: string, rest: ReadonlyArray<string>) => Promise<CliOutcome>

/**
 * The range that arguments name: a key, with `--prefix` all keys that begin so, or the keys from one to before another.
 */
const rangeIn = ({ options }: CommandCall, [start, end, ...others]: ReadonlyArray<string>): either.Either<CliOutcome, object> => {
  const isPrefix = options['prefix'] === true
  if (start === undefined || others.length > 0 || (isPrefix && end !== undefined))
    return either.left(usage('Usage', 'give a key, or KEY --prefix, or the first key and the one after the last'))
  if (isPrefix) return either.right({ prefix: start })
  return either.right(end === undefined ? { key: start } : { start, end })
}

const grant: Action = async (call, role, [may, ...keys]) => {
  if (may !== 'read' && may !== 'write' && may !== 'readwrite')
    return usage('Usage', `say what ${role} may do: read, write or readwrite${may === undefined ? '' : `, not ${may}`}`)
  const range = rangeIn(call, keys)
  return either.isLeft(range)
    ? range.left
    : changeAuth(call, { type: 'grantPermission', role, may, ...range.right }, `${role} may ${may} ${keys.join(' to ')}`)
}

const revoke: Action = async (call, role, keys) => {
  const range = rangeIn(call, keys)
  return either.isLeft(range)
    ? range.left
    : changeAuth(call, { type: 'revokePermission', role, ...range.right }, `${role} has no permission for ${keys.join(' to ')}`)
}

const permissions: Readonly<Record<string, Action>> = { 'grant-permission': grant, 'revoke-permission': revoke }

const actions: Readonly<Record<string, Action>> = {
  get: (call, name) =>
    readAuth(call, `/v1/roles?name=${encodeURIComponent(name)}`, Roles, ({ roles }) =>
      roles.flatMap(({ permissions: its }) => its.map((permission) => `${permissionText(permission)}\n`)).join(''),
    ),
  add: (call, name) => changeAuth(call, { type: 'addRole', name }, `${name} is a role`),
  delete: (call, name) => changeAuth(call, { type: 'deleteRole', name }, `${name} is no longer a role`),
  ...permissions,
}

/** `rxraft role`: the roles in the store, and what they may do. */
export const role: Command = async (call) => {
  const [name = '', of, ...rest] = call.args
  if (call.options['prefix'] === true && !Object.hasOwn(permissions, name))
    return usage('Usage', '--prefix goes with grant-permission and revoke-permission')
  if (name === 'list' && of === undefined)
    return readAuth(call, '/v1/roles', Roles, ({ roles }) => roles.map((one) => `${printable(one.name)}\n`).join(''))
  const action = Object.hasOwn(actions, name) ? actions[name] : undefined
  if (action === undefined && name !== 'list') return unknownAction('role', name, ['list', ...Object.keys(actions)])
  if (action === undefined || of === undefined || (rest.length > 0 && !Object.hasOwn(permissions, name)))
    return usage('Usage', `role ${name} takes ${name === 'list' ? 'no name' : 'one role'}`)
  return action(call, of, rest)
}
