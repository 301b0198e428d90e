import type { NodeId } from './ids.js'
import { isDiskStalled } from './rules/stalledDisk.js'
import type { Server } from './state/server.js'

/*
 * Not in the paper, where a server either works or has stopped. A real one may be half alive. Each way of being so is a
 * condition, and this file says what each means (docs/troubleshooting.md#conditions). No condition decides a vote or a
 * commit.
 */

const wanted = 0
const avoided = 1
const yielding = 2
const unable = 3

/** How well a server would lead. A lower rank is better, and a leader hands over to a voter of a better rank. */
export const ranks = { wanted, avoided, yielding, unable } as const

export interface Meaning {
  /** False takes the replica out of service. Disks fill together, so a full one alone must not block a deployment. */
  readonly isReady: boolean
  /** False if the replica must run no reducer and no job. */
  readonly reduces: boolean
  /** False if it may fail to store an entry or a vote. It is then no successor, and no spare voter. */
  readonly stores: boolean
  readonly rank: number
}

/** Of several conditions, the first one in this table is named first. */
// prettier-ignore
export const meanings = {
  Closing:           { isReady: false, reduces: true,  stores: true,  rank: yielding },
  AwaitingSnapshot:  { isReady: false, reduces: false, stores: false, rank: unable },
  Unreadable:        { isReady: false, reduces: false, stores: true,  rank: unable },
  Unverified:        { isReady: false, reduces: false, stores: true,  rank: unable },
  OtherHistory:      { isReady: false, reduces: true,  stores: true,  rank: wanted },
  Joining:           { isReady: false, reduces: true,  stores: true,  rank: wanted },
  Leaderless:        { isReady: false, reduces: true,  stores: true,  rank: wanted },
  Lagging:           { isReady: false, reduces: true,  stores: true,  rank: wanted },
  Outvoted:          { isReady: false, reduces: false, stores: true,  rank: unable },
  DiskFull:          { isReady: true,  reduces: true,  stores: false, rank: yielding },
  NoFileDescriptors: { isReady: true,  reduces: true,  stores: false, rank: yielding },
  DiskStalled:       { isReady: true,  reduces: true,  stores: false, rank: yielding },
  NoRoomForSnapshot: { isReady: true,  reduces: true,  stores: true,  rank: avoided },
  ThinLink:          { isReady: true,  reduces: true,  stores: true,  rank: avoided },
  HungStateMachine:  { isReady: true,  reduces: true,  stores: true,  rank: unable },
  NoScanMachine:     { isReady: true,  reduces: true,  stores: true,  rank: unable },
  Unwritable:        { isReady: true,  reduces: true,  stores: true,  rank: unable },
  WrongClock:        { isReady: true,  reduces: false, stores: true,  rank: unable },
  MissingSlices:     { isReady: true,  reduces: true,  stores: true,  rank: yielding },
  FormerFormat:      { isReady: true,  reduces: true,  stores: true,  rank: wanted },
  BusyEventLoop:     { isReady: true,  reduces: true,  stores: true,  rank: wanted },
  Overload:          { isReady: true,  reduces: true,  stores: true,  rank: wanted },
  BusyThreadPool:    { isReady: true,  reduces: true,  stores: true,  rank: wanted },
  SlowDisk:          { isReady: true,  reduces: true,  stores: true,  rank: wanted },
  NoSuccessor:       { isReady: true,  reduces: true,  stores: true,  rank: wanted },
  NoCommits:         { isReady: true,  reduces: true,  stores: true,  rank: wanted },
  FollowerStalled:   { isReady: true,  reduces: true,  stores: true,  rank: wanted },
  OtherHistoryHeard: { isReady: true,  reduces: true,  stores: true,  rank: wanted },
  LinkCut:           { isReady: true,  reduces: true,  stores: true,  rank: wanted },
} satisfies Record<string, Meaning>

export type ConditionTag = keyof typeof meanings

export const conditionTags = /* @__PURE__ */ Object.keys(meanings) as ReadonlyArray<ConditionTag>

/** A fact about a replica that holds now. */
export interface Condition {
  readonly _tag: ConditionTag
  /**
   * The cause and the remedy, for people. The probes show it without a login. So if it may quote a user's data, the
   * condition needs a fixed sentence in `streams/replica/openHealth.ts`.
   */
  readonly message: string
  /** The only voters to which a leader hands over because of this condition. Default: any voter of a better rank. */
  readonly successors?: ReadonlyArray<NodeId>
}

/** The meaning of these conditions together: the worst of each column. A tag of a later release means nothing. */
export const meaningOf = (conditions: ReadonlyArray<{ readonly _tag: string }>): Meaning => {
  const rows = conditions.flatMap(({ _tag }) => (Object.hasOwn(meanings, _tag) ? meanings[_tag as ConditionTag] : []))
  return {
    isReady: rows.every(({ isReady }) => isReady),
    reduces: rows.every(({ reduces }) => reduces),
    stores: rows.every(({ stores }) => stores),
    rank: Math.max(wanted, ...rows.map(({ rank }) => rank)),
  }
}

/** One condition of each tag, in the order of the table. */
export const inTableOrder = (conditions: ReadonlyArray<Condition>): ReadonlyArray<Condition> =>
  conditionTags.flatMap((tag) => conditions.find(({ _tag }) => _tag === tag) ?? [])

/** Why a replica with these conditions is not ready; null if it is. */
export const reasonAmong = (conditions: ReadonlyArray<Condition>): string | null =>
  conditions.find(({ _tag }) => !meanings[_tag].isReady)?.message ?? null

/**
 * No event reports a stall, so it is read from the server. A disk that is known to be full is not called stalled too.
 */
export const withStalledDisk = (
  conditions: ReadonlyArray<Condition>,
  server: Server,
  now: number,
  hasOwnStorage = false,
): ReadonlyArray<Condition> => {
  if (!isDiskStalled(server, now) || !meaningOf(conditions).stores) return conditions
  const what = `of ${server.id} has not finished a write in ${server.settings.diskStallMs / 1_000} s.`
  const message = hasOwnStorage ? `The database ${what} ${databaseRemedy}` : `The disk ${what} ${diskRemedy(conditions)}`
  return [...conditions, { _tag: 'DiskStalled', message }]
}

const databaseRemedy =
  'Check that database, its locks and the connection to it. After two minutes the replica stops, so that it can connect anew.'

const diskRemedy = (conditions: ReadonlyArray<Condition>): string =>
  conditions.some(({ _tag }) => _tag === 'BusyThreadPool')
    ? "Check that disk first, because calls that wait for a hung volume also fill Node's thread pool. If the disk is well, limit the other work in that pool."
    : 'Check that disk, or replace the replica.'
