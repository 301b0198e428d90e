import { shared, type TimeSliced } from '../../../timeSlices.js'
import { joinIntoChunks, jsonPieces } from '../../../values/json.js'

const hashes = new WeakMap<object, () => TimeSliced<string>>()

/**
 * A 64-bit hash of the JSON of a slice or a query result, memoized. A page sends it on reconnecting, like an ETag. A
 * log position would not do, because permissions and code change too.
 */
export const hashPart = (part: unknown): TimeSliced<string> => {
  if (typeof part !== 'object' || part === null) return computeHash(part)
  if (!hashes.has(part)) hashes.set(part, shared(computeHash(part)))
  return hashes.get(part)!()
}

function* computeHash(part: unknown): TimeSliced<string> {
  let a = 0x811c9dc5
  let b = 0x41c6ce57
  let count = 0
  for (const text of joinIntoChunks(jsonPieces(part, 4))) {
    if (count++ > 0) yield
    for (let i = 0; i < text.length; i++) {
      const code = text.charCodeAt(i)
      a = Math.imul(a ^ code, 0x9e3779b1) ^ (b >>> 15)
      b = Math.imul(b ^ code, 0x5f356495) ^ (a >>> 13)
    }
  }
  return `${(a >>> 0).toString(36)}.${(b >>> 0).toString(36)}`
}
