import type { Patch } from 'immer'
import type { ReplicaChange } from '../../../../../src/products/store/log/replica.js'
import { headOfEntry } from '../../../../../src/values/rows/contents.js'
import { keyOfHead } from '../../../../../src/values/rows/order.js'
import type { ResolvedDue } from './options.js'
import { timeOf } from './queue.js'

/**
 * The index entries that one of these commands has removed. A later command may have recreated the row with the same
 * due time, and the index alone would not show that.
 */
export const removedBy = (
  changes: ReadonlyArray<Pick<ReplicaChange, 'patches'>>,
  entries: ReadonlyArray<string>,
  { path, field: timeField }: Pick<ResolvedDue, 'path' | 'field'>,
): ReadonlyArray<string> => {
  if (entries.length === 0) return []
  const patches = changes.flatMap((change) => change.patches()).filter((patch) => path.every((key, i) => patch.path[i] === key))
  const takesTime = (entry: string, { op, path: whole, value }: Patch): boolean => {
    const [key, field, deeper] = whole.slice(path.length)
    if (key !== keyOfHead(headOfEntry(entry))) return false
    const lacksTime = (times: unknown): boolean => ![times].flat().includes(timeOf(entry))
    if (field !== undefined) return field === timeField && deeper === undefined && lacksTime(value)
    return op === 'remove' || (op === 'replace' && lacksTime(Reflect.get(Object(value) as object, timeField)))
  }
  return entries.filter((entry) => patches.some((patch) => takesTime(entry, patch)))
}
