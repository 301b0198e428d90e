import * as t from './shape.js'

/* The fields by which an entry describes a version of the application. */

/** The indexes that count for the limit of size, each with the path of its table. */
export const LoggedIndexes = t.readonlyArray(t.type({ path: t.readonlyArray(t.string), fields: t.readonlyArray(t.string) }))
export type LoggedIndexes = t.TypeOf<typeof LoggedIndexes>

/** The versions to which commands are converted. The log names them, because the code of its servers may differ. */
export const Conversions = t.partial({ conversions: t.readonlyArray(t.number) })
export type Conversions = t.TypeOf<typeof Conversions>

/**
 * Older releases write no `logFormat`, and ignore it. `tables` are the paths of the records in `initial` that are
 * tables.
 */
export const VersionSpec = t.intersection([
  t.type({ version: t.number, initial: t.record }),
  t.partial({ logFormat: t.number, tables: t.readonlyArray(t.readonlyArray(t.string)), indexes: LoggedIndexes, maxStateBytes: t.number }),
  Conversions,
])
export type VersionSpec = t.TypeOf<typeof VersionSpec>
