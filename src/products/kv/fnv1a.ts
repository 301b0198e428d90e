import type { Key } from '../service/key.js'

/** A quick hash of a key, for caches and filters. It is never stored. */
export const fnv1a = (key: Key): number => {
  let hash = 0x811c9dc5
  for (let i = 0; i < key.length; i++) hash = Math.imul(hash ^ key.charCodeAt(i), 0x01000193)
  return hash >>> 0
}
