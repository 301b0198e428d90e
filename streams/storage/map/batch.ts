import type { RecordRange, RecordWrite } from '../records/records.js'
import type { KeyRange, MapBatch } from './orderedMap.js'

/** The key of a record in a map. Collations ignore spaces and signs, or order them in ways of their own. */
export const keyInMap = (key: string): string => key.replaceAll(' ', '').replace('~', 'z')

export const rangeInMap = ({ from, to }: RecordRange): KeyRange => ({ from: keyInMap(from), to: keyInMap(to) })

/** Changes that follow each other, as removals and then rows. So a map needs only one statement for each of the two. */
export const batchOf = (changes: ReadonlyArray<RecordWrite>): Pick<MapBatch, 'remove' | 'put'> => {
  const remove: KeyRange[] = []
  const rows = new Map<string, Uint8Array>()
  for (const change of changes) {
    if (change._tag === 'Put') rows.set(keyInMap(change.key), change.record)
    else {
      const range = rangeInMap(change.range)
      remove.push(range)
      for (const key of rows.keys()) if (range.from <= key && key < range.to) rows.delete(key)
    }
  }
  return { remove, put: Array.from(rows, ([key, value]) => ({ key, value })) }
}
