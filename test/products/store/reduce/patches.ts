import { computeEdit } from '../../../../src/products/store/changes/edits.js'
import { type RootReducer, sliceOf } from '../../../../src/products/store/reduce/rootReducer.js'
import type { State } from '../../../../src/values/state.js'
import type { StoreCommand } from '../../../../src/products/store/format/command.js'

/** One run of a reducer, with the patches that readers get for it. */
export const withPatches = (rootReducer: RootReducer, before: State, command: StoreCommand) => {
  const reduced = rootReducer.reduce(before, command, 1)
  const { state, problem, reply } = reduced
  return { state, problem, reply, patches: computeEdit(before, reduced, sliceOf(command.type)).patches() }
}
