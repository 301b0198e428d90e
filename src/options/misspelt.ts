import { InvalidOption } from './invalidOption.js'

/** Each is an option of one function, and near an option of another. A program may give both the same object. */
const ofOthers = ['group', 'groups', 'maxBatchBytes', 'maxWatchBytes']

/** Settings that came after 0.6.0. A near miss only warns, because a program may have a key such as `lastReads`. */
export const addedSettings: ReadonlyArray<string> = ['fastReads', 'tolerateSlowness']

/**
 * Throws for a name that is near a known one, if that one is left out. Other names may belong to the caller, who
 * spreads a larger object into the options. `path` begins the name in the error.
 */
export const checkSpelling = (options: object, known: ReadonlyArray<string>, path = ''): void => {
  const mistake = findMisspelling(
    options,
    known.filter((name) => !addedSettings.includes(name)),
    path,
  )
  if (mistake !== null) throw mistake
}

/** The error for the first name that is near a known one, or null. */
export const findMisspelling = (options: object, known: ReadonlyArray<string>, path = ''): InvalidOption | null => {
  for (const name of Object.keys(options)) {
    if (known.includes(name) || ofOthers.includes(name)) continue
    const meant = known.find((one) => !(one in options) && isMeant(one, name))
    if (meant !== undefined) return new InvalidOption(path + name, `is not an option: did you mean ${meant}?`)
  }
  return null
}

/** True if `name` looks like a misspelling of `known`. */
export const isMeant = (known: string, name: string): boolean => known === `${name}Ms` || isNear(name.toLowerCase(), known.toLowerCase())

/**
 * True if they differ in one letter, or in the order of two. Another letter makes another word of a short name: `host`
 * is no mistake for `lost`.
 */
const isNear = (name: string, known: string): boolean => {
  let same = 0
  while (same < name.length && name[same] === known[same]) same++
  const [a, b] = [name.slice(same), known.slice(same)]
  const isSwapped = a[0] === b[1] && a[1] === b[0] && a.slice(2) === b.slice(2)
  return a === b || isSwapped || a === b.slice(1) || (known.length > 4 && (a.slice(1) === b || a.slice(1) === b.slice(1)))
}
