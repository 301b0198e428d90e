import { editOf } from '../../../src/store/changes/edits.js'
import { type Reducing, sliceOf } from '../../../src/store/reduce/rootReducer.js'
import type { State } from '../../../src/store/values/state.js'
import type { StoreCommand } from '../../../src/store/format/command.js'

/** One run of a reducer, with the patches that readers get for it. */
export const withPatches = (reducing: Reducing, before: State, command: StoreCommand) => {
  const reduced = reducing.reduce(before, command, 1)
  const { state, problem, reply } = reduced
  return { state, problem, reply, patches: editOf(before, reduced, sliceOf(command.type))[1]() }
}
