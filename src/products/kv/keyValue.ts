import type { LeaseId, Revision } from './ids.js'
import type { Key } from '../service/key.js'

/** A version of a key, in etcd's words. Immutable: do not write into `value`. */
export interface KeyValue {
  readonly key: Key
  readonly value: Uint8Array
  /** The revision that made the key, after it was last absent. */
  readonly createRevision: Revision
  /** The revision that made this version. */
  readonly modRevision: Revision
  /** 1 for a new key; each write adds 1. It starts again after a delete. */
  readonly version: number
  /** The lease that it ends with. Left out: none. */
  readonly lease?: LeaseId
}

/** The change of a key by one command. All changes of a command have the same revision. */
export type KeyChange =
  | { readonly _tag: 'Put'; readonly revision: Revision; readonly key: Key; readonly kv: KeyValue; readonly prevKv: KeyValue | null }
  | { readonly _tag: 'Delete'; readonly revision: Revision; readonly key: Key; readonly kv: null; readonly prevKv: KeyValue }

/** A change without the version that it replaced. */
export type Write = Pick<KeyChange, 'key' | 'kv'>

export const deleteAt = (revision: Revision, prevKv: KeyValue): KeyChange => ({
  _tag: 'Delete',
  revision,
  key: prevKv.key,
  kv: null,
  prevKv,
})

/**
 * The approximate overhead of a version beside its own bytes: an object, its slot in a tree, and the header of its
 * value.
 */
export const overheadBytes = 200

/** An estimate of the memory that a version takes, the same on every server. */
export const sizeOf = (kv: KeyValue): number => overheadBytes + kv.key.length + kv.value.length

/** The bytes that only the history keeps alive after a change: the replaced version. */
export const pastSizeOf = (change: KeyChange): number => overheadBytes + (change.prevKv === null ? 0 : sizeOf(change.prevKv))

/** An estimate of the memory that a change takes, with both versions. */
export const sizeOfChange = (change: KeyChange): number => pastSizeOf(change) + (change.kv === null ? 0 : sizeOf(change.kv))
