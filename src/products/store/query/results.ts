import type { Search } from './tracking.js'
import { hasPlainPrototype } from '../../../options/kind.js'
import { isRecord, type State } from '../../../values/state.js'
import { fromJson, toJson } from '../../../values/json.js'

/*
 * The results of queries, as parts of a page's state. The name of such a part is the key of its query:
 *
 *   /["board",{"status":"open","team":"acme"}]
 */

/**
 * A value of `query$`. Only `Live` and `Stored` have a `value`, so you cannot mistake a loading result for an empty
 * one.
 *
 * @example
 * const textOf = (count: QueryResult<number>) => (count._tag === 'Refused' ? count.message : (count.value ?? 'Loading…'))
 */
export type QueryResult<Value> =
  | { readonly _tag: 'Loading'; readonly value?: undefined }
  /** It follows the store, and is of the same place in the log as all else that is shown here. */
  | { readonly _tag: 'Live'; readonly value: Value }
  /** The last value that a server has sent. It may be old: the page is offline, or waits for a newer one. */
  | { readonly _tag: 'Stored'; readonly value: Value }
  | QueryRefused

/** A query that has no value. It is still followed, and becomes `Live` when the reason ends. */
export interface QueryRefused {
  readonly _tag: 'Refused'
  /**
   * `Denied`: `allow` has refused, or the server refuses the page or its token. `Invalid`: the arguments do not fit, or
   * `after` is not a cursor of this query. `Unknown`: the server has no such query. `OtherVersion`: the page was built
   * for another version of the store. `TooMany` and `TooLarge`: a limit of the page. `Failed`: a page has a user and
   * the query lacks `allow`, a function of the query has thrown, or the result is not JSON. `onTrouble` of `serveStore`
   * then has the error.
   */
  readonly reason: 'Denied' | 'Invalid' | 'Unknown' | 'OtherVersion' | 'TooMany' | 'TooLarge' | 'Failed'
  readonly message: string
  readonly value?: undefined
}

export const loadingResult: QueryResult<never> = Object.freeze({ _tag: 'Loading' })

const maxMessageLength = 1_000

export const refuseQuery = (reason: QueryRefused['reason'], message: string): QueryRefused =>
  Object.freeze({ _tag: 'Refused', reason, message: message.slice(0, maxMessageLength) })

/** A result as a server sends it. */
export type WireResult = PackedResult | QueryRefused | typeof barrierPassed

/**
 * The name of a built-in query, whose argument is a number that the page has not used. A server answers it after a
 * ReadIndex (thesis §6.4), so all results from then on have what was committed before.
 */
export const readBarrier = 'rxraft/linearizable'

/** It has no sources, so no page stores it. */
export const barrierPassed = { _tag: 'Live', value: null } as const

export interface PackedResult {
  /** It has `PackedRows` in the place of each selection. */
  readonly value?: unknown
  readonly sources: ReadonlyArray<RowSource>
  /** True if a field of the value was undefined, as after a `get` that has found nothing. */
  readonly hasGap?: true
}

export const hasValue = (result: WireResult): result is PackedResult => 'sources' in result

/** A place in a value that has a selection, or a row that `get` has found. */
export interface RowSource {
  readonly at: ReadonlyArray<string | number>
  /** Null: a selection that the page cannot repeat. */
  readonly search: Search | null
}

export interface PackedRows {
  readonly keys: ReadonlyArray<string>
  readonly rows: ReadonlyArray<unknown>
  readonly next: string | null
}

/** The same for equal arguments, whatever the order of their fields. */
export const queryKey = (name: string, args: unknown): string => `/${toJson(args === undefined ? [name] : [name, canonicalize(args)])}`

/** No slice has a slash in its name. */
export const isQueryKey = (name: string): boolean => name.startsWith('/')

/** A page's state without the results. */
export const slicesIn = (parts: State): State => Object.fromEntries(Object.entries(parts).filter(([name]) => !isQueryKey(name)))

/** Null if the text is not a key. */
export const parseQueryKey = (key: string): { readonly name: string; readonly args: unknown } | null => {
  try {
    const [name, args] = fromJson(key.slice(1)) as ReadonlyArray<unknown>
    return isQueryKey(key) && typeof name === 'string' ? { name, args } : null
  } catch {
    return null // Not JSON, or no list.
  }
}

/** Sorts the fields of all objects, and drops those that are undefined. So equal values get the same JSON. */
export const canonicalize = (value: unknown): unknown => {
  if (Array.isArray(value)) return value.map(canonicalize)
  if (!isRecord(value) || !hasPlainPrototype(value)) return value
  const names = Object.keys(value).filter((name) => value[name] !== undefined)
  return Object.fromEntries(names.sort().map((name) => [name, canonicalize(value[name])]))
}

/**
 * The part of a page's state that lists which of the results removed last are no longer checked by `allow`. The page
 * has left them, but may have come back to one that was still in flight.
 */
export const uncheckedKey = '/'
