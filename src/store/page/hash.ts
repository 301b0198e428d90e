import { shared, type TimeSliced } from '../../service/timeSlices.js'
import { joined, piecesOf } from '../values/json.js'

const hashes = new WeakMap<object, () => TimeSliced<string>>()

/**
 * The hash of a part of a page's state: 64 bits of its JSON. A page shows it in place of a position, because rights and
 * code change too. It is computed once for each value.
 */
export const hashing = (part: unknown): TimeSliced<string> => {
  if (typeof part !== 'object' || part === null) return hashingAnew(part)
  if (!hashes.has(part)) hashes.set(part, shared(hashingAnew(part)))
  return hashes.get(part)!()
}

function* hashingAnew(part: unknown): TimeSliced<string> {
  let a = 0x811c9dc5
  let b = 0x41c6ce57
  let count = 0
  for (const text of joined(piecesOf(part, 4))) {
    if (count++ > 0) yield
    for (let i = 0; i < text.length; i++) {
      const code = text.charCodeAt(i)
      a = Math.imul(a ^ code, 0x9e3779b1) ^ (b >>> 15)
      b = Math.imul(b ^ code, 0x5f356495) ^ (a >>> 13)
    }
  }
  return `${(a >>> 0).toString(36)}.${(b >>> 0).toString(36)}`
}
