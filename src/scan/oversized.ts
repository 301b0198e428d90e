import { isPlainRecord, partAt } from '../records.js'

/** A shorter change is not worth a warning. */
const minBytes = 16_384
const maxFactor = 20
/** About the length of a patch without its key and its value. */
const patchBytes = 40

/** True if `bytes` is far more than the difference of two values needs, apart from the order of their keys. */
export const isOversized = (bytes: number, before: unknown, after: unknown): boolean => {
  if (bytes < minBytes) return false
  let left = bytes / maxFactor
  const isSmall = (from: unknown, to: unknown, key: string): boolean => {
    if (from === to) return true
    left -= patchBytes + key.length + (typeof to === 'string' ? to.length : 0)
    if (left < 0) return false
    if (Array.isArray(to)) {
      left -= Array.isArray(from) ? patchBytes * Math.max(0, from.length - to.length) : 0
      return left >= 0 && to.every((item, i) => isSmall(partAt(from, i), item, ''))
    }
    if (!isPlainRecord(to)) return typeof to !== 'object' || to === null
    return Object.keys({ ...(isPlainRecord(from) && from), ...to }).every((field) => isSmall(partAt(from, field), partAt(to, field), field))
  }
  return isSmall(before, after, '')
}
