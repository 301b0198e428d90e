import { concatBytes } from '../../../bytes.js'
import * as shape from '../format/shape.js'
import type { HashCommand } from '../../service/hashCheck/hashCheck.js'
import { Saved } from '../versions/formerCode.js'
import { JobEntry } from './jobs.js'
import { RolloutCommand } from '../versions/rollout.js'
import { crc32 } from '../../../crc32.js'
import { decodeUtf8, encodeUtf8 } from '../../../platform.js'
import { stateToJson, toJson, tryParse } from '../../../values/json.js'
import { MarkerEntry } from './attempts.js'
import { SweepEntry } from './sweeps.js'
import { lineFeed } from '../../../values/rows/byteLines.js'
import { LoggedCommand, normalizeCommand } from '../format/command.js'
import { Conversions, LoggedIndexes, VersionSpec } from '../format/versioned.js'

/*
 * The entries of a store's log, and their encoding (docs/inside/formats.md). No other module turns an entry into bytes.
 * Tags and field names are stored, so they never change.
 */

const Command = shape.intersection([shape.type({ type: shape.string }), shape.partial({ payload: shape.unknown, version: shape.number })])

/** Opens a session. Its id is the index of this entry. */
export const Register = shape.type({ _tag: shape.literal('Register') })

/** Commands of a session, with the serials from `serial` on. They are reduced together, and once. */
export const Reduce = shape.type({
  _tag: shape.literal('Reduce'),
  session: shape.number,
  serial: shape.number,
  commands: shape.array(Command),
})

/**
 * The idempotency keys of a batch, by the positions of their commands. They lie beside the commands, so no conversion
 * and no reader sees them, and no page can send one.
 */
const IdempotencyKeys = shape.recordOf(shape.type({ key: shape.string, fingerprint: shape.string, since: shape.number }))

/** A batch that has left before the one ahead of it was answered names the serial of the oldest unanswered batch. */
const windowFields = { oldest: shape.number }
const Window = shape.partial(windowFields)

/**
 * `Reduce` as the log holds it. With users it has a tag of its own, at which an older release stops: it would ignore
 * them, and reach another state. A schema may give another payload at each retry, so `hash` then names the batch as it
 * was before its schemas ran. `now` is the time at the server that proposed it.
 */
const LoggedReduce = shape.intersection([
  shape.type({
    ...Reduce.props,
    _tag: shape.literal('Reduce', 'ReduceWithUsers'),
    commands: shape.readonlyArray(LoggedCommand),
  }),
  shape.partial({ hash: shape.number, now: shape.number, keys: IdempotencyKeys, ...windowFields }),
])
export type LoggedReduce = shape.TypeOf<typeof LoggedReduce>

export const Voters = shape.readonlyArray(shape.readonlyArray(shape.string))
export const replicaName = { id: shape.string, incarnation: shape.nullable(shape.string) }
export const Hash = shape.nullable(shape.number)

const LoggedHashCommand = shape.union([
  shape.type({ _tag: shape.literal('CheckHashes'), voters: Voters, members: shape.readonlyArray(shape.type(replicaName)) }),
  shape.type({ _tag: shape.literal('ReportHash'), index: shape.number, server: shape.string, hash: Hash }),
])

/**
 * The command of a hash check as an entry. The version of a store belongs to its program, so no version can say that
 * all servers know a new kind of entry. Therefore it is an `Expire` that ends no session: older releases apply that,
 * and ignore the command in it.
 */
export const hashEntry = (hashCheck: HashCommand): StoreEntry => ({ _tag: 'Expire', unusedSince: 0, limit: 0, hashCheck })

/** A command of a rollout, carried by an empty `Expire` for the same reason. */
export const rolloutEntry = (rollout: RolloutCommand): StoreEntry => ({ _tag: 'Expire', unusedSince: 0, limit: 0, rollout })

/**
 * The entry that follows the log in a recovery. That log may have lost sessions, whose names will be given again. So
 * all sessions end, and pages get another signing key. It cannot wait for a format, because it is written into the log
 * of any release. Older releases end the sessions, and keep the key.
 */
