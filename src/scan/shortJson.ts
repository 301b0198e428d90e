import { isPlainRecord } from './fields.js'

const maxLength = 1_024
/** About the length of a number with its comma. */
const partLength = 8

/** True for a value that JSON gives back exactly, in about a kilobyte at most. It visits no more of a long value. */
export const isShortJson = (root: unknown): boolean => {
  let left = maxLength
  const fits = (value: unknown): boolean => {
    left -= partLength + (typeof value === 'string' ? value.length : 0)
    if (left < 0) return false
    if (typeof value === 'number') return Number.isFinite(value) && !Object.is(value, -0)
    if (Array.isArray(value)) return value.length < left && Array.from(value).every(fits)
    if (!isPlainRecord(value)) return value === null || typeof value === 'string' || typeof value === 'boolean'
    return value.constructor?.name === 'Object' && Object.keys(value).every((key) => fits(key) && fits(value[key]))
  }
  return fits(root)
}
