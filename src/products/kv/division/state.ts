import { array, bytes, type Codec, keyCodec, natural, naturalOrNull, nullable, oneOf, struct, tagged, usedAtCodec } from '../codec.js'
import { type Revision, revision } from '../ids.js'
import { type Key, type KeyRange, withPrefix } from '../../service/key.js'
import type { KeyChange } from '../keyValue.js'
import type { Part } from '../part.js'

/**
 * A division moves the keys with a prefix from an old group to a new one, while clients work
 * (docs/kv/shards.md#divide-a-store). The number of the new group names the attempt. Guarantees:
 *
 *  1. the old group serves the keys until its log has the switch, and the new one only after that;
 *  2. an attempt ends with the switch or with its call-off, and never with both;
 *  3. the old group has all that the new one lacks: in its history, and from the switch on in `rest`.
 */
export interface Divisions {
  /** The division that takes keys from this store. There is one at a time. */
  readonly outgoing: Outgoing | null
  /** The division that brings this store its keys, until it serves them. */
  readonly incoming: Incoming | null
  /** The first own revision of a group that got no keys from its division; else null. */
  readonly firstAfterEmpty: Revision | null
  /** The parts that left with their keys, each with the revision of its switch. */
  readonly switched: ReadonlyArray<Part & { readonly revision: Revision }>
  /** The last attempts that were called off. */
  readonly calledOff: ReadonlyArray<{ readonly group: number; readonly reason: CallOffReason }>
}

export type Outgoing = Copying | Switched | Deleting

/** The old group serves the keys, and holds its history from `revision` on. */
export interface Copying extends Part {
  readonly _tag: 'Copying'
  /** The revision at which the keys are copied. */
  readonly revision: Revision
  readonly pieceBytes: number
  /** The bytes by which the history may still grow. */
  readonly holdBytes: number
  /** The compaction that waits for the end of the hold. */
  readonly compactsTo: Revision
}

/** The old group refuses the keys. `rest` is the last piece of the copy. */
export interface Switched extends Part {
  readonly _tag: 'Switched'
  readonly rest: Uint8Array
}

/** The new group has all. The old one has deleted its copy up to `nextKey`. */
export interface Deleting extends Part {
  readonly _tag: 'Deleting'
  readonly nextKey: Key
}

/**
 * `Asked`: by an operator. `DiskAlarm`: one of the two groups has no room. `Recovered`: the old log has lost entries.
 */
export type CallOffReason = 'Asked' | 'HoldExceeded' | 'DiskAlarm' | 'Recovered'

/** How much of the old group the new one has. */
export interface Position {
  /** The first key that it lacks; null if it has all keys of the copy. */
  readonly nextKey: Key | null
  /** The number of keys that were copied. */
  readonly keys: number
  /** The last revision of the old group that it has. */
  readonly revision: Revision
  /** It has the idempotency keys that the old group used up to this log index. */
  readonly usedAt: number
}

export interface Incoming extends Part {
  /** Null until the first piece is complete. */
  readonly position: Position | null
  /** The beginning of a piece that takes several commands, and the hash of the whole piece. */
  readonly chunks: ReadonlyArray<Uint8Array>
  readonly hash: number
}

/** Those of a store that no division has touched. Its snapshots keep the former format. */
export const noDivisions: Divisions = { outgoing: null, incoming: null, firstAfterEmpty: null, switched: [], calledOff: [] }

interface Divided {
  readonly divisions: Divisions
}

/** The last revision in which this store changed the keys of `group`. 0 for a part that had no keys. */
export const switchedAt = ({ divisions }: Divided, group: number): Revision =>
  divisions.switched.find((part) => part.group === group)?.revision ?? revision(0)

/** The changes that a watch sees: all but the deletes of a copy that was left behind by a switch. */
export const visibleIn = ({ divisions: { switched } }: Divided, changes: ReadonlyArray<KeyChange>): ReadonlyArray<KeyChange> =>
  switched.length === 0
    ? changes
    : changes.filter((change) => !switched.some((part) => change.revision > part.revision && change.key.startsWith(part.prefix)))

/** Where a watch from `first` begins. A watch from revision 1 gets all of a shard that began without keys. */
export const watchedFrom = ({ divisions }: Divided, first: Revision): Revision =>
  first <= 1 ? (divisions.firstAfterEmpty ?? first) : first

/** The keys that the store may still have, but that belong to another group; null if there are none. */
export const leftBehind = ({ divisions: { outgoing } }: Divided): KeyRange | null =>
  outgoing === null || outgoing._tag === 'Copying' ? null : withPrefix(outgoing.prefix)

/** The most attempts whose call-off is remembered. */
const maxCalledOff = 1_000

/** The divisions after the call-off of an attempt that was not switched. */
export const calledOff = (divisions: Divisions, group: number, reason: CallOffReason): Divisions => ({
  ...divisions,
  outgoing: divisions.outgoing?.group === group ? null : divisions.outgoing,
  calledOff: [...divisions.calledOff, { group, reason }].slice(-maxCalledOff),
})

export const partFields = { prefix: keyCodec, group: natural<number>() }
export const reasonCodec = oneOf<CallOffReason>('reason', ['Asked', 'HoldExceeded', 'DiskAlarm', 'Recovered'])
export const positionCodec = struct<Position>({ nextKey: nullable(keyCodec), keys: natural(), revision: natural(), usedAt: usedAtCodec })

export const divisionsCodec: Codec<Divisions> = struct<Divisions>({
  outgoing: nullable(
    tagged<Outgoing>('division', {
      Copying: [0, { ...partFields, revision: natural(), pieceBytes: natural(), holdBytes: natural(), compactsTo: natural() }],
      Switched: [1, { ...partFields, rest: bytes }],
      Deleting: [2, { ...partFields, nextKey: keyCodec }],
    }),
  ),
  incoming: nullable(struct<Incoming>({ ...partFields, position: nullable(positionCodec), chunks: array(bytes), hash: natural() })),
  firstAfterEmpty: naturalOrNull(),
  switched: array(struct<Divisions['switched'][number]>({ ...partFields, revision: natural() })),
  calledOff: array(struct<Divisions['calledOff'][number]>({ group: natural(), reason: reasonCodec })),
})
