/*
 * The formats of a store's log. An entry is applied by the rules of the format that was in force at its index. A format
 * comes in force by an entry. This release reads all formats, and writes the newest that every member knows
 * (docs/inside/formats.md).
 */

export const firstLogFormat = 1

/** The newest format that this release knows. */
export const newestLogFormat = 7

const introducedIn = {
  users: 2,
  /** Sessions count the replies that they keep. */
  replies: 2,
  /** The result of a reducer is what a snapshot would give back: no getters, no classes, and bytes of its own. */
  exactValues: 2,
  /** Tables, and the limit of size. */
  tables: 3,
  now: 3,
  commandVersions: 3,
  /** Every member tries a migration, and commands wait during the last trial. */
  trials: 3,
  /** Objects without a prototype stay so. */
  bareObjects: 3,
  /** A reducer fails if it writes to a prototype, or nests a known value too deeply. */
  strictReducers: 3,
  /** The leader reduces, and the log holds the changes. It also knows the paths of `initial`. */
  changes: 4,
  /** A table refuses a search that would miss its rows, and shows them under a key. */
  strictSearches: 4,
  /** A draft changes no object of its reducer, shows each change to a search, and is refused as a record. */
  plainDrafts: 4,
  /** A field that is `undefined` is absent, and -0 is 0. */
  jsonValues: 4,
  /** A migration changes nothing about which fields of `initial` are new, and which a command has deleted. */
  lastingPaths: 5,
  /** A session that ends leaves a receipt of its last batch. */
  receipts: 5,
  /** The limit of the answers that sessions keep follows that of the state. */
  scaledAnswers: 5,
  /** The splice of a long text may copy stretches of the former one. */
  spliceCopies: 5,
  /** Replies expire, and replicas replace their logs and snapshots by age. */
  sweeps: 6,
  /** Snapshots may have indexes, and a replica may keep a restart snapshot, which older releases would never erase. */
  restarts: 6,
  /** A batch may have idempotency keys, and replicas remember their outcomes. */
  keys: 7,
  /** A session may have several batches in flight, and each has an attempt marker of its own. */
  windows: 7,
} as const

/** A rule or a kind of entry that came with a format. */
type LogFeature = keyof typeof introducedIn

export const formatOf = (feature: LogFeature): number => introducedIn[feature]

/** A replica or an entry. Older releases name no format. */
export interface FormatRules {
  readonly logFormat?: number | undefined
}

/** True if their format has this feature. */
export const supports = ({ logFormat = firstLogFormat }: FormatRules, feature: LogFeature): boolean => logFormat >= introducedIn[feature]

/** True once the log has a format that this release writes. Commands, jobs and migrations wait for that. */
export const isWritable = (rules: FormatRules): boolean => supports(rules, 'restarts')
