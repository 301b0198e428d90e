import type { Edit } from '../edit.js'
import type { KvResult } from '../result.js'
import { commit, type Draft } from '../store.js'
import type { TimeSliced } from '../../../timeSlices.js'
import type { DivisionCommand } from './commands.js'
import { giving } from './giving.js'
import { taking } from './taking.js'

/** Executes a command of a division. It may make several revisions. */
export function* dividing(
  draft: Draft,
  command: DivisionCommand,
): TimeSliced<{ readonly result: KvResult; readonly edits: ReadonlyArray<Edit> }> {
  const { prefix, group } = command
  const edits = command._tag === 'TakeCopy' ? yield* taking(draft, command) : (yield* giving(draft, command)) ? commit(draft) : null
  return edits === null
    ? { result: { _tag: 'PartInUse', prefix }, edits: [] }
    : { result: { _tag: 'GivenUp', revision: draft.revision, prefix, group }, edits }
}
