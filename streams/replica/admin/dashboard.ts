import type { Durations } from '../../server/metrics/durations.js'

/* What `rxraft dashboard` sends to its page. The users' values are short texts, which the page never interprets. */

/** Stands for the name of the one reducer of a `scanMachine`, and for the type of a command that has none. */
export const scanReducer = '(scan)'

/** Stands for the name of each reducer that the leader's code lacks. */
export const unknownReducer = '(unknown)'

export type Path = ReadonlyArray<string>

export interface Member {
  readonly id: string
  readonly address: string
  readonly votes: boolean
  /** Null if the replica does not answer. */
  readonly figures: {
    readonly role: string | null
    readonly isReady: boolean
    /** The tags of its own conditions. A replica with one is unwell, even if it is ready. */
    readonly conditions: ReadonlyArray<string>
    /** The committed entries that it has not applied. */
    readonly behind: number
    readonly applied: number
    readonly version: number | null
  } | null
}

export interface HealthVerdict {
  readonly health: 'Healthy' | 'Degraded' | 'Unavailable' | 'Unknown'
  readonly summary: string
  /** What is wrong, with the worst first. */
  readonly findings: ReadonlyArray<string>
}

/** The last minute of a reducer, a query or a job, at all replicas together. */
export interface Activity {
  readonly kind: 'reducer' | 'query' | 'job'
  readonly name: string
  /** A count for each of the overview's `intervals`. */
  readonly runs: ReadonlyArray<number>
  readonly failures: ReadonlyArray<number>
  readonly declines: ReadonlyArray<number>
  /** The sum of `declines`. */
  readonly declined: number
  readonly runsSinceStart: number
  readonly failuresSinceStart: number
  readonly durations: Durations | null
}

/** The time between two polls, which ends `at`. */
export interface Interval {
  readonly at: number
  readonly ms: number
  readonly commits: number
}

/** A figure is null if no replica reports it. */
export interface Figures {
  readonly members: ReadonlyArray<Member>
  /** Null for replicas of `openRaft`. */
  readonly store: { readonly bytes: number; readonly maxBytes: number | null } | null
  /** Null without an archive. */
  readonly archiveLagMs: number | null
  readonly pages: number | null
  readonly due: ReadonlyArray<{ readonly name: string; readonly rows: number; readonly lagMs: number }>
  readonly intervals: ReadonlyArray<Interval>
  readonly activities: ReadonlyArray<Activity>
}

/** When the reducer of a type of commands has last thrown. The time is null if no replica knows it. */
export interface LastThrow {
  readonly type: string
  readonly at: number | null
}

/** The answer of `api/overview`. */
export interface Overview extends Figures {
  readonly cluster: string | null
  /** When a replica has last answered; null if none ever has. */
  readonly at: number | null
  readonly verdict: HealthVerdict
  /** A sentence about refused commands. They do not affect the verdict, because any page can cause them. */
  readonly refusals: string | null
  /** The newest comes first. They outlast the counters of a replica that restarts, and do not affect the verdict. */
  readonly lastThrows: ReadonlyArray<LastThrow>
  /** Advice and facts that do not affect the verdict. */
  readonly notes: ReadonlyArray<string>
  readonly hasArchive: boolean
}

export interface ShownCommand {
  readonly _tag: 'Command'
  readonly at: number
  readonly index: number
  readonly type: string
  readonly user: string | null
  readonly isOperator: boolean
  /** Null if payloads are hidden. */
  readonly payload: string | null
}

/** Stands among commands where some may be missing. */
export interface Remark {
  readonly _tag: 'Remark'
  readonly at: number
  readonly text: string
}

export interface LiveCommand extends Omit<ShownCommand, 'at'> {
  /** Null for an earlier error whose time no replica knows. */
  readonly at: number | null
  readonly outcome: string
  readonly problem: string | null
  /** The first of `changeCount` changes. */
  readonly changes: ReadonlyArray<{ readonly op: string; readonly path: Path; readonly value: string }>
  /** Null if the changes were too large to send. */
  readonly changeCount: number | null
}

export type FeedItem = (LiveCommand | Remark) & { readonly serial: number }

/** A page keeps as many commands as one answer may have, so its list has no holes. */
export const maxShownCommands = 100

/** The answer of `api/commands`. */
export interface FeedPage {
  /** The newest comes first. */
  readonly items: ReadonlyArray<FeedItem>
  /** The `after` of the next request. */
  readonly last: number
  /** Why no commands arrive now. */
  readonly problem: string | null
}

export interface TableSummary {
  readonly path: Path
  readonly rows: number
  readonly indexes: ReadonlyArray<string>
}

export type Fields = ReadonlyArray<readonly [name: string, text: string]>

export interface Rows {
  readonly _tag: 'Rows'
  readonly rows: ReadonlyArray<{ readonly key: string; readonly fields: Fields }>
  readonly count: number
  readonly next: string | null
}

/** A record or a list. `more` counts the fields that are left out. */
export interface Branch {
  readonly _tag: 'Branch'
  readonly fields: Fields
  readonly more: number
  /** The same parts in columns. Null unless they are records of one kind. */
  readonly rows: Rows['rows'] | null
  readonly tables: ReadonlyArray<TableSummary>
}

export interface Leaf {
  readonly _tag: 'Leaf'
  readonly text: string
}

/** The answer of `api/state`. `isStale` is true if no leader has confirmed it. */
export type Part = (Rows | Branch | Leaf) & { readonly index: number; readonly isStale: boolean }

export interface PastCommand extends ShownCommand {
  readonly isApproximate: boolean
  /** The first of `fieldCount` fields. No changed field is left out for an unchanged one. */
  readonly fields: ReadonlyArray<{ readonly name: string; readonly before: string; readonly after: string }>
  readonly fieldCount: number
}

/** An event of `api/history`. */
export type SearchEvent =
  | { readonly _tag: 'Progress'; readonly part: number }
  /** The search has covered the time from `sinceMs` to `untilMs`. Its new finds have the newest first. */
  | { readonly _tag: 'Found'; readonly finds: ReadonlyArray<PastCommand | Remark>; readonly sinceMs: number; readonly untilMs: number }
  /** Another search goes on with `before`. It is null at the beginning of the archive. */
  | { readonly _tag: 'Ended'; readonly before: string | null }
  | { readonly _tag: 'Failed'; readonly message: string }
