import * as t from './shape.js'

/**
 * A request to change the state of a store. A slice has a function that creates each command, such as `todos.added`.
 */
export interface StoreCommand<P = unknown> {
  /** The name of the slice, a slash, and the name of the reducer. */
  readonly type: string
  readonly payload?: P
}

/** A command as the log holds it. */
export interface LoggedCommand extends StoreCommand {
  /** The id of the user who dispatched it. Only a server writes this. */
  readonly user?: string | undefined
  /** The version of the store that it was made for, if its dispatcher names one. */
  readonly version?: number | undefined
}

/** A reducer's answer, or the reason for which it declined. An expired reply has lost its value. */
export const Reply = t.intersection([
  t.type({ isDeclined: t.boolean }),
  t.partial({
    value: t.unknown,
    isExpired: t.boolean,
  }),
])
export type Reply = t.TypeOf<typeof Reply>

/** The codec of a command in the log. */
export const LoggedCommand: t.Shape<LoggedCommand> = t.intersection([
  t.type({ type: t.string }),
  t.partial({ payload: t.unknown, user: t.optional(t.string), version: t.optional(t.number) }),
])

/** The command with its fields in the order of the log, and without those that are undefined. */
export const normalizeCommand = ({ type, payload, user, version }: LoggedCommand): LoggedCommand => {
  const command = payload === undefined ? { type } : { type, payload }
  return Object.assign(command, user === undefined ? null : { user }, version === undefined ? null : { version })
}
