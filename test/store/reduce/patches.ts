import { editOf } from '../../../src/store/log/edits.js'
import { type Reducing, sliceOf, type State } from '../../../src/store/reduce/reducing.js'
import type { StoreCommand } from '../../../src/store/log/entry.js'

/** One run of a reducer, with the patches that readers get for it. */
export const withPatches = (reducing: Reducing, before: State, command: StoreCommand) => {
  const reduced = reducing.reduce(before, command, 1)
  const { state, problem, reply } = reduced
  return { state, problem, reply, patches: editOf(before, reduced, sliceOf(command.type))[1]() }
}
