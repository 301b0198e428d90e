import { fnv1a } from '../../../../src/products/kv/fnv1a.js'
import type { Key } from '../../../../src/products/service/key.js'

/** A set of keys that may say yes for a key that it lacks, and never says no for one that it has. */
export class BloomFilter {
  private readonly words: Uint32Array

  constructor(bytes: number) {
    this.words = new Uint32Array(Math.max(1, Math.floor(bytes / 4)))
  }

  add(key: Key): void {
    const hash = fnv1a(key)
    this.words[hash % this.words.length]! |= bitsOf(hash)
  }

  mayHave(key: Key): boolean {
    const hash = fnv1a(key)
    return (bitsOf(hash) & ~this.words[hash % this.words.length]!) === 0
  }
}

/**
 * A filter for the keys of a snapshot of this size. Without it, searches for absent keys are about a third of the work
 * of filling a database. Its 64 MiB at most are enough for some thirty million keys.
 */
export const filterFor = (snapshotBytes: number): BloomFilter => new BloomFilter(Math.min(snapshotBytes / 32, 64 << 20))

/** Three bits of one word, so that a key costs one access to the memory. */
const bitsOf = (hash: number): number => {
  const mixed = Math.imul(hash, 0x9e3779b1)
  return (1 << (mixed >>> 27)) | (1 << (mixed >>> 22)) | (1 << (mixed >>> 17))
}
