import { validated } from '../../options/standardSchema.js'
import { type LoggedCommand, normalizeCommand } from '../format/command.js'
import { mutableCopy } from '../values/mutableCopy.js'
import { withFilledFields } from '../../pairs.js'
import { findFlaw } from '../values/plain.js'
import { frozenCopy, type RootReducer } from './rootReducer.js'

/**
 * The command with the missing fields that this code's schema fills in. A server with older code may have checked it,
 * and the reducer's type promises those fields. It stays as it is if the schema refuses it.
 */
export const withSchemaDefaults = (rootReducer: RootReducer, command: LoggedCommand): LoggedCommand => {
  const schema = rootReducer.reducerOf(command.type)?.schema
  if (schema === undefined || typeof command.payload !== 'object') return command
  const output = validated(schema, mutableCopy(command.payload), 'payload')
  const payload = output._tag === 'Right' ? withFilledFields(command.payload, output.right) : command.payload
  if (payload === command.payload || findFlaw(payload, 'payload', true) !== null) return command
  return frozenCopy(normalizeCommand({ ...command, payload }))
}
