import type { Key } from '../../../../src/products/service/key.js'
import { byString } from '../../../../src/products/service/order.js'
import { emptyTree } from '../../../../src/products/kv/tree.js'
import type { SortedTree } from '../../../../src/products/service/sortedMap.js'
import { endOfGroup, lowestOfGroup } from './rowKeys.js'

/** Long keys that begin alike. Their rows are in no order, so all are read before the first is visited. */
export interface LongKeyGroup {
  readonly lowest: Key
  readonly rows: SortedTree<Key, Buffer>
  /** The rows from here to `end` are not read yet. Null: all are. */
  unread: Buffer | null
  readonly end: Buffer
}

/** The groups of one revision that are being read, in time slices, and the last whole one, for its next page. */
export class LongKeyGroups {
  private readonly groups = new Map<Key, LongKeyGroup>()

  of(name: Buffer): LongKeyGroup {
    const lowest = lowestOfGroup(name)
    const group = this.groups.get(lowest) ?? { lowest, rows: emptyTree<Key, Buffer>(byString), unread: name, end: endOfGroup(name) }
    this.groups.set(lowest, group)
    return group
  }

  finish(group: LongKeyGroup): void {
    for (const other of this.groups.values()) if (other !== group && other.unread === null) this.groups.delete(other.lowest)
    group.unread = null
  }
}
