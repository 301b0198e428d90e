import { either } from 'fp-ts'
import type { Get, Range } from './command.js'
import { type Divisions, leftBehind, noDivisions, visibleIn } from './division/state.js'
import { changesAt } from './history.js'
import { nextRevision, type Revision } from './ids.js'
import { everything, type Key, type KeyRange, single } from '../service/key.js'
import type { KeyChange, KeyValue } from './keyValue.js'
import { Layer } from './layer.js'
import { stateAt, unreadable, type KeyVersions } from './past.js'
import type { Compacted, FutureRevision, KvAnswer } from './result.js'
import { selecting, type Selection } from './selection.js'
import { atOnce, type TimeSliced } from '../../timeSlices.js'
import { countingIn } from './tree.js'
import type { SortedMap } from '../service/sortedMap.js'
import { checkNames } from '../../options/names.js'

type Unreadable = Compacted | FutureRevision
type Got = Extract<KvAnswer, { readonly _tag: 'Got' }>
type Ranged = Extract<KvAnswer, { readonly _tag: 'Ranged' }>

/** The revision in an answer. Pending changes will have the next one. */
export const headRevision = ({ revision, pending }: KeyVersions): Revision => (pending.length > 0 ? nextRevision(revision) : revision)

const stateFor = (versions: KeyVersions, revision: Revision | null, range: KeyRange): SortedMap<Key, KeyValue> =>
  revision === null || (revision === versions.revision && versions.pending.length === 0)
    ? versions.keys
    : stateAt(versions, revision, range)

/** A store knows its divisions. Other versions have none. */
const dividedOf = ({ divisions = noDivisions }: KeyVersions & { readonly divisions?: Divisions }) => ({ divisions })

/** The same keys, without those that a division has left behind. Its size is not known. */
const ownIn = (versions: KeyVersions, keys: SortedMap<Key, KeyValue>): SortedMap<Key, KeyValue> => {
  const behind = leftBehind(dividedOf(versions))
  return behind === null ? keys : new Layer(keys).without(behind, 0)
}

export const readKey = (versions: KeyVersions, { key, revision }: Get): Got | Unreadable => {
  const refusal = revision === null ? null : unreadable(versions, revision)
  if (refusal !== null) return refusal
  const kv = stateFor(versions, revision, single(key)).get(key) ?? null
  return { _tag: 'Got', revision: headRevision(versions), kv }
}

const readRange = (versions: KeyVersions, query: Range): Ranged | Unreadable => atOnce(readingRange(versions, query))

/** Reads a range in time slices: it may have to visit all of its keys. It ends with the key that exceeds `maxBytes`. */
export function* readingRange(versions: KeyVersions, query: Range, maxBytes = Infinity): TimeSliced<Ranged | Unreadable> {
  const { range, revision } = query
  const refusal = revision === null ? null : unreadable(versions, revision)
  if (refusal !== null) return refusal
  const keys = ownIn(versions, stateFor(versions, revision, range))
  const { kvs, more } = yield* selecting(keys, query, maxBytes)
  const isWhole = !more && query.select === undefined
  const count = !query.count ? null : isWhole ? kvs.length : yield* countingIn(keys, range)
  return { _tag: 'Ranged', revision: headRevision(versions), kvs, more, count }
}

/**
 * The value of `key`, now or right after a revision.
 *
 * @returns `null` if there is no such key; `Compacted` or `FutureRevision` if that revision cannot be read
 *
 * @example
 * const store = emptyStore()
 * // either.right({ key, value, createRevision, modRevision, version })
 * get(store, key('users/ada'), { revision: revision(2) })
 */
export const get = (
  store: KeyVersions,
  key: Key,
  options: {
    /** Reads the key as it was right after this revision. Default: the present one. */
    readonly revision?: Revision
  } = {},
): either.Either<Unreadable, KeyValue | null> => {
  checkNames(options, ['revision'])
  const read = readKey(store, { _tag: 'Get', key, revision: options.revision ?? null })
  return read._tag === 'Got' ? either.right(read.kv) : either.left(read)
}

/**
 * The keys of a range in byte order, now or as they were right after a revision. The cost grows with the result; with
 * `count` or another order, with the size of the range. A read of the past takes at most some thousand steps more.
 *
 * @example
 * const store = emptyStore()
 * range(store, withPrefix(key('users/')), { limit: 100 }) // either.right({ kvs, more, … })
 */
export const range = (
  store: KeyVersions,
  keys: KeyRange,
  options: {
    /** The most keys in the answer. With 0 and `count`, the answer has only their number. Default null: all keys. */
    readonly limit?: Range['limit']
    /** Reads the keys as they were right after this revision. Default null: the present one. */
    readonly revision?: Range['revision']
    /** Leaves out the values. Default false. */
    readonly keysOnly?: boolean
    /** Also counts the whole range, beyond the limit and all bounds. This visits each of its keys. Default false. */
    readonly count?: boolean
    /** Another order, and bounds for the revisions of the keys. Default: all keys, in the order of their bytes. */
    readonly select?: Selection
  } = {},
): either.Either<Unreadable, Ranged> => {
  checkNames(options, ['limit', 'revision', 'keysOnly', 'count', 'select'])
  const read = readRange(store, { _tag: 'Range', range: keys, limit: null, revision: null, keysOnly: false, count: false, ...options })
  return read._tag === 'Ranged' ? either.right(read) : either.left(read)
}

/**
 * The changes from revision `from` to the present one, in order. The iterable is lazy and keeps this value of the
 * store. To watch without gap or duplicate, iterate first. Then go on with the `events` of later commands, or from
 * `store.revision + 1`.
 *
 * @returns `Compacted` if some of them were forgotten; no changes if `from` is in the future
 *
 * @example
 * const store = emptyStore()
 * eventsSince(store, revision(2), withPrefix(key('users/')))
 */
export const eventsSince = (
  store: KeyVersions,
  from: Revision,
  keys: KeyRange = everything,
): either.Either<Compacted, Iterable<KeyChange>> =>
  from < store.compactRevision
    ? either.left({ _tag: 'Compacted', compactRevision: store.compactRevision })
    : either.right({ [Symbol.iterator]: () => changesFrom(store, from, keys) })

function* changesFrom(versions: KeyVersions, from: Revision, keys: KeyRange): IterableIterator<KeyChange> {
  const divided = dividedOf(versions)
  for (let r = from; r <= versions.revision; r = nextRevision(r))
    for (const page of changesAt(versions.history, r, keys)) yield* visibleIn(divided, page)
}
