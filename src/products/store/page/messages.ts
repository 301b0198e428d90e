import * as shape from '../format/shape.js'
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
export const LogPosition = shape.type({ index: shape.number, term: shape.number })
export type LogPosition = shape.TypeOf<typeof LogPosition>

/** The first serial of a batch, in its session. */
const BatchName = shape.type({ session: shape.number, serial: shape.number })
export type BatchName = shape.TypeOf<typeof BatchName>

/** The hashes of the slices that a page has, by their names. They are void for another user. */
const Holds = shape.type({ user: shape.nullable(shape.string), hashes: shape.record })

/** How many results a page may follow, and how long the key of a query may be. */
const QueryLimits = shape.type({ maxQueries: shape.number, maxKeyLength: shape.number })
export type QueryLimits = shape.TypeOf<typeof QueryLimits>

/** How many cached results a page may have authorized (`Right`), in addition to those that it subscribes to. */
export const maxStoredResults = 50

/**
 * A page asks for all that is committed. Its server sends the same message back, after those changes. That also answers
 * the reads with lower numbers.
 */
const Read = shape.type({ _tag: shape.literal('Read'), number: shape.number })
export type Read = shape.TypeOf<typeof Read>

export const PageMessage = shape.union([
  shape.intersection([
    shape.type({
      _tag: shape.literal('Hello'),
      format: shape.literal(1),
      token: shape.nullable(shape.string),
      session: shape.nullable(shape.number),
      /** The history and the log position that the page already has. */
      has: shape.nullable(shape.type({ history: shape.string, place: LogPosition })),
      proof: shape.nullable(shape.string),
      /** The slices that it wants. */
      slices: shape.array(shape.string),
      /** The newest format whose states it can read. */
      logFormat: shape.number,
      /** False if the page takes over no batches of closed pages. A view then names only this session's batches. */
      inherits: shape.boolean,
    }),
    shape.partial({
      version: shape.optional(shape.number),
      holds: shape.optional(Holds),
      /** True if `Ask` and `Ready` follow the welcome. */
      asks: shape.optional(shape.boolean),
    }),
  ]),
  /**
   * What the page wants of a query from now on. `Spare`: its result, if the others leave room for it. `Right`: only its
   * refusal, if the user may not have it. `hash` is that of the result which the page has.
   */
  shape.intersection([
    shape.type({ _tag: shape.literal('Ask'), query: shape.string, wants: shape.literal('Result', 'Spare', 'Right', 'Nothing') }),
    shape.partial({ hash: shape.string }),
  ]),
  /** The page has asked for all that it shows. If its `Hello` has `asks`, the snapshot waits for this. */
  shape.type({ _tag: shape.literal('Ready') }),
  /** Proposes an entry. The proof shows that the session is the page's own. */
  shape.type({
    _tag: shape.literal('Propose'),
    entry: shape.union([Register, Reduce]),
    proof: shape.nullable(shape.string),
    /** An earlier try may be in the log, so the answer may be `Fenced`. */
    isRetry: shape.boolean,
  }),
  Read,
])
export type PageMessage = shape.TypeOf<typeof PageMessage>
export type Hello = Extract<PageMessage, { readonly _tag: 'Hello' }>
export type Ask = Extract<PageMessage, { readonly _tag: 'Ask' }>
export type Ready = Extract<PageMessage, { readonly _tag: 'Ready' }>
export type Propose = Extract<PageMessage, { readonly _tag: 'Propose' }>

const Patch = shape.intersection([
  shape.type({ op: shape.literal('add', 'remove', 'replace'), path: shape.array(shape.union([shape.string, shape.number])) }),
  shape.partial({ value: shape.unknown }),
])

/** The patches that the entry of a batch made. */
const BatchPatches = shape.type({ place: LogPosition, batch: BatchName, patches: shape.array(Patch) })
export type BatchPatches = shape.TypeOf<typeof BatchPatches>

const SentReply: shape.Shape<Reply> = shape.type({ isDeclined: shape.boolean })

export const ServerMessage = shape.union([
  /** The page is let in. A server that is silent for three heartbeats is lost. */
  shape.intersection([
    shape.type({
      _tag: shape.literal('Welcome'),
      heartbeatMs: shape.number,
      maxCommandBytes: shape.number,
      user: shape.nullable(shape.string),
      /** Changes follow, and no snapshot. */
      isResumed: shape.boolean,
      /** A majority confirms that the log ends before the page's state, as after a return to older disks. */
      isRolledBack: shape.boolean,
    }),
    shape.partial({
      /** Refuses a command beyond `maxCommandBytes`, if another option sets that limit. */
      tooLong: shape.optional(shape.string),
      queries: shape.optional(QueryLimits),
      /** Always true. A page of release 0.9.0 sends no `Read` without it. */
      reads: shape.boolean,
    }),
  ]),
  /** All that the page sees. Its text follows in `parts` messages. */
  shape.intersection([
    shape.type({
      _tag: shape.literal('Snapshot'),
      history: shape.string,
      appliedIndex: shape.number,
      version: shape.number,
      place: shape.nullable(LogPosition),
      /** The last batch of the page's session that is in the state. */
      reduced: shape.nullable(BatchName),
      /** False if the state does not know the page's session, so that `reduced` says nothing. */
      hasSession: shape.boolean,
      parts: shape.number,
    }),
    /** The text lacks the parts in `kept`, whose hashes the page has shown. */
    shape.partial({ kept: shape.optional(shape.readonlyArray(shape.string)) }),
  ]),
  shape.type({ _tag: shape.literal('Changes'), changes: shape.array(BatchPatches) }),
  shape.type({
    _tag: shape.literal('Answer'),
    /** The name of `mayBeApplied` on the wire: an earlier try may have reached a log. */
    isUnsure: shape.boolean,
    result: shape.union([
      shape.type({ _tag: shape.literal('Registered'), session: shape.number, proof: shape.string }),
      shape.intersection([
        shape.type({ _tag: shape.literal('Reduced'), index: shape.number, problems: shape.readonlyArray(shape.nullable(shape.string)) }),
        shape.partial({ replies: shape.readonlyArray(shape.nullable(SentReply)) }),
      ]),
      shape.type({ _tag: shape.literal('Fenced') }),
      shape.type({ _tag: shape.literal('UnknownSession'), session: shape.number }),
      shape.intersection([
        shape.type({ _tag: shape.literal('Refused'), at: shape.number, message: shape.string }),
        shape.partial({ isFull: shape.boolean }),
      ]),
    ]),
  }),
  Read,
  /** The text of a long message follows in `parts` messages. */
  shape.type({ _tag: shape.literal('Long'), parts: shape.number }),
  shape.type({ _tag: shape.literal('Alive') }),
])
export type ServerMessage = shape.TypeOf<typeof ServerMessage>
export type Welcome = Extract<ServerMessage, { readonly _tag: 'Welcome' }>
export type Snapshot = Extract<ServerMessage, { readonly _tag: 'Snapshot' }>
export type Changes = Extract<ServerMessage, { readonly _tag: 'Changes' }>
export type AnswerMessage = Extract<ServerMessage, { readonly _tag: 'Answer' }>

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
 * An outvoted server sends this before it closes, wherever its messages stand. It is not JSON, so it cannot pass for
 * the last part of a state.
 */
export const outvotedText = 'Outvoted'
