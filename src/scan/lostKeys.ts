import { fieldsOf, isPlainRecord, lacks, partAt } from './fields.js'

/** The keys that a value loses on its way through a codec. */
export interface LostKeys {
  readonly count: number
  /** The first few paths, such as `users.*.phone`. */
  readonly paths: ReadonlyArray<string>
}

interface Rules {
  /** A path shows only the keys that the seed has too, and the lost field. Users may have chosen the other keys. */
  readonly seed: unknown
  /** The top-level fields that the leader itself adds or puts back. */
  readonly exempt: ReadonlyArray<string>
  /** True: an object that also gains a key is being converted, and its former keys are meant to go. */
  readonly allowsRenames: boolean
}

const maxPaths = 8

/** The seed does not show the dictionaries inside a row. So a key such as an address is hidden by its form. */
const fieldName = /^[\p{L}_$][\p{L}\d_$-]{0,31}$/u

/** The keys of `before` that `after` lacks at the same place. The items that an array loses count too. */
export const lostKeys = (before: unknown, after: unknown, { seed, exempt, allowsRenames }: Rules): LostKeys => {
  const paths = new Set<string>()
  let count = 0
  const lose = (path: string, keys = 1): void => {
    count += keys
    if (paths.size < maxPaths) paths.add(path)
  }
  const visit = (from: unknown, to: unknown, inSeed: unknown, path: string): void => {
    if (Array.isArray(from) && Array.isArray(to) && from.length > to.length) lose(`${path}*`, from.length - to.length)
    if (Array.isArray(from) && Array.isArray(to) && from.length === to.length)
      for (const [i, item] of from.entries()) visit(item, to[i], partAt(inSeed, 0), `${path}*.`)
    if (!isPlainRecord(from) || !isPlainRecord(to)) return
    const counts = (key: string): boolean => path !== '' || !exempt.includes(key)
    const isRenamed = allowsRenames && Object.keys(to).some((key) => lacks(from, key) && counts(key))
    const isDictionary = isPlainRecord(inSeed) && fieldsOf(inSeed).length === 0
    for (const [key, part] of Object.entries(from)) {
      const partOfSeed = partAt(inSeed, key)
      if (!lacks(to, key)) visit(part, to[key], partOfSeed, `${path}${partOfSeed === undefined ? '*' : key}.`)
      else if (part !== undefined && !isRenamed && counts(key)) lose(path + (isDictionary || !fieldName.test(key) ? '*' : key))
    }
  }
  visit(before, after, seed, '')
  return { count, paths: [...paths] }
}