export const encodeRecoveryEntry = (pagesKey: string): Uint8Array =>
  encodeEntry({
    _tag: 'Expire',
    unusedSince: Number.MAX_SAFE_INTEGER,
    limit: Number.MAX_SAFE_INTEGER,
    pagesKey,
  })

/** Names a batch: a retry has the same hash, and another batch under the same serial has another. */
export const BatchKey = shape.type({ session: shape.number, serial: shape.number, hash: shape.number })
export type BatchKey = shape.TypeOf<typeof BatchKey> & shape.TypeOf<typeof Window>

export const isSameBatch = (a: BatchKey, b: BatchKey): boolean => a.session === b.session && a.serial === b.serial && a.hash === b.hash

/**
 * A batch on its way to the leader. `isRetry`: a former leader may have got it. `isOfPage`: a page sent it. The leader
 * adds its defaults to all commands but those of the types in `unfilled`, and to none without that field.
 */
const BatchRequest = shape.intersection([
  LoggedReduce,
  BatchKey,
  shape.partial({ isRetry: shape.boolean, isOfPage: shape.boolean, unfilled: shape.readonlyArray(shape.string) }),
])
export type BatchRequest = shape.TypeOf<typeof BatchRequest>

/**
 * The changes that the leader has made of a batch. This is the entry's first line, and its body follows
 * (changes/body.ts). It was made on the state `base`, and names the next one `id`. A body that is too large for one
 * entry begins in `Part`s. `part` counts those that came before. `now` is the time that the reducers got; leaders
 * before 0.5.0 leave it out.
 */
const ChangesHead = shape.intersection([
  shape.type({ _tag: shape.literal('Changes', 'Part'), id: shape.string, base: shape.string, part: shape.number }),
  shape.partial({ now: shape.number }),
])
export type ChangesEntry = shape.TypeOf<typeof ChangesHead> & { readonly body: Uint8Array }

const Paths = shape.readonlyArray(shape.string)

/** An entry in the log of a store, but for `ChangesEntry`. */
export const StoreEntry = shape.union([
  Register,
  LoggedReduce,
  /** Ends sessions that were not used since an index, or is a `hashEntry`, a `rolloutEntry` or that of a recovery. */
  shape.intersection([
    shape.type({ _tag: shape.literal('Expire'), unusedSince: shape.number, limit: shape.number }),
    shape.partial({ hashCheck: LoggedHashCommand, rollout: RolloutCommand, pagesKey: shape.string }),
  ]),
  /** Begins the state: later servers may have other initial values. The first one counts. */
  shape.intersection([shape.type({ _tag: shape.literal('Begin') }), VersionSpec]),
  /** Raises the version. `initial` has the slices that are new. It counts only in the stage that began at `since`. */
  shape.intersection([
    shape.type({ _tag: shape.literal('Raise') }),
    VersionSpec,
    shape.partial({ since: shape.number, hash: shape.number, now: shape.number }),
  ]),
  /**
   * Raises the format. The first limit of size is this one, or twice the size of the state if that is more. `paths` are
   * those of `initial` with which the state began. A log of format 4 or later takes only `logFormat`. From format 6
   * on, `wallMs` is the time from which the first sweep is counted.
   */
  shape.intersection([
    shape.type({ _tag: shape.literal('Format'), logFormat: shape.number, maxStateBytes: shape.number }),
    Conversions,
    shape.partial({ paths: Paths, wallMs: shape.number }),
  ]),
  /** Adds the parts of a leader's `initial` that are new to the log. It counts only under `version`. */
  shape.intersection([shape.type({ _tag: shape.literal('Extend'), paths: Paths }), VersionSpec]),
  /** A batch that its session has decided already. */
  shape.intersection([shape.type({ _tag: shape.literal('Retry'), ...BatchKey.props }), Window]),
  /** A batch whose changes would take too much memory. The commands before `at` would fit. */
  shape.intersection([shape.type({ _tag: shape.literal('Split'), ...BatchKey.props, at: shape.number }), Window]),
  MarkerEntry,
  /** Lets the time of the idempotency keys pass. It counts only in the term whose leader has measured `at`. */
  shape.type({ _tag: shape.literal('Keys'), term: shape.number, at: shape.number, wallMs: shape.number }),
  /** Sets the limit of size. */
  shape.type({ _tag: shape.literal('Limit'), maxStateBytes: shape.number }),
  /** Names the indexes of a leader whose code has other ones, and no other version. */
  shape.type({ _tag: shape.literal('Indexes'), indexes: LoggedIndexes }),
  /** The key with which servers sign the sessions of pages. The first one counts. */
  shape.type({ _tag: shape.literal('PagesKey'), key: shape.string }),
  Saved,
  SweepEntry,
  JobEntry,
])
export type StoreEntry = shape.TypeOf<typeof StoreEntry>

