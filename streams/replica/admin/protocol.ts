import * as t from 'io-ts'
import { NodeId } from '../../../src/raft/ids.js'
import { Address } from '../../../src/raft/state/address.js'
import { frameOf, frameType } from '../../network/tcp/frame.js'

/*
 * The command line at the port of a replica. A request has a connection of its own:
 *
 *   command  → admin   empty, in place of a hello
 *   replica  ← admin   Welcome. Or the close frame of a refusal
 *   command  → admin   Request
 *   replica  ← output  any number of pieces, each with whole lines if it has lines. An empty one is a keep-alive
 *   replica  ← admin   Ending
 *
 * The request waits for the welcome. So the command knows that a replica without a welcome has done nothing.
 * After the ending of a `Dispatch`, the replica waits for the next request.
 */

export const maxRequestBytes = 16 << 20
export const keepAliveMs = 1_000

export const adminFrame = (value: Welcome | Request | Ending): Uint8Array => frameOf(frameType.admin, Buffer.from(JSON.stringify(value)))

const orNull = <C extends t.Mixed>(codec: C) => t.union([codec, t.null])

export const Welcome = t.type({
  id: NodeId,
  cluster: t.string,
  /** The further time that the replica gives a connection, because event loops of the cluster lag. */
  slackMs: t.number,
})
export type Welcome = t.TypeOf<typeof Welcome>

const Values = t.readonlyArray(t.union([t.string, t.number, t.boolean, t.null]))

const Page = t.type({ count: t.number, next: orNull(t.string) })

/** The rows of a table. Without `by`, the bounds are keys. */
const Range = t.partial({
  /** The first fields of an index. A backup does not have the names of indexes. */
  by: t.readonlyArray(t.string),
  is: Values,
  from: Values,
  to: Values,
  after: t.string,
  /** Null: all. */
  limit: orNull(t.refinement(t.number, (n) => Number.isSafeInteger(n) && n >= 0, 'a number of rows')),
  reverse: t.boolean,
})
export type AdminRange = t.TypeOf<typeof Range>

export const Request = t.union(
  [
    t.type({ _tag: t.literal('Status') }),
    /** The output is Prometheus' text. */
    t.type({ _tag: t.literal('Metrics') }),
    /** The result is a `Chance`. It may be sent again. */
    t.type({ _tag: t.literal('Found') }),
    t.type({ _tag: t.literal('Members') }),
    t.type({ _tag: t.literal('ChangeMembers'), change: t.UnknownRecord }),
    t.type({ _tag: t.literal('Transfer'), to: orNull(t.string) }),
    t.type({ _tag: t.literal('Backup') }),
    /** The command has checked a backup and written it. Only then the backup counts in the metrics. */
    t.type({ _tag: t.literal('BackupSaved') }),
    t.type({ _tag: t.literal('Activate'), version: t.number }),
    t.intersection([
      t.type({ _tag: t.literal('State'), path: t.readonlyArray(t.string), range: Range, isStale: t.boolean }),
      /** Asks for marks in the place of large parts. */
      t.partial({ isBrief: t.boolean }),
    ]),
    t.intersection([
      t.type({ _tag: t.literal('Follow'), prefix: t.string, withPatches: t.boolean }),
      /** A larger change comes without patches, because writing them would block the replica. */
      t.partial({ maxPatchBytes: t.number }),
      /** The first line also has the last command of each type whose reducer has thrown. */
      t.partial({ withLastErrors: t.boolean }),
    ]),
    t.type({ _tag: t.literal('Dispatch'), type: t.string, payload: orNull(t.string), user: orNull(t.string) }),
  ],
  'a request',
)
export type Request = t.TypeOf<typeof Request>
export type RequestOf<Tag extends Request['_tag']> = Extract<Request, { readonly _tag: Tag }>

/** True for a request that may change the cluster. */
export const isChange = ({ _tag }: Request): boolean => ['Found', 'ChangeMembers', 'Transfer', 'Activate', 'Dispatch'].includes(_tag)

const failure = { reason: t.string, message: t.string }

export const Ending = t.union([
  t.type({ _tag: t.literal('Done'), result: t.UnknownRecord }),
  t.type({ _tag: t.literal('Refused'), ...failure, details: t.UnknownRecord }),
  /** Nothing was done, and another replica or a later try may do it. */
  t.type({ _tag: t.literal('Elsewhere'), ...failure, leader: orNull(Address) }),
  t.type({ _tag: t.literal('Unknown'), ...failure }),
])
export type Ending = t.TypeOf<typeof Ending>

type Facts = Readonly<Record<string, unknown>>

export const done = (result: Facts = {}): Ending => ({ _tag: 'Done', result })
export const refused = (reason: string, message: string, details: Facts = {}): Ending => ({ _tag: 'Refused', reason, message, details })
export const unknown = (message: string): Ending => ({ _tag: 'Unknown', reason: 'Indeterminate', message })
export const elsewhere = (reason: string, message: string, leader: Address | null = null): Ending => ({
  _tag: 'Elsewhere',
  reason,
  message,
  leader,
})

/** The result of `Status`. It has all of `health()` too. */
export const Status = t.intersection([
  t.type({
    id: NodeId,
    role: orNull(t.string),
    leader: orNull(t.string),
    reason: orNull(t.string),
    learners: t.readonlyArray(t.string),
    term: t.number,
    commitIndex: t.number,
    lastApplied: t.number,
    addresses: t.readonlyArray(t.type({ id: NodeId, address: Address })),
    version: orNull(t.number),
    activation: orNull(t.intersection([t.type({ message: t.string }), t.partial({ _tag: t.string, members: t.readonlyArray(t.string) })])),
    /** Null for a replica of `openRaft`. */
    store: orNull(t.type({ bytes: t.number, maxBytes: orNull(t.number), hashAlarm: orNull(t.string) })),
    formerCode: orNull(t.type({ message: t.string })),
    /** True for a replica with a `scanMachine`. */
    isScan: t.boolean,
    voters: t.readonlyArray(NodeId),
    failureTolerance: t.number,
    conditions: t.readonlyArray(t.type({ _tag: t.string, message: t.string })),
    /** The replicas that it refuses, because they run from a copy of a directory. */
    copies: t.readonlyArray(t.string),
    /** Those that decide who bootstraps, and who is demoted. Null with `peers: 'local'`. */
    options: orNull(t.type({ peers: t.readonlyArray(NodeId), mayFound: t.boolean, heals: t.boolean, mayVote: t.boolean })),
  }),
  t.partial({
    archive: t.intersection([t.type({ problem: orNull(t.string), lagMs: t.number }), t.partial({ history: t.string })]),
  }),
])
export type Status = t.TypeOf<typeof Status>

/** The result of `State`. `page` is null unless the path ends at a table. `count` does not depend on the limit. */
export const Shown = t.type({ index: t.number, version: t.number, page: orNull(Page) })
export type Shown = t.TypeOf<typeof Shown>
