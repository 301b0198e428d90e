import type { Range } from '../../../src/products/kv/command.js'
import { type Revision, revision } from '../../../src/products/kv/ids.js'
import type { KeyRange } from '../../../src/products/service/key.js'
import type { Selection, SortBy } from '../../../src/products/kv/selection.js'
import { flag, oneOf, optional, whole } from '../../../src/options/checks.js'

/**
 * Which keys of a range are read, and in which order. Bounds are inclusive.
 *
 * @example
 * // The five keys that were written last.
 * const newest: RangeOptions = { sortBy: 'modRevision', descending: true, limit: 5 }
 * const { items } = await client.range('users/', newest)
 * const old: RangeOptions = { revision: 500, minModRevision: 100, maxModRevision: 200, keysOnly: true }
 * const made: RangeOptions = { minCreateRevision: 100, maxCreateRevision: 200 }
 * const { count } = await client.range('users/', { countOnly: true })
 */
export interface RangeOptions {
  /** Read the keys as they were right after this revision. Default: the present one. */
  readonly revision?: number
  /**
   * The most keys in the answer. It counts after the bounds, in the order that is asked for. Default: as many as the
   * server gives in one answer.
   */
  readonly limit?: number
  /** Default `key`. Equal ones come in the order of their keys. */
  readonly sortBy?: SortBy
  /** Reverses the order of `sortBy`, so that the greatest comes first. Default false. */
  readonly descending?: boolean
  /** Only keys that were last written at this revision or later. Default: no bound. */
  readonly minModRevision?: number
  /** Only keys that were last written at this revision or earlier. Default: no bound. */
  readonly maxModRevision?: number
  /** Only keys that were made at this revision or later. Default: no bound. */
  readonly minCreateRevision?: number
  /** Only keys that were made at this revision or earlier. Default: no bound. */
  readonly maxCreateRevision?: number
  /** Leave out the values: they are empty. Default false. */
  readonly keysOnly?: boolean
  /** Only return how many keys there are, in `count`. Bounds and `limit` do not matter for it. Default false. */
  readonly countOnly?: boolean
}

export const sortables: ReadonlyArray<SortBy> = ['key', 'version', 'createRevision', 'modRevision', 'value']

export const bounds = ['minModRevision', 'maxModRevision', 'minCreateRevision', 'maxCreateRevision'] as const

export const rangeNames = ['revision', 'limit', 'sortBy', 'descending', 'keysOnly', 'countOnly', ...bounds] as const

/** Throws `InvalidOption` if an option cannot work. A wrong `revision` is refused by the store. */
export const checkRange = (options: RangeOptions): void => {
  // An empty page that says that there is more would lead a client round in circles.
  optional(whole())('limit', options.limit)
  optional(oneOf(...sortables))('sortBy', options.sortBy)
  for (const name of ['descending', 'keysOnly', 'countOnly'] as const) optional(flag)(name, options[name])
  for (const name of bounds) optional(whole(0))(name, options[name])
}

const revisionOrNull = (n: number | undefined): Revision | null => (n === undefined ? null : revision(n))

/** Undefined: all keys, in their order. Older servers know only that. */
const selectionOf = ({ sortBy = 'key', descending = false, ...options }: RangeOptions): Selection | undefined =>
  sortBy === 'key' && !descending && bounds.every((name) => options[name] === undefined)
    ? undefined
    : {
        sortBy,
        descending,
        minModRevision: revisionOrNull(options.minModRevision),
        maxModRevision: revisionOrNull(options.maxModRevision),
        minCreateRevision: revisionOrNull(options.minCreateRevision),
        maxCreateRevision: revisionOrNull(options.maxCreateRevision),
      }

/** The command that reads a range so. */
export const rangeCommand = (range: KeyRange, options: RangeOptions = {}): Range => {
  const { limit = null, keysOnly = false, countOnly = false } = options
  const select = countOnly ? undefined : selectionOf(options)
  return {
    _tag: 'Range',
    range,
    limit: countOnly ? 0 : limit,
    revision: revisionOrNull(options.revision),
    keysOnly,
    count: countOnly,
    ...(select !== undefined && { select }),
  }
}
