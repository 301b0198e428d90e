import * as shape from './shape.js'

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
  /** Set for a command of `rxraft dispatch`. It changes no state, so a release that ignores it applies the same log. */
  readonly origin?: 'operator' | undefined
}

/** A reducer's answer, or the reason for which it declined. An expired reply has lost its value. */
export const Reply = shape.intersection([
  shape.type({ isDeclined: shape.boolean }),
  shape.partial({
    value: shape.unknown,
    isExpired: shape.boolean,
  }),
])
export type Reply = shape.TypeOf<typeof Reply>

/** The codec of a command in the log. */
export const LoggedCommand: shape.Shape<LoggedCommand> = shape.type({
  type: shape.string,
  user: shape.optional(shape.string),
  version: shape.optional(shape.number),
})

/** The command with its fields in the order of the log, and without those that are undefined. */
export const normalizeCommand = ({ type, payload, user, version, origin }: LoggedCommand): LoggedCommand => {
  const command: { -readonly [Field in keyof LoggedCommand]: LoggedCommand[Field] } = payload === undefined ? { type } : { type, payload }
  if (user !== undefined) command.user = user
  if (version !== undefined) command.version = version
  if (origin !== undefined) command.origin = origin
  return command
}
