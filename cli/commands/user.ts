import { either } from 'fp-ts'
import { unknownAction } from '../client/actions.js'
import { newPassword } from '../client/password.js'
import { Users } from '../../streams/products/kv/json/userAnswers.js'
import { changeAuth, readAuth } from '../client/users.js'
import type { Command, CommandCall } from '../command.js'
import { type CliOutcome, usage } from '../outcome.js'
import { printable } from '../../streams/base/text/printable.js'

interface Action {
  /** The names that it takes after its own. */
  readonly takes: ReadonlyArray<string>
  readonly run: (call: CommandCall, name: string, role: string) => Promise<CliOutcome>
}

/** Asks for a new password, and then for the change. */
const withPassword = async (call: CommandCall, name: string, type: string, message: string): Promise<CliOutcome> => {
  const password = await newPassword(call.io, name)
  return either.isLeft(password) ? password.left : changeAuth(call, { type, name, password: password.right }, message)
}

const actions: Readonly<Record<string, Action>> = {
  list: {
    takes: [],
    run: (call) => readAuth(call, '/v1/users', Users, ({ users }) => users.map(({ name }) => `${printable(name)}\n`).join('')),
  },
  get: {
    takes: ['user'],
    run: (call, name) =>
      readAuth(call, `/v1/users?name=${encodeURIComponent(name)}`, Users, ({ users }) =>
        users.flatMap(({ roles }) => roles.map((role) => `${printable(role)}\n`)).join(''),
      ),
  },
  add: {
    takes: ['user'],
    run: (call, name) =>
      call.options['withoutPassword'] === true
        ? changeAuth(call, { type: 'addUser', name }, `${name} is a user, without a password`)
        : withPassword(call, name, 'addUser', `${name} is a user`),
  },
  delete: { takes: ['user'], run: (call, name) => changeAuth(call, { type: 'deleteUser', name }, `${name} is no longer a user`) },
  passwd: { takes: ['user'], run: (call, name) => withPassword(call, name, 'changePassword', `${name} has a new password`) },
  'grant-role': {
    takes: ['user', 'role'],
    run: (call, user, role) => changeAuth(call, { type: 'grantRole', user, role }, `${user} has the role ${role}`),
  },
  'revoke-role': {
    takes: ['user', 'role'],
    run: (call, user, role) => changeAuth(call, { type: 'revokeRole', user, role }, `${user} no longer has the role ${role}`),
  },
}

/** `rxraft user`: the users in the store. */
export const user: Command = async (call) => {
  const [name = '', ...names] = call.args
  const action = Object.hasOwn(actions, name) ? actions[name] : undefined
  if (action === undefined) return unknownAction('user', name, Object.keys(actions))
  if (call.options['withoutPassword'] === true && name !== 'add') return usage('Usage', '--without-password goes with add')
  if (names.length !== action.takes.length)
    return usage(
      'Usage',
      `user ${name} takes ${action.takes.length === 0 ? 'no name' : action.takes.map((one) => `a ${one}`).join(' and ')}`,
    )
  return action.run(call, names[0] ?? '', names[1] ?? '')
}
