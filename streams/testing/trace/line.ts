import { either } from 'fp-ts'
import * as t from 'io-ts'
import { plainText } from '../../base/text/plain.js'

/*
 * A step of one server as a line of a trace. It consists of plain numbers and strings, so that it can be stored as JSON
 * and read by a program that knows nothing of this library (docs/inside/traces.md has the table of its fields). The
 * types are on purpose not those of src/raft: the checker of traces (figure2/) shares nothing with the servers that
 * make them.
 */

const index = t.refinement(t.number, (n) => Number.isSafeInteger(n) && n >= 0, 'a whole number')
const time = t.refinement(t.number, (n) => Number.isFinite(n) && n >= 0, 'a number from 0 on')
const name = t.refinement(t.string, (s) => /^[a-z0-9][a-z0-9._-]{0,63}$/.test(s), 'the name of a server')
/** A recording of a real server has no data of users: there it says `256 bytes`. */
const bytes = t.refinement(t.string, (s) => /^(([0-9a-f]{2})*|\d{1,10} bytes)$/.test(s), 'bytes in hexadecimal digits, or their number')
const incarnation = t.refinement(t.string, (s) => /^[0-9a-f]{32}$/.test(s), 'the name of a data directory')
/** The versions that a server knows, or all of a cluster. One that is left out is 1. */
const versions = t.partial({ version: index, stateMachineVersion: index })
const TraceRun = t.intersection([t.type({ number: index, nonce: incarnation, found: index, written: index }), versions])
/** The run of a server: its number and nonce, the writes that it found on its disk, and all writes until now. */
export type TraceRun = t.TypeOf<typeof TraceRun>
const TraceLastRun = t.type({ id: name, incarnation, run: TraceRun })
const span = t.type({ min: index, max: index })
const orNull = <A>(codec: t.Type<A>) => t.union([codec, t.null])
const list = <A>(codec: t.Type<A>) => t.readonlyArray(codec)

const kind = t.union([t.keyof({ command: null, noop: null, configuration: null }), index])
const TraceEntry = t.type({ term: index, kind, command: bytes })
/** An entry of a log; `command` in hexadecimal digits. An unknown kind is written as its number. */
export type TraceEntry = t.TypeOf<typeof TraceEntry>

const TraceMember = t.intersection([t.type({ id: name }), t.partial({ incarnation: orNull(incarnation) })])
/** A member: its name, and that of its data directory if one is known. */
export type TraceMember = t.TypeOf<typeof TraceMember>
const Half = t.intersection([
  t.type({ _tag: t.literal('Simple'), voters: list(TraceMember), learners: list(TraceMember) }),
  versions,
  t.partial({ expelled: list(incarnation), removed: list(name) }),
])
const TraceConfiguration = t.union([Half, t.type({ _tag: t.literal('Joint'), old: Half, new: Half })])
/** The members of the cluster (§6). */
export type TraceConfiguration = t.TypeOf<typeof TraceConfiguration>

const TraceChange = t.partial({
  add: list(TraceMember),
  promote: list(name),
  demote: list(name),
  remove: list(name),
  mayReturn: t.boolean,
  versions: t.type({ version: index, stateMachineVersion: index }),
})
/** A change of the members. */
export type TraceChange = t.TypeOf<typeof TraceChange>

const request = { from: name, to: name, seq: index, term: index }
const reply = { from: name, to: name, re: index, term: index }
const TraceMessage = t.union([
  t.type({ _tag: t.literal('RequestVote'), ...request, candidateId: name, lastLogIndex: index, lastLogTerm: index, transfer: t.boolean }),
  t.type({ _tag: t.literal('PreVote'), ...request, candidateId: name, lastLogIndex: index, lastLogTerm: index }),
  t.type({ _tag: t.literal('PreVoteReply'), ...reply, voteGranted: t.boolean }),
  t.type({ _tag: t.literal('RequestVoteReply'), ...reply, voteGranted: t.boolean }),
  t.type({
    _tag: t.literal('AppendEntries'),
    ...request,
    leaderId: name,
    prevLogIndex: index,
    prevLogTerm: index,
    entries: list(TraceEntry),
    leaderCommit: index,
  }),
  t.type({
    _tag: t.literal('AppendEntriesReply'),
    ...reply,
    success: t.boolean,
    matchIndex: index,
    conflict: orNull(t.type({ term: orNull(index), index })),
  }),
  t.type({
    _tag: t.literal('InstallSnapshot'),
    ...request,
    leaderId: name,
    lastIncludedIndex: index,
    lastIncludedTerm: index,
    configuration: TraceConfiguration,
    offset: index,
    data: bytes,
    done: t.boolean,
  }),
  t.type({ _tag: t.literal('InstallSnapshotReply'), ...reply, offset: index, matchIndex: index }),
  t.type({ _tag: t.literal('ReadIndex'), ...request }),
  t.type({ _tag: t.literal('ReadIndexReply'), ...reply, index: orNull(index) }),
  t.type({ _tag: t.literal('TimeoutNow'), ...request, leaderId: name }),
  t.type({ _tag: t.literal('Propose'), ...request, heard: index, commands: list(bytes) }),
  t.type({
    _tag: t.literal('ProposeReply'),
    ...reply,
    firstIndex: index,
    count: index,
    refusal: orNull(
      t.union([t.type({ _tag: t.literal('Transferring'), to: name }), t.type({ _tag: t.literal('Overloaded'), limit: t.string })]),
    ),
  }),
])
/** A message, with the fields of the paper's boxes. */
export type TraceMessage = t.TypeOf<typeof TraceMessage>
/** The message of one kind. */
export type TraceMessageOf<Tag extends TraceMessage['_tag']> = Extract<TraceMessage, { readonly _tag: Tag }>

