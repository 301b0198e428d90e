import type { Base } from '../../../src/products/kv/base.js'
import type { Key, Revision } from '../../../src/products/kv/index.js'
import { contains } from '../../../src/products/service/key.js'
import { type KeyChange, type KeyValue, pastSizeOf } from '../../../src/products/kv/keyValue.js'
import { byString } from '../../../src/products/service/order.js'
import { emptyTree } from '../../../src/products/kv/tree.js'
import type { Rest, Visit } from '../../../src/products/service/sortedMap.js'

/**
 * A base that makes each answer from all changes that there ever were. It treats a few keys as a disk treats millions:
 * it rests between any two, a page has one change, and a delete of two keys is a sweep.
 */
export const memoryBase = (changes: ReadonlyArray<KeyChange>, revision: Revision): Base => {
  const pagesAt = (r: Revision) => changes.filter(({ revision }) => revision === r).map((change) => [change])
  return {
    revision,
    sweepsFromBytes: 400,
    keysAt: (at) => {
      const keys = emptyTree<Key, KeyValue>(byString)
      for (const { revision, key, kv } of changes) {
        if (revision > at) break
        if (kv === null) keys.delete(key)
        else keys.set(key, kv)
      }
      const walk = (low: Key, high: Key, visit: Visit<Key, KeyValue>, rest: Rest<Key>) =>
        keys.forRange(low, high, false, (key, kv) => (key > low ? rest(key) : undefined) ?? visit(key, kv))
      return Object.assign(keys, { walk })
    },
    changesAt: (r, range) => pagesAt(r).map((page) => page.filter(({ key }) => contains(range, key))),
    writesAt: (r) => ({ count: pagesAt(r).length, pages: pagesAt(r) }),
    pastBytesBefore: (r) => changes.reduce((sum, change) => (change.revision < r ? sum + pastSizeOf(change) : sum), 0),
  }
}