export const isReduce = (entry: StoreEntry | ChangesEntry): entry is LoggedReduce =>
  entry._tag === 'Reduce' || entry._tag === 'ReduceWithUsers'

/** The entry of a batch. Its fields and those of its commands get one order, so that a retry has one hash. */
export const reduceEntry = ({ session, serial, commands, keys, oldest, hash }: Omit<LoggedReduce, '_tag' | 'now'>): LoggedReduce => ({
  _tag: commands.some(({ user }) => user !== undefined) ? 'ReduceWithUsers' : 'Reduce',
  session,
  serial,
  commands: commands.map(normalizeCommand),
  ...(keys !== undefined && { keys }),
  ...(oldest !== undefined && { oldest }),
  ...(hash !== undefined && { hash }),
})

/** Tells a retry from another batch under the same serial. Each try has its own `now`, so that is left out. */
export const hashOfBatch = (batch: LoggedReduce): number => batch.hash ?? crc32(encodeEntry({ ...reduceEntry(batch), _tag: batch._tag }))

export const encodeEntry = (entry: StoreEntry): Uint8Array => encodeUtf8('tables' in entry ? stateToJson(entry) : toJson(entry))

/**
 * Splits a body into entries of at most `maxBytes`: any number of `Part`s, and then the `Changes` that applies them.
 */
export const encodeChanges = (
  names: Pick<ChangesEntry, 'id' | 'base' | 'now'>,
  body: ReadonlyArray<Uint8Array>,
  maxBytes: number,
): ReadonlyArray<Uint8Array> => {
  const entries: Uint8Array[] = []
  const headOf = (_tag: ChangesEntry['_tag']): Uint8Array => encodeUtf8(`${toJson({ _tag, ...names, part: entries.length })}\n`)
  for (let rest = concatBytes(body); ;) {
    const head = headOf('Changes')
    if (head.length + rest.length <= Math.max(maxBytes, head.length + 1)) return [...entries, concatBytes([head, rest])]
    const length = Math.max(1, maxBytes - head.length)
    entries.push(concatBytes([headOf('Part'), rest.subarray(0, length)]))
    rest = rest.subarray(length)
  }
}

/** Null for an entry that this release does not know. */
export const decodeEntry = (bytes: Uint8Array): StoreEntry | ChangesEntry | null => {
  const end = bytes.indexOf(lineFeed) + 1
  const value = tryParse(decodeUtf8(end === 0 ? bytes : bytes.subarray(0, end)))
  if (end === 0) return StoreEntry.is(value) ? value : null
  return ChangesHead.is(value) ? Object.assign(value, { body: bytes.subarray(end) }) : null
}

export const encodeRequest = (batch: BatchRequest): string =>
  toJson({
    ...reduceEntry(batch),
    ...(batch.isRetry === true && { isRetry: true }),
    ...(batch.isOfPage === true && { isOfPage: true }),
    unfilled: batch.unfilled,
  })

/** Null if the text is not a batch. */
export const decodeRequest = (text: string): BatchRequest | null => {
  const value = tryParse(text)
  return BatchRequest.is(value) ? value : null
}