const TraceRecovered = t.intersection([
  t.type({
    currentTerm: index,
    votedFor: orNull(name),
    commitIndex: index,
    base: t.intersection([
      t.type({ index, term: index, configuration: TraceConfiguration }),
      t.partial({ starts: list(t.tuple([index, index])) }),
    ]),
    snapshot: orNull(t.type({ ref: index, size: index })),
    entries: list(TraceEntry),
  }),
  t.partial({ incarnation, lastRuns: list(TraceLastRun) }),
])
/**
 * The state that a server found on its disk when it started. `incarnation` names the disk, if it has a name; `lastRuns`
 * has the last known runs of the other servers.
 */
export type TraceRecovered = t.TypeOf<typeof TraceRecovered>

const TraceEvent = t.union([
  t.type({
    _tag: t.literal('Started'),
    recovered: TraceRecovered,
    firstMessage: index,
    settings: t.record(t.string, t.union([t.number, t.boolean, t.null, span, t.type({ maxClockDrift: t.number })])),
  }),
  t.type({ _tag: t.literal('Resumed'), checkpoint: t.string, build: t.string, wallMs: t.number }),
  t.type({ _tag: t.literal('ElectionTimedOut'), generation: t.number }),
  t.type({ _tag: t.literal('HeartbeatDue'), generation: t.number }),
  t.intersection([t.type({ _tag: t.literal('Received'), message: TraceMessage }), t.partial({ incarnation, run: TraceRun })]),
  t.intersection([
    t.type({ _tag: t.literal('Proposed'), request: t.number, commands: list(bytes) }),
    t.partial({ isResent: t.literal(true) }),
  ]),
  t.type({ _tag: t.literal('ReadRequested'), request: t.number }),
  t.intersection([t.type({ _tag: t.literal('Paused'), forMs: t.number }), t.partial({ isAnnounced: t.literal(true) })]),
  t.type({ _tag: t.literal('LagChanged'), lagMs: t.number }),
  t.type({ _tag: t.literal('HoldChanged'), isHeld: t.boolean }),
  t.type({ _tag: t.literal('MembershipRequested'), request: t.number, change: TraceChange }),
  t.type({ _tag: t.literal('TransferRequested'), request: t.number, to: orNull(name) }),
  t.type({ _tag: t.literal('Flush') }),
  t.type({ _tag: t.literal('Persisted'), seq: index }),
  t.type({ _tag: t.literal('Applied'), index }),
  t.type({ _tag: t.literal('SnapshotTaken'), index, data: bytes }),
  t.type({ _tag: t.literal('ChunkStored'), ref: index, offset: index }),
  t.type({ _tag: t.literal('SnapshotStored'), ref: index, size: index }),
  t.type({ _tag: t.literal('SnapshotRefused'), ref: index }),
  t.type({ _tag: t.literal('ChunkRead'), peer: name, ref: index, offset: index, data: bytes }),
  t.intersection([t.type({ _tag: t.literal('RunHeard'), heard: TraceLastRun }), t.partial({ isArriving: t.literal(true) })]),
  t.intersection([t.type({ _tag: t.literal('Ended'), peer: name }), t.partial({ waits: t.literal(true) })]),
  t.type({ _tag: t.literal('Unreachable'), peer: name }),
])
/**
 * The event of a step: an event of the core. `Started` has the recovered state. `Resumed` begins a recording in the
 * middle of a run: it has the whole state, the version of the program that ran, and the time of the wall clock.
 */
export type TraceEvent = t.TypeOf<typeof TraceEvent>
/** The event of one kind. */
export type TraceEventOf<Tag extends TraceEvent['_tag']> = Extract<TraceEvent, { readonly _tag: Tag }>

