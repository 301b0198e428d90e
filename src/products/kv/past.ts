import type { Edit } from './edit.js'
import { editsAt, type History } from './history.js'
import { type Revision, revision } from './ids.js'
import { contains, type Key, type KeyRange } from '../service/key.js'
import type { KeyValue } from './keyValue.js'
import type { Compacted, FutureRevision } from './result.js'
import { Layer } from './layer.js'
import type { PersistentTree } from '../service/persistentTree.js'
import type { SortedTree } from '../service/sortedMap.js'

/** All keys as they were right after a revision: a tree that shares most of its nodes with the present one. */
export interface Checkpoint {
  readonly revision: Revision
  readonly keys: SortedTree<Key, KeyValue>
}

/** The fewest changes between two checkpoints. A read of the past undoes at most about so many. */
export const checkpointChanges = 16_384

/** The keys of every revision that is kept. */
export interface KeyVersions {
  readonly revision: Revision
  readonly compactRevision: Revision
  readonly keys: PersistentTree<Key, KeyValue>
  /** Changes that are in `keys` but not yet part of a revision. */
  readonly pending: ReadonlyArray<Edit>
  readonly history: History
  /** In order of revision. */
  readonly checkpoints: ReadonlyArray<Checkpoint>
}

export const unreadable = ({ revision, compactRevision }: KeyVersions, r: Revision): Compacted | FutureRevision | null => {
  if (r < compactRevision) return { _tag: 'Compacted', compactRevision }
  return r > revision ? { _tag: 'FutureRevision', revision } : null
}

/**
 * The keys of a range as they were right after revision `at`; other keys may be of any revision. It starts at the
 * nearest checkpoint and undoes the later changes, newest first. A version that a base has is returned at once.
 */
export const stateAt = (versions: KeyVersions, at: Revision, range: KeyRange): SortedTree<Key, KeyValue> => {
  const { base } = versions.history
  if (base !== null && at <= base.revision) return new Layer(base.keysAt(at))
  const nearest = versions.checkpoints.find((checkpoint) => checkpoint.revision >= at)
  let keys = nearest === undefined ? versions.keys.copy() : nearest.keys.clone()
  const undoAll = (edits: ReadonlyArray<Edit>) => {
    for (let i = edits.length - 1; i >= 0; i--) {
      const edit = edits[i]!
      if (edit._tag === 'Sweep') keys = edit.before.clone()
      else if (!contains(range, edit.key)) continue
      else if (edit.prevKv === null) keys.delete(edit.key)
      else keys.set(edit.key, edit.prevKv)
    }
  }
  if (nearest === undefined) undoAll(versions.pending)
  for (let r = (nearest ?? versions).revision; r > at; r = revision(r - 1)) undoAll(editsAt(versions.history, r))
  return keys
}
