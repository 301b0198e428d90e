/*
 * A reducer that looks up a user's id in a record gets `Object.prototype` for the id `__proto__`, and `Object` for the
 * id `constructor`. What it then writes would change every object of the process. `inheritedNames.ts` prevents that for
 * the names that a command holds. This is for a name that the reducer computes, and for the entries of former releases.
 */

const shared: ReadonlyArray<object> = [Object.prototype, Array.prototype, Object, Array]

/** Runs a reducer, and takes back the properties that it has added to these objects. Then it throws, if `mayThrow`. */
export const withoutPollution = <T>(reduce: () => T, mayThrow: boolean, advice = useTable): T => {
  const before = shared.map(Object.keys)
  let result: T
  try {
    result = reduce()
  } catch (error) {
    removeAdded(before)
    throw error
  }
  if (removeAdded(before) > 0 && mayThrow) throw new Error(`The reducer wrote to a prototype, through an id such as __proto__. ${advice}`)
  return result
}

/** Returns the number of properties that it has removed. */
const removeAdded = (before: ReadonlyArray<ReadonlyArray<string>>): number => {
  let count = 0
  shared.forEach((object, i) => {
    for (const key of Object.keys(object)) if (!before[i]!.includes(key) && Reflect.deleteProperty(object, key)) count++
  })
  return count
}

const useTable = 'Keep ids that users choose in a table.'
