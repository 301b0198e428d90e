import type { Base } from './base.js'
import { pastSizeOfAll } from './edit.js'
import { heldIn } from './history.js'
import type { Key } from '../service/key.js'
import type { KeyValue } from './keyValue.js'
import { Layer } from './layer.js'
import { byString } from '../service/order.js'
import { PersistentTree } from '../service/persistentTree.js'
import { headRevision } from './query.js'
import type { Draft, KvStore } from './store.js'
import { emptyTree } from './tree.js'

/*
 * A store whose keys are on a disk has them in layers: a base on the disk, and the changes since then in memory. When
 * these are written out, `beginLayer` separates them from later changes. When the base has them, `withBase` forgets
 * them.
 */

/** The same store. Later changes form a layer of their own. */
export const beginLayer = (store: KvStore): KvStore => ({ ...store, keys: PersistentTree.of(new Layer(store.keys)) })

/**
 * The same store, with `base` in place of everything that was there when its last layer began. The base must have the
 * keys and the history of that moment, and no later ones.
 */
export const withBase = (store: KvStore, base: Base): KvStore => {
  const keys = store.keys.copy()
  return {
    ...store,
    keys: PersistentTree.of(keys instanceof Layer ? keys.over(base.keysAt(base.revision)) : keys),
    history: heldIn(store.history, base),
    checkpoints: store.checkpoints.filter(({ revision }) => revision > base.revision),
  }
}

/**
 * Replaces what a draft has in memory by `base`. That has all of its revisions, and its pending changes as the
 * beginning of the next one. Null: only by nothing, while its keys are being read.
 */
export const putUnder = (draft: Draft, base: Base | null): void => {
  const keys = base === null ? emptyTree<Key, KeyValue>(byString) : new Layer(base.keysAt(headRevision(draft)))
  draft.keys = PersistentTree.of(keys, true)
  if (base !== null) draft.history = { ...heldIn(draft.history, base), bytes: draft.history.bytes + pastSizeOfAll(draft.pending) }
  draft.pending = []
  draft.checkpoints = []
}
