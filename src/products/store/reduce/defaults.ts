import { fillsOwnOutput, withSchemaDefaults } from '../../../options/schemaDefaults.js'
import { outputIfValid } from '../../../options/standardSchema.js'
import { type LoggedCommand, normalizeCommand } from '../format/command.js'
import { findFlaw } from '../../../values/plain.js'
import { frozenCopy, type RootReducer } from './rootReducer.js'

/**
 * The command with the defaults of this code's schema. A server with older code may have checked it, and the reducer's
 * type promises those fields. It stays as it is if the schema refuses it.
 */
export const withPayloadDefaults = (rootReducer: RootReducer, command: LoggedCommand): LoggedCommand => {
  const schema = rootReducer.reducerOf(command.type)?.schema
  if (schema === undefined || typeof command.payload !== 'object') return command
  const payload = withSchemaDefaults(schema, command.payload, outputIfValid(schema, command.payload))
  if (payload === command.payload || findFlaw(payload, 'payload', true) !== null) return command
  return frozenCopy(normalizeCommand({ ...command, payload }))
}

/** The types of these commands to which no leader may add defaults. This code's schemas have made their payloads. */
export const findUnfilledTypes = (rootReducer: RootReducer, commands: ReadonlyArray<LoggedCommand>): ReadonlyArray<string> => {
  const unfilled = commands.filter(({ type, payload }) => {
    const schema = rootReducer.reducerOf(type)?.schema
    return schema !== undefined && fillsOwnOutput(schema, payload)
  })
  return [...new Set(unfilled.map(({ type }) => type))]
}
