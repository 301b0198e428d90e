import * as t from '../format/shape.js'
import { Reduce, Register } from '../log/entry.js'
import type { Reply } from '../format/command.js'

/*
 * The messages between a page and its server, as JSON with the bytes of `toJson`:
 *
 *   page     Hello          Ask Ask Ready           Propose                  Ask
 *   server         Welcome                Snapshot          Changes  Answer      Changes
 *
 * The state of a page has parts: the slices of its view, and the results of its queries. Snapshots and patches carry
 * both alike. A page asks only a server whose `Welcome` has `queries`.
 */

/** The entry of the last change in a state. An index and a term name one entry of a log for ever (§5.3). */
export const LogPosition = t.type({ index: t.number, term: t.number })
export type LogPosition = t.TypeOf<typeof LogPosition>

/** The first serial of a batch, in its session. */
const BatchName = t.type({ session: t.number, serial: t.number })
export type BatchName = t.TypeOf<typeof BatchName>

/** The hashes of the slices that a page has, by their names. They are void for another user. */
const Holds = t.type({ user: t.nullable(t.string), hashes: t.record })

/** How many results a page may follow, and how long the key of a query may be. */
const QueryLimits = t.type({ maxQueries: t.number, maxKeyLength: t.number })
export type QueryLimits = t.TypeOf<typeof QueryLimits>

/** How many cached results a page may have authorized (`Right`), in addition to those that it subscribes to. */
export const maxStoredResults = 50

export const PageMessage = t.union([
  t.intersection([
    t.type({
      _tag: t.literal('Hello'),
      format: t.literal(1),
      token: t.nullable(t.string),
      session: t.nullable(t.number),
      /** The history and the log position that the page already has. */
      has: t.nullable(t.type({ history: t.string, place: LogPosition })),
    }),
    /**
     * The slices that the page wants, the proof of its session, the newest format whose states it can read, and its
     * version. Older releases do not send them, and ignore them.
     */
    t.partial({
      slices: t.array(t.string),
      proof: t.nullable(t.string),
      logFormat: t.number,
      version: t.optional(t.number),
      holds: t.optional(Holds),
      /** True if `Ask` and `Ready` follow the welcome. */
      asks: t.optional(t.boolean),
      /** False if the page takes no batches of closed pages. Then a view names only those of its own session. */
      inherits: t.boolean,
    }),
  ]),
  /**
   * What the page wants of a query from now on. `Spare`: its result, if the others leave room for it. `Right`: only its
   * refusal, if the user may not have it. `hash` is that of the result which the page has.
   */
  t.intersection([
    t.type({ _tag: t.literal('Ask'), query: t.string, wants: t.literal('Result', 'Spare', 'Right', 'Nothing') }),
    t.partial({ hash: t.string }),
  ]),
  /** The page has asked for all that it shows. If its `Hello` has `asks`, the snapshot waits for this. */
  t.type({ _tag: t.literal('Ready') }),
  /** Proposes an entry. The proof shows that the session is the page's own. */
  t.intersection([
    t.type({ _tag: t.literal('Propose'), entry: t.union([Register, Reduce]), proof: t.nullable(t.string) }),
    /** An earlier try may be in the log, so the answer may be `Fenced`. Older releases neither send nor read it. */
    t.partial({ isRetry: t.boolean }),
  ]),
])
export type PageMessage = t.TypeOf<typeof PageMessage>
export type Hello = Extract<PageMessage, { readonly _tag: 'Hello' }>
export type Ask = Extract<PageMessage, { readonly _tag: 'Ask' }>
export type Ready = Extract<PageMessage, { readonly _tag: 'Ready' }>
export type Propose = Extract<PageMessage, { readonly _tag: 'Propose' }>

const Patch = t.intersection([
  t.type({ op: t.literal('add', 'remove', 'replace'), path: t.array(t.union([t.string, t.number])) }),
  t.partial({ value: t.unknown }),
])

