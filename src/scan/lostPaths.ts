import { fieldsOf, isPlainRecord, lacks, partAt } from '../records.js'

const maxPaths = 8

/** The seed does not show the dictionaries inside a row. So a key such as an address is hidden by its form. */
const fieldName = /^[\p{L}_$][\p{L}\d_$-]{0,31}$/u

/**
 * The first few keys of `before` that `after` lacks at the same place, as paths such as `users.*.phone`. The items that
 * an array loses count too, and so do the parts of what has become null. A path shows only the lost field and the keys
 * of the seed, because users may choose the others.
 */
export const lostPaths = (before: unknown, after: unknown, seed?: unknown): ReadonlyArray<string> => {
  const paths = new Set<string>()
  const visit = (from: unknown, to: unknown, inSeed: unknown, path: string): void => {
    if (paths.size >= maxPaths) return
    if (Array.isArray(from) && Array.isArray(to) && from.length > to.length) paths.add(`${path}*`)
    if (Array.isArray(from) && Array.isArray(to) && from.length <= to.length)
      for (const [i, item] of from.entries()) visit(item, to[i], partAt(inSeed, 0), `${path}*.`)
    if (to === null && Object.keys(from ?? {}).length > 0 && typeof from === 'object') paths.add(`${path}*`)
    if (!isPlainRecord(from) || !isPlainRecord(to)) return
    const isDictionary = isPlainRecord(inSeed) && fieldsOf(inSeed).length === 0
    for (const [key, part] of Object.entries(from)) {
      const partOfSeed = partAt(inSeed, key)
      if (!lacks(to, key)) visit(part, to[key], partOfSeed, `${path}${partOfSeed === undefined ? '*' : key}.`)
      else if (part !== undefined) paths.add(path + (isDictionary || !fieldName.test(key) ? '*' : key))
    }
  }
  visit(before, after, seed, '')
  return [...paths].slice(0, maxPaths)
}