const position = t.type({ index, term: index })
const TraceState = t.type({
  currentTerm: index,
  votedFor: orNull(name),
  role: t.keyof({ Follower: null, PreCandidate: null, Candidate: null, Leader: null }),
  commitIndex: index,
  applyingIndex: index,
  lastApplied: index,
  durable: index,
  base: position,
  last: position,
  followers: t.record(name, t.type({ nextIndex: index, matchIndex: index })),
})
/**
 * The state after the step, in short. It has only the beginning and the end of the log. `followers` is the leader's
 * knowledge about them.
 */
export type TraceState = t.TypeOf<typeof TraceState>

const TraceSnapshot = t.type({ ref: index, index, term: index, offset: index, data: bytes, last: t.boolean })
/**
 * A piece of a snapshot on its way to the disk: the snapshot (`ref`), its last entry (`index`, `term`), and the offset
 * of the piece.
 */
export type TraceSnapshot = t.TypeOf<typeof TraceSnapshot>

const TraceLine = t.type(
  {
    id: name,
    at: time,
    event: TraceEvent,
    actions: list(t.string),
    write: orNull(index),
    send: list(t.type({ message: TraceMessage, after: orNull(index) })),
    store: list(TraceSnapshot),
    restore: orNull(position),
    apply: list(t.type({ firstIndex: index, count: index })),
    confirm: list(t.type({ request: t.number, index })),
    after: TraceState,
  },
  'TraceLine',
)
/**
 * A step. `id` is the server, `at` the time in milliseconds of that server's clock, `event` the event and `actions` the
 * same in the words of raft.tla. `write` is the write that it asked for. `send` has the messages and the write that
 * each waits for. `store` has the pieces of snapshots. `restore` is the snapshot and `apply` the commands for the state
 * machine, in this order. `confirm` has the reads that it confirms. `after` is the state after the step.
 */
export type TraceLine = t.TypeOf<typeof TraceLine>

/**
 * Why a text is not a trace.
 *
 * @example
 * import { either } from 'fp-ts'
 *
 * const describe = ({ line, why }: NoTrace): string => `line ${line}: ${why}`
 * either.mapLeft(describe)(fromNdjson('{')) // left('line 1: not JSON')
 */
export interface NoTrace {
  readonly _tag: 'NoTrace'
  /** The first line is 1. */
  readonly line: number
  readonly why: string
}

/**
 * Writes lines as NDJSON: one JSON object a line, each with its end of line.
 *
 * @example
 * toNdjson(lines).split('\n').length // one more than there are lines: each has its end of line
 */
export const toNdjson = (lines: Iterable<TraceLine>): string => Array.from(lines, (line) => `${JSON.stringify(line)}\n`).join('')

/**
 * Reads the text that `toNdjson` wrote. Left names the first line that is not valid, and the path in it.
 *
 * @example
 * import { either } from 'fp-ts'
 *
 * either.map((read: ReadonlyArray<TraceLine>) => read.length)(fromNdjson(toNdjson(lines))) // right(lines.length)
 */
export const fromNdjson = (text: string): either.Either<NoTrace, ReadonlyArray<TraceLine>> => {
  const lines: TraceLine[] = []
  for (const [i, json] of plainText(text).split('\n').entries()) {
    if (json.trim() === '') continue
    const read = either.tryCatch(
      () => JSON.parse(json) as unknown,
      () => 'not JSON',
    )
    const decoded = either.chain((value: unknown) => either.mapLeft(firstReason)(TraceLine.decode(value)))(read)
    if (either.isLeft(decoded)) return either.left({ _tag: 'NoTrace', line: i + 1, why: decoded.left })
    lines.push(withPresentEvent(decoded.right))
  }
  return either.right(lines)
}

/** Release 0.8.0 wrote a `LagChanged` as a `Paused` with `lagMs`. */
const FormerLag = t.type({ _tag: t.literal('Paused'), lagMs: t.number })

const withPresentEvent = (line: TraceLine): TraceLine => {
  if (!FormerLag.is(line.event)) return line
  const event: TraceEvent = { _tag: 'LagChanged', lagMs: line.event.lagMs }
  return { ...line, event, actions: line.actions.map((action) => (action === 'rxraft/Paused' ? 'rxraft/LagChanged' : action)) }
}

/** The deepest error. For a union, it is the error of the member that got furthest. */
const firstReason = (errors: t.Errors): string => {
  const [deepest] = [...errors].sort((a, b) => b.context.length - a.context.length)
  if (deepest === undefined) return 'no line of a trace'
  const path = deepest.context.flatMap(({ key }) => (/^\d*$/.test(key) ? [] : [key])).join('.')
  return `${path || 'the line'} cannot be ${JSON.stringify(deepest.value) ?? 'missing'}`
}