/** The patches that the entry of a batch made. */
const BatchPatches = t.type({ place: LogPosition, batch: BatchName, patches: t.array(Patch) })
export type BatchPatches = t.TypeOf<typeof BatchPatches>

const SentReply: t.Shape<Reply> = t.type({ isDeclined: t.boolean })

export const ServerMessage = t.union([
  /** The page is let in. A server that is silent for three heartbeats is lost. */
  t.intersection([
    t.type({ _tag: t.literal('Welcome'), heartbeatMs: t.number, maxCommandBytes: t.number }),
    /**
     * `isResumed`: changes follow, and no snapshot. `isRolledBack`: a majority confirms that the log ends before the
     * state of the page, as it does when all disks were replaced by older copies. `tooLong` refuses a command
     * beyond `maxCommandBytes`, if another option sets that limit. Older releases lack these.
     */
    t.partial({
      user: t.nullable(t.string),
      isResumed: t.boolean,
      isRolledBack: t.boolean,
      tooLong: t.optional(t.string),
      queries: t.optional(QueryLimits),
    }),
  ]),
  /** All that the page sees. Its text follows in `parts` messages. */
  t.intersection([
    t.type({
      _tag: t.literal('Snapshot'),
      history: t.string,
      appliedIndex: t.number,
      version: t.number,
      place: t.nullable(LogPosition),
      /** The last batch of the page's session that is in the state. */
      reduced: t.nullable(BatchName),
      parts: t.number,
    }),
    /**
     * `hasSession` is false if the state does not know the page's session, so that `reduced` says nothing. The text
     * lacks the parts in `kept`, whose hashes the page has shown. Older releases lack these.
     */
    t.partial({ hasSession: t.boolean, kept: t.optional(t.readonlyArray(t.string)) }),
  ]),
  t.type({ _tag: t.literal('Changes'), changes: t.array(BatchPatches) }),
  t.type({
    _tag: t.literal('Answer'),
    /** The name of `mayBeApplied` on the wire: an earlier try may have reached a log. */
    isUnsure: t.boolean,
    result: t.union([
      t.type({ _tag: t.literal('Registered'), session: t.number, proof: t.string }),
      t.intersection([
        t.type({ _tag: t.literal('Reduced'), index: t.number, problems: t.readonlyArray(t.nullable(t.string)) }),
        t.partial({ replies: t.readonlyArray(t.nullable(SentReply)) }),
      ]),
      t.type({ _tag: t.literal('Fenced') }),
      t.type({ _tag: t.literal('UnknownSession'), session: t.number }),
      t.intersection([t.type({ _tag: t.literal('Refused'), at: t.number, message: t.string }), t.partial({ isFull: t.boolean })]),
    ]),
  }),
  /** The text of a long message follows in `parts` messages. Pages of older releases get it whole. */
  t.type({ _tag: t.literal('Long'), parts: t.number }),
  t.type({ _tag: t.literal('Alive') }),
])
export type ServerMessage = t.TypeOf<typeof ServerMessage>
export type Welcome = Extract<ServerMessage, { readonly _tag: 'Welcome' }>
export type Snapshot = Extract<ServerMessage, { readonly _tag: 'Snapshot' }>
export type Changes = Extract<ServerMessage, { readonly _tag: 'Changes' }>
export type Answer = Extract<ServerMessage, { readonly _tag: 'Answer' }>

/** With which code a server closes a connection. */
export const closeCodes = {
  internalError: 1011,
  badMessage: 4400,
  tokenRefused: 4401,
  pageRefused: 4403,
  tokenEnded: 4408,
  /** The page's state is that of a server that differs from the majority. */
  outvoted: 4409,
  full: 4429,
  noMajority: 4503,
} as const

/** The reason that goes with `closeCodes.outvoted`. */
export const outvoted = 'The state of this server differs from that of the majority: ask another one.'

/**
 * An outvoted server sends this before it closes, wherever its messages stand. A page of an older release does not know
 * the code, but asks the next server for a whole state after a text that it cannot read. It is not JSON, so it cannot
 * pass for the last part of a state.
 */
export const outvotedText = 'Outvoted'
