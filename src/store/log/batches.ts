import { serial, sessionId } from '../../service/ids.js'
import { defaultClientLimits } from '../../service/limits.js'
import { admit, remember } from '../../service/sessions.js'
import { textOf } from '../values/json.js'
import type { BatchKey, LoggedReduce } from './entry.js'
import { supports } from '../format/formats.js'
import type { BatchAnswer, BatchResult, Ending, ReplicaChange, ReplicaDraft, ReplicaState, Rules } from './replica.js'

/* A batch and its session (§8). Sessions decide when an entry is applied, in every format. */

const callerOf = (batch: BatchKey) =>
  ({ _tag: 'Session', session: sessionId(batch.session), serial: serial(batch.serial), firstUnanswered: serial(batch.serial) }) as const

/** The result of a batch that must not be applied, because it was, or because its session refuses it. Else null. */
export const admitBatch = ({ clients }: ReplicaDraft, index: number, batch: BatchKey): BatchResult | null =>
  admit(clients, defaultClientLimits, index, callerOf(batch), batch.hash)

/** True if `admitBatch` will have a result, whatever comes before it in the log. */
export const isDecided = ({ clients, appliedIndex }: ReplicaState, batch: BatchKey): boolean => {
  const caller = callerOf(batch)
  const session = clients.sessions.get(caller.session)
  // A session is named by the index of its entry.
  if (session === undefined) return batch.session <= appliedIndex
  return batch.serial < session.value || clients.answers.get(caller) !== undefined
}

/** Notes the command at a position of its batch for readers. */
export const recordCommand = (
  { heap, reducing }: Rules,
  draft: ReplicaDraft,
  place: Pick<ReplicaChange, 'index' | 'term' | 'checksum'>,
  { session, serial: first, commands }: LoggedReduce,
  at: number,
  { command, problem, patches, growth, isEdit }: Ending,
): void => {
  const { index, term, checksum } = place
  const part = at === commands.length - 1 ? Infinity : at
  draft.isChecked &&= !isEdit
  draft.stateBytes += growth
  heap?.checkRoom(reducing.tables, draft)
  draft.changes.push({ index, part, term, checksum, command, session, serial: first + at, patches, problem })
}

/** The answer to a batch, which its session keeps for a retry. */
export const rememberBatch = (draft: ReplicaDraft, index: number, batch: BatchKey, endings: ReadonlyArray<Ending>): BatchAnswer => {
  const result: BatchAnswer = { _tag: 'Reduced', index, problems: endings.map(({ problem }) => problem), ...repliesIn(endings, draft) }
  remember(draft.clients, defaultClientLimits, index, callerOf(batch), { hash: batch.hash, result })
  return result
}

/**
 * Older releases keep no replies. So these count only in a format that all servers know, or they would end other
 * sessions.
 */
const repliesIn = (endings: ReadonlyArray<Ending>, draft: ReplicaDraft): Partial<BatchAnswer> => {
  if (endings.every(({ reply }) => reply === undefined)) return {}
  const replies = endings.map(({ reply = null }) => reply)
  return { replies, replyBytes: supports(draft, 'replies') ? textOf(replies).length : 0 }
}
