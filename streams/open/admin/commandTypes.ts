import { missingSlicesOf, type StoreInternals } from '../../store/internals.js'
import { elsewhere, type Ending, refused } from './protocol.js'

/** The most types of commands that a refusal lists. */
const maxNamed = 50

/**
 * Refuses what a caller has typed, unless it `fits` a type of command. The caller may not have the code at hand. If the
 * state has a slice of that name, another replica may have its code, as during a deployment.
 */
export const unknownType = (store: StoreInternals, typed: string, fits: (type: string) => boolean): Ending | null => {
  const types = [...store.rootReducer.slices].flatMap(([slice, { reducers }]) => Object.keys(reducers).map((name) => `${slice}/${name}`))
  if (types.some(fits)) return null
  const missing = missingSlicesOf(store).find((slice) => `${typed}/`.startsWith(`${slice}/`))
  if (missing !== undefined) return elsewhere('InvalidCommand', `The code of this replica lacks the slice ${missing}. Ask one that has it.`)
  const named = types.slice(0, maxNamed).join(', ') + (types.length > maxNamed ? ', …' : '')
  return refused('InvalidCommand', `${typed}: no slice of this store has such a reducer. It has ${named || 'none'}.`)
}
