import type { Code } from './code.js'

/**
 * An edit holds the top-level fields that a reducer has changed in its command. Each field is there as a whole. So the
 * edit also fits at a server whose codec decodes other fields, as during a deployment.
 */
export interface Edit {
  readonly set: Readonly<Record<string, unknown>>
  readonly deleted?: ReadonlyArray<string>
}

/** A reducer can write only to an object, so both commands are objects. */
export const editOf = ({ compare }: Pick<Code, 'compare'>, before: unknown, after: unknown): Edit => {
  const proposed = before as Edit['set']
  const reduced = after as Edit['set']
  const changed = Object.entries(reduced).filter(([field, value]) => compare(proposed[field], value) !== 'identical')
  const deleted = Object.keys(proposed).filter((field) => !Object.hasOwn(reduced, field))
  return { set: Object.fromEntries(changed), ...(deleted.length > 0 && { deleted }) }
}

/** The command for the option `result`. Throws if it cannot be decoded. */
export const editedCommand = ({ decodeCommand }: Pick<Code, 'decodeCommand'>, bytes: Uint8Array, edit?: Edit): unknown => {
  const command = decodeCommand(bytes)
  if (edit === undefined) return command
  for (const field of edit.deleted ?? []) Reflect.deleteProperty(command as object, field)
  return Object.assign(command as object, edit.set)
}
