import type { Observable } from 'rxjs'

/**
 * A database that keeps records in the order of their keys, and makes several changes as one. IndexedDB and LevelDB
 * are such databases.
 */
export interface Records {
  /** The record at each key; undefined where there is none. */
  get(keys: ReadonlyArray<string>): Observable<ReadonlyArray<unknown>>
  /** The records of a range, in order. */
  within(range: RecordRange): Observable<ReadonlyArray<unknown>>
  /** Makes all changes, one after another, or none. Completes when they would survive a power loss. */
  change(changes: ReadonlyArray<RecordWrite>): Observable<never>
}

/** The keys from `from` on and before `to`. */
export interface RecordRange {
  readonly from: string
  readonly to: string
}

export type RecordWrite =
  { readonly _tag: 'Put'; readonly key: string; readonly record: Uint8Array } | { readonly _tag: 'Remove'; readonly range: RecordRange }

export const remove = (range: RecordRange): RecordWrite => ({ _tag: 'Remove', range })

/*
 * The keys of a server: `state`, `runs`, an entry of the log by its index, and a piece of a snapshot by its ref and
 * its first byte. Every number has 16 digits, so keys and numbers have one order.
 */

const digits = (n: number): string => String(n).padStart(16, '0')

export const entryKey = (index: number): string => `entry ${digits(index)}`
export const pieceKey = (ref: number, offset: number): string => `piece ${digits(ref)} ${digits(offset)}`

/** The entries from `from` on, or those from `from` on and before `to`. */
export const entries = (from: number, to?: number): RecordRange => ({
  from: entryKey(from),
  to: to === undefined ? 'entry~' : entryKey(to),
})
/** The snapshots from `from` on, or those from `from` on and before `to`. */
export const snapshots = (from: number, to?: number): RecordRange => ({
  from: pieceKey(from, 0),
  to: to === undefined ? 'piece~' : pieceKey(to, 0),
})
