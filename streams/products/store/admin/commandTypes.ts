import { missingSlicesOf, type StoreInternals } from '../internals.js'
import { elsewhere, type Ending, refused } from '../../../replica/admin/protocol.js'

/** The most types of commands that a refusal lists. */
const maxNamed = 50

/**
 * Refuses what a caller has typed, unless it `fits` a type of command. The caller may not have the code at hand. If
 * this replica lacks slices of the state, as during a deployment, another replica may know the type.
 */
export const unknownType = (store: StoreInternals, typed: string, fits: (type: string) => boolean): Ending | null => {
  const types = [...store.rootReducer.slices].flatMap(([slice, { reducers }]) => Object.keys(reducers).map((name) => `${slice}/${name}`))
  if (types.some(fits)) return null
  const named = types.slice(0, maxNamed).join(', ') + (types.length > maxNamed ? ', …' : '')
  const offer = `It has ${named || 'none'}.`
  const missing = missingSlicesOf(store).join(', ')
  return missing === ''
    ? refused('InvalidCommand', `${typed}: no slice of this store has such a reducer. ${offer}`)
    : elsewhere('InvalidCommand', `${typed}: this replica has no such reducer, and lacks slices of the state (${missing}). ${offer}`)
}
