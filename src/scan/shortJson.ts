import { isObjectLiteral } from '../records.js'

const maxDepth = 256
/** About the length of a number with its comma. */
const partLength = 8

/** True for a value that JSON gives back exactly, in about `maxLength` bytes. It visits no more of a long value. */
export const isShortJson = (root: unknown, maxLength = 1_024): boolean => isJsonWithin(root, maxLength, partLength, false)

/** True for each value that has at most `maxBytes` as JSON, and some longer ones. JSON may drop what is `undefined`. */
export const mayFitAsJson = (root: unknown, maxBytes: number): boolean => root === undefined || isJsonWithin(root, maxBytes, 1, true)

const isJsonWithin = (root: unknown, maxLength: number, lengthOfPart: number, dropsUndefined: boolean): boolean => {
  let left = maxLength
  const fits = (value: unknown, depth = 0): boolean => {
    left -= lengthOfPart + (typeof value === 'string' ? value.length : 0)
    if (left < 0 || depth > maxDepth) return false
    if (typeof value === 'number') return Number.isFinite(value) && !Object.is(value, -0)
    if (Array.isArray(value)) return value.length < left && Array.from(value).every((item) => fits(item, depth + 1))
    if (!isObjectLiteral(value)) return value === null || typeof value === 'string' || typeof value === 'boolean'
    return Object.keys(value).every((key) => (dropsUndefined && value[key] === undefined) || (fits(key) && fits(value[key], depth + 1)))
  }
  return fits(root)
}
