import type { State } from '../values/state.js'
import { unlessThrown } from '../thrown.js'
import { partAt } from '../records.js'
import { mapPairs, missingIn, without } from '../pairs.js'

/** Each name costs a run of the codec. Further ones count as unknown, which loses nothing. */
const maxTriedNames = 16

/**
 * `stored` without the fields that the codec converts, as in a rename. A field that `written` lacks counts as converted
 * if its object has gained something, and if that object comes out otherwise without the field. `rewrite` decodes and
 * encodes, and may throw.
 */
export const withoutConverted = (stored: unknown, written: unknown, rewrite: (json: unknown) => unknown): unknown => {
  const omit = (isOmitted: (name: string, object: State) => boolean): unknown =>
    mapPairs(stored, written, (own, object, depth) => {
      const missing = missingIn(object, own)
      const candidates = missing.length > 0 && hasGained(own, object) ? missing : []
      return without(
        own,
        candidates.filter((key) => isOmitted(`${depth} ${key}`, object)),
      )
    })
  const writesSame = (json: unknown): boolean =>
    haveSameJson(
      unlessThrown(() => rewrite(json)),
      written,
    )
  /** The objects of `written` that do not depend on the fields of this name. */
  const unaffectedBy = (name: string): ReadonlySet<State> => {
    const objects = new Set<State>()
    mapPairs(
      written,
      unlessThrown(() => rewrite(omit((other) => other === name))),
      (object, other) => {
        if (haveSameJson(object, other)) objects.add(object)
        return object
      },
    )
    return objects
  }

  const names = new Set<string>()
  const withoutAll = omit((name) => {
    names.add(name)
    return true
  })
  if (names.size === 0 || writesSame(withoutAll)) return stored
  const unaffected = new Map([...names].slice(0, maxTriedNames).map((name) => [name, unaffectedBy(name)]))
  // A default may be random, or the time. Then each run writes something else, which proves nothing.
  return writesSame(stored) ? omit((name, object) => unaffected.get(name)?.has(object) === false) : stored
}

const haveSameJson = (a: unknown, b: unknown): boolean => JSON.stringify(a) === JSON.stringify(b)

const hasGained = (before: unknown, after: unknown): boolean =>
  typeof after === 'object' && after !== null
    ? typeof before !== 'object' || Object.entries(after).some(([key, part]) => hasGained(partAt(before, key), part))
    : before !== after
