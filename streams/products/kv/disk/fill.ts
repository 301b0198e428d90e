import { setImmediate as nextTurn } from 'node:timers/promises'
import { either } from 'fp-ts'
import type { Base } from '../../../../src/products/kv/base.js'
import type { Edit } from '../../../../src/products/kv/edit.js'
import { editsAt } from '../../../../src/products/kv/history.js'
import { nextRevision, revision } from '../../../../src/products/kv/ids.js'
import { beginLayer, putUnder, withBase } from '../../../../src/products/kv/layers.js'
import type { KvLimits } from '../../../../src/products/kv/limits.js'
import { readStore, readVersion, type SnapshotError } from '../../../../src/products/kv/snapshot.js'
import type { SnapshotPart } from '../../../../src/products/kv/snapshotReading.js'
import type { KvStore } from '../../../../src/products/kv/store.js'
import { term } from '../../../../src/raft/ids.js'
import type { SnapshotFile } from './snapshotFile.js'
import { tablesOf } from './tables.js'
import type { WrittenStore } from './writtenStore.js'

/** A transaction for each part would write the same pages again and again. A larger file has more such pages. */
const partsPerWrite = (partsSoFar: number): number => Math.min(32, Math.max(4, partsSoFar / 8))

/**
 * Reads a snapshot into an empty database, and gives its store. Only a few parts of it are in memory at a time.
 * `onProgress` hears how much was read, from 0 to 1.
 */
export const fill = async (
  written: WrittenStore,
  snapshot: SnapshotFile,
  limits: Partial<KvLimits>,
  onProgress: (part: number) => void,
): Promise<either.Either<SnapshotError, KvStore>> => {
  const version = readVersion(snapshot)
  if (either.isLeft(version)) return version
  const reading = readStore(snapshot, version.right, limits)
  let base: Base | null = null
  let step = reading.next()
  for (let n = 1, lastWrite = 0; step.done !== true; step = reading.next(), n++) {
    const beginsHistory = base === null && step.value.hasAllKeys
    if (beginsHistory || n - lastWrite >= partsPerWrite(lastWrite)) {
      lastWrite = n
      base = await writePart(written, step.value, base)
      putUnder(step.value.draft, base)
    }
    onProgress(snapshot.progress)
    await nextTurn()
  }
  if (either.isLeft(step.value)) return step.value
  const store = step.value.right
  const last = await written.write({ store, tables: tablesOf(store), term: term(0), edits: editsAfter(store, base!) })
  return either.right(withBase(beginLayer(store), last))
}

/** Writes what was read. Gives the base that has it; null until it has all keys with which the history begins. */
const writePart = async (written: WrittenStore, { draft, hasAllKeys }: SnapshotPart, base: Base | null): Promise<Base | null> => {
  if (base !== null) return written.writeChanges(editsAfter(draft, base), draft.revision)
  const first = await written.writeVersions([...draft.keys.copy().values()], revision(draft.compactRevision - 1))
  return hasAllKeys ? first : null
}

const editsAfter = ({ history, revision: last, pending }: KvStore, base: Base): ReadonlyArray<Edit> => {
  const edits: Edit[] = []
  for (let r = nextRevision(base.revision); r <= last; r = nextRevision(r)) edits.push(...editsAt(history, r))
  return [...edits, ...pending]
}
