import * as shape from './shape.js'

/* The fields by which an entry describes a version of the application. */

/** The indexes that count for the limit of size, each with the path of its table. */
export const LoggedIndexes = shape.readonlyArray(
  shape.type({ path: shape.readonlyArray(shape.string), fields: shape.readonlyArray(shape.string) }),
)
export type LoggedIndexes = shape.TypeOf<typeof LoggedIndexes>

/** The versions to which commands are converted. The log names them, because the code of its servers may differ. */
export const Conversions = shape.partial({ conversions: shape.readonlyArray(shape.number) })
export type Conversions = shape.TypeOf<typeof Conversions>

/**
 * Older releases write no `logFormat`, and ignore it. `tables` are the paths of the records in `initial` that are
 * tables.
 */
export const VersionSpec = shape.intersection([
  shape.type({ version: shape.number, initial: shape.record }),
  shape.partial({
    logFormat: shape.number,
    tables: shape.readonlyArray(shape.readonlyArray(shape.string)),
    indexes: LoggedIndexes,
    maxStateBytes: shape.number,
  }),
  Conversions,
])
export type VersionSpec = shape.TypeOf<typeof VersionSpec>
