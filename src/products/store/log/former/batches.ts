import { crc32 } from '../../../../crc32.js'
import type { TimeSliced } from '../../../../timeSlices.js'
import { outdatedProblem } from '../../format/problems.js'
import { convertCommand } from '../../reduce/conversions.js'
import { type ReduceResult, sliceOf } from '../../reduce/rootReducer.js'
import { deduplicateBatch, recordCommand, rememberBatch } from '../batches.js'
import { CannotApply } from '../../format/cannotApply.js'
import { computeEdit } from '../../changes/edits.js'
import { hashOfBatch, type LoggedReduce } from '../entry.js'
import { supports } from '../../../../values/formats.js'
import type { AppliedResult, CommittedEntry, MachineConfig, ReplicaDraft, StoreResult } from '../replica.js'
import { isPaused } from '../../versions/rollout.js'
import { detectCodeSkew, type Replay, withDeletedPaths } from './codeSkew.js'
import { withoutTime } from './context.js'
import { type LazyPatches, replacePatch } from '../../changes/patches.js'

/** Up to format 3 the log held only commands, and every replica reduced them with the code that it had. */
export function* reduceFormerBatch(
  config: MachineConfig,
  draft: ReplicaDraft,
  msg: CommittedEntry,
  entry: LoggedReduce,
): TimeSliced<StoreResult> {
  const { index } = msg
  const checksum = crc32(msg.command)
  const now = supports(draft, 'now') ? entry.now : undefined
  const batch = { ...entry, hash: now === undefined ? (entry.hash ?? checksum) : hashOfBatch(entry) }
  const decided = deduplicateBatch(draft, index, batch)
  if (decided !== null) return decided
  if (supports(draft, 'changes')) return { _tag: 'Stale' }
  if (isPaused(draft)) return { _tag: 'Paused' }
  const adaptContext = now === undefined ? withoutTime(draft) : undefined
  const results: AppliedResult[] = []
  draft.codeIndex = index
  for (const [at, logged] of entry.commands.entries()) {
    const converted = supports(draft, 'commandVersions') ? convertCommand(config, logged, draft) : logged
    const command = converted ?? logged
    if (converted !== null && config.rootReducer.reducerOf(command.type) === undefined) throw missingReducerError(command.type, index)
    const reduced: ReduceResult =
      converted === null
        ? { state: draft.state, problem: outdatedProblem }
        : (config.reduce ?? config.rootReducer.reduce)(draft.state, command, draft.version, draft, now, adaptContext)
    const { state, problem, reply, growth = 0 } = reduced
    const result = {
      command,
      problem,
      reply,
      growth,
      isEdit: state !== draft.state,
      patches: patchesOf(draft, reduced, sliceOf(command.type)),
    }
    const problemOn: Replay['problemOn'] = (other) =>
      config.rootReducer.reduce(other, command, draft.version, draft, now, adaptContext).problem
    watchCodeSkew(config, draft, { index, command, before: draft.state, after: state, problem, problemOn })
    draft.state = state
    recordCommand(config, draft, { index, term: msg.term, checksum, now: now ?? null }, batch, at, result)
    results.push(result)
    yield
  }
  return rememberBatch(draft, index, batch, results)
}

const watchCodeSkew = ({ rootReducer: { initial }, version }: MachineConfig, draft: ReplicaDraft, replay: Replay): void => {
  draft.deletedPaths = withDeletedPaths(initial, replay, draft.deletedPaths)
  if (draft.version === version) draft.codeSkew ??= detectCodeSkew(initial, replay, draft.deletedPaths)
}

const missingReducerError = (type: string, index: number): CannotApply =>
  new CannotApply(
    `The code of this server has no reducer for ${type} (entry ${index}), which a former release of rxraft wrote into the log. ` +
      'Put that reducer back until `status` says that no member needs it. Nothing is lost. If that reducer is gone, write one of that name that does nothing, and lose its commands.',
  )

/** A slice of an old release may be deeper than the stack. */
const patchesOf = ({ state }: ReplicaDraft, reduced: ReduceResult, name: string): LazyPatches => {
  try {
    return computeEdit(state, reduced, name).patches
  } catch {
    return replacePatch([name], reduced.state[name])
  }
}
