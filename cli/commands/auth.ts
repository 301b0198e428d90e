import { AuthStatus } from '../../streams/products/kv/json/userAnswers.js'
import { unknownAction } from '../client/actions.js'
import { changeAuth, readAuth } from '../client/users.js'
import type { Command } from '../command.js'

/** `rxraft auth`: whether the users in the store count. */
export const auth: Command = async (call) => {
  const [action = ''] = call.args
  switch (action) {
    case 'enable':
      return changeAuth(call, { type: 'enable' }, 'users are enabled: every request needs one')
    case 'disable':
      return changeAuth(call, { type: 'disable' }, 'users are disabled')
    case 'status':
      return readAuth(call, '/v1/auth', AuthStatus, ({ enabled }) => `users are ${enabled ? 'enabled' : 'disabled'}\n`)
    default:
      return unknownAction('auth', action, ['enable', 'disable', 'status'])
  }
}
