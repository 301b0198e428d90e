import { crc32 } from '../../../crc32.js'
import type { TimeSliced } from '../../../service/timeSlices.js'
import { outdated } from '../../format/problems.js'
import { inVersion } from '../../reduce/conversions.js'
import { type Reduced, sliceOf } from '../../reduce/rootReducer.js'
import { admitBatch, recordCommand, rememberBatch } from '../batches.js'
import { CannotApply } from '../../format/cannotApply.js'
import { editOf } from '../../changes/edits.js'
import { hashOfBatch, type LoggedReduce } from '../entry.js'
import { supports } from '../../format/formats.js'
import type { Committed, Ending, ReplicaDraft, Rules, StoreResult } from '../replica.js'
import { isPaused } from '../../versions/rollout.js'
import { anachronismOf } from './codeSkew.js'
import type { Patches } from '../../changes/patches.js'

/** Up to format 3 the log held only commands, and every replica reduced them with the code that it had. */
export function* reducingBatch(rules: Rules, draft: ReplicaDraft, msg: Committed, entry: LoggedReduce): TimeSliced<StoreResult> {
  const { index } = msg
  const checksum = crc32(msg.command)
  const now = supports(draft, 'now') ? entry.now : undefined
  const batch = { ...entry, hash: now === undefined ? (entry.hash ?? checksum) : hashOfBatch(entry) }
  const known = admitBatch(draft, index, batch)
  if (known !== null) return known
  if (supports(draft, 'changes')) return { _tag: 'Stale' }
  if (isPaused(draft)) return { _tag: 'Paused' }
  const endings: Ending[] = []
  draft.codeIndex = index
  for (const [at, logged] of entry.commands.entries()) {
    const fitting = supports(draft, 'commandVersions') ? inVersion(rules, logged, draft) : logged
    const command = fitting ?? logged
    if (fitting !== null && rules.reducing.reducerOf(command.type) === undefined) throw lacksReducer(command.type, index)
    const reduced: Reduced =
      fitting === null
        ? { state: draft.state, problem: outdated }
        : (rules.reduce ?? rules.reducing.reduce)(draft.state, command, draft.version, draft, now)
    const { state, problem, reply, growth = 0 } = reduced
    const ending = {
      command,
      problem,
      reply,
      growth,
      isEdit: state !== draft.state,
      patches: patchesOf(draft, reduced, sliceOf(command.type)),
    }
    if (draft.version === rules.version) draft.anachronism ??= anachronismOf(rules.reducing.initial, state, index, command.type, problem)
    draft.state = state
    recordCommand(rules, draft, { index, term: msg.term, checksum }, batch, at, ending)
    endings.push(ending)
    yield
  }
  return rememberBatch(draft, index, batch, endings)
}

const lacksReducer = (type: string, index: number): CannotApply =>
  new CannotApply(
    `The code of this server has no reducer for ${type} (entry ${index}), which a former release of rxraft wrote into the log. ` +
      'Put that reducer back until `status` says that no member needs it. Nothing is lost.',
  )

/** A slice of an old release may be deeper than the stack. */
const patchesOf = ({ state }: ReplicaDraft, reduced: Reduced, name: string): Patches => {
  try {
    return editOf(state, reduced, name)[1]
  } catch {
    const value = reduced.state[name]
    return () => [{ op: 'replace', path: [name], value }]
  }
}
