import { fnv1a } from '../../../../src/products/kv/fnv1a.js'
import { type Revision, revision } from '../../../../src/products/kv/ids.js'
import type { Key } from '../../../../src/products/service/key.js'
import type { BloomFilter } from './bloomFilter.js'
import { numberIn, positionOf, revisionIn } from './rowKeys.js'

/** They take 1 MiB, outside the heap. */
const slots = 65_536

/**
 * What the writer of a file knows of its keys, and so saves a search in `versions`. Every write of a key replaces its
 * slot. So a slot that still leads to that key leads to its newest change.
 */
export class WrittenKeys {
  private readonly hashes = new Uint32Array(slots)
  /** 0: the slot is empty. */
  private readonly revisions = new Float64Array(slots)
  private readonly numbers = new Uint32Array(slots)

  /** With a `filter` the file must be empty. */
  constructor(private readonly filter?: BloomFilter) {}

  add(key: Key, position: Buffer): void {
    const hash = fnv1a(key)
    this.hashes[hash % slots] = hash
    this.revisions[hash % slots] = revisionIn(position)
    this.numbers[hash % slots] = numberIn(position)
    this.filter?.add(key)
  }

  /** False only if the file has no version of the key. */
  mayHave(key: Key): boolean {
    return this.filter?.mayHave(key) ?? true
  }

  /** The position of the newest change of a key with this hash, if it is known and not after revision `at`. */
  newest(key: Key, at: Revision): Buffer | null {
    const hash = fnv1a(key)
    const r = revision(this.revisions[hash % slots]!)
    return this.hashes[hash % slots] === hash && r > 0 && r <= at ? positionOf(r, this.numbers[hash % slots]!) : null
  }
}
