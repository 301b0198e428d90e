import type { RootReducer } from '../../../src/store/reduce/rootReducer.js'
import { type Ending, refused } from './protocol.js'

/** The most types of commands that a refusal lists. */
const maxNamed = 50

/** Refuses what a caller has typed, unless it `fits` a type of command. The caller may not have the code at hand. */
export const unknownType = ({ slices }: RootReducer, typed: string, fits: (type: string) => boolean): Ending | null => {
  const types = [...slices].flatMap(([slice, { reducers }]) => Object.keys(reducers).map((name) => `${slice}/${name}`))
  if (types.some(fits)) return null
  const named = types.slice(0, maxNamed).join(', ') + (types.length > maxNamed ? ', …' : '')
  return refused('InvalidCommand', `${typed}: no slice of this store has such a reducer. It has ${named || 'none'}.`)
}
