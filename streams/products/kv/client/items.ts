import type { KeyValue } from '../../../../src/products/kv/keyValue.js'
import { textOfKey } from '../text.js'
import type { WatchMessage } from '../transport.js'
import type { KvAnswerOf } from './asking.js'

/** A version of a key, as users see it. */
export interface KvItem<Value = Uint8Array> {
  readonly key: string
  readonly value: Value
  /** The revision that made the key. */
  readonly createRevision: number
  /** The revision that made this version. */
  readonly modRevision: number
  /** 1 for a new key; each write adds 1. */
  readonly version: number
  /** The lease that the key ends with, if it has one. */
  readonly lease?: string
}

/**
 * The result of a write: the revision that it made.
 *
 * @example
 * const { revision }: KvWritten = await client.put('a', '1')
 * await client.get('a', { revision }) // as this write left it, whatever was written since
 */
export interface KvWritten {
  readonly revision: number
}

/** The result of a delete: the number of keys that it deleted. If there was none, the revision did not change. */
export interface KvDeleted {
  readonly revision: number
  readonly deleted: number
}

/** The key did not stand at the expected revision, so nothing was done. `item` is the present one, or null. */
export interface KvConflict<Value = Uint8Array> {
  readonly _tag: 'Conflict'
  readonly item: KvItem<Value> | null
}

/** A part of a range. */
export interface KvPage<Value = Uint8Array> {
  readonly revision: number
  readonly items: ReadonlyArray<KvItem<Value>>
  /** True if the range has more keys. */
  readonly more: boolean
  /** The number of keys with the prefix, if `countOnly` asked for it. */
  readonly count?: number
}

/** The changes of one revision to the keys that are watched. */
export interface KvChanges<Value = Uint8Array> {
  readonly revision: number
  readonly events: ReadonlyArray<KvEvent<Value>>
}

/** A change of one key, as a watch emits it. */
export type KvEvent<Value = Uint8Array> =
  /** The key was created or written. `item` has its new value. */
  | { readonly _tag: 'Put'; readonly item: KvItem<Value> }
  /** A command has deleted the key, or its lease has ended. */
  | { readonly _tag: 'Delete'; readonly key: string }

export const itemOf = (kv: KeyValue): KvItem => ({ ...kv, key: textOfKey(kv.key) })

export const itemOrNull = (kv: KeyValue | null): KvItem | null => (kv === null ? null : itemOf(kv))

export const pageOf = ({ revision, kvs, more, count }: KvAnswerOf<'Ranged'>): KvPage => ({
  revision,
  items: kvs.map(itemOf),
  more,
  ...(count !== null && { count }),
})

export const changesOf = ({ revision, events }: WatchMessage): KvChanges => ({
  revision,
  events: events.map((event) =>
    event._tag === 'Put' ? { _tag: 'Put', item: itemOf(event.kv) } : { _tag: 'Delete', key: textOfKey(event.key) },
  ),
})
