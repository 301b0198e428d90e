import { serial, sessionId } from '../../service/ids.js'
import { type ClientLimits, defaultClientLimits } from '../../service/limits.js'
import { admit, type OnSessionEnd, remember } from '../../service/sessions.js'
import type { TimeSliced } from '../../../timeSlices.js'
import { footprintOfValue, itemBytes } from '../changes/footprint.js'
import { toJson } from '../../../values/json.js'
import type { BatchKey, LoggedReduce } from './entry.js'
import { addReceipt, expireOutcomes, findReceipt, type LastBatch } from './receipts.js'
import { supports } from '../../../values/formats.js'
import type {
  AppliedResult,
  BatchAnswer,
  BatchResult,
  MachineConfig,
  ReplicaChange,
  ReplicaDraft,
  ReplicaState,
  SplitBatch,
} from './replica.js'

/*
 * Exactly-once execution (§8): a session remembers the result of each batch that its dispatcher may still wait for, and
 * gives it to each duplicate. That is the last batch, or those from `oldest` on if several are in flight.
 */

const callerOf = ({ session, serial: first, oldest = first }: BatchKey) =>
  ({ _tag: 'Session', session: sessionId(session), serial: serial(first), firstUnanswered: serial(oldest) }) as const

/**
 * True if the batch would overtake one of its session that is missing, or was split. Each batch begins at the serial at
 * which the one before it ends, so the answers must lead from `oldest` to this batch without a gap.
 */
export const isOutOfOrder = ({ clients }: Pick<ReplicaState, 'clients'>, batch: BatchKey): boolean => {
  if (batch.oldest === undefined) return false
  const session = sessionId(batch.session)
  const firstUnanswered = clients.sessions.get(session)?.value
  if (firstUnanswered === undefined) return false // The session refuses it.
  let next = Math.max(batch.oldest, firstUnanswered)
  while (next < batch.serial) {
    const reduced = clients.answers.get({ session, serial: serial(next) })?.result.problems.length ?? 0
    if (reduced === 0) return true
    next += reduced
  }
  return false
}

/** The remembered result of a duplicate, or the refusal of its session. Null: the batch is new, and must be applied. */
export const deduplicateBatch = ({ clients }: ReplicaDraft, index: number, batch: BatchKey): BatchResult | null => {
  const result = admit(clients, defaultClientLimits, index, callerOf(batch), batch.hash)
  return result?._tag === 'Reduced' && result.splitAt !== undefined ? refuseFrom(result.splitAt) : result
}

const refuseFrom = (at: number): SplitBatch => ({
  _tag: 'Refused',
  at,
  isFull: true,
  message: 'Its batch changes too much at once: dispatch it again.',
})

/** Uses up the serial of a batch without reducing it, so that its commands can safely get new ones. */
export const splitBatch = (draft: ReplicaDraft, index: number, batch: BatchKey, splitAt: number): SplitBatch => {
  const result: BatchAnswer = { _tag: 'Reduced', index, problems: [], splitAt }
  remember(draft.clients, limitsOf(draft), index, callerOf(batch), { hash: batch.hash, result }, keepReceipt(draft))
  return refuseFrom(splitAt)
}

/** The position at which the batch before this one was split, if it was. One that was sent ahead follows no split. */
export const lastSplitOf = ({ clients }: ReplicaState, batch: BatchKey): number | undefined => {
  if (batch.oldest !== undefined) return undefined
  const session = sessionId(batch.session)
  const last = clients.sessions.get(session)
  return last && clients.answers.get({ session, serial: last.value })?.result.splitAt
}

/** True if `deduplicateBatch` will have a result, whatever comes before it in the log. */
export const isDecided = ({ clients, appliedIndex }: ReplicaState, batch: BatchKey): boolean => {
  const caller = callerOf(batch)
  const session = clients.sessions.get(caller.session)
  // A session is named by the index of its entry.
  if (session === undefined) return batch.session <= appliedIndex
  return batch.serial < session.value || clients.answers.get(caller) !== undefined
}

/**
 * The last batch of a session, which may have ended. Of several batches in flight, this finds the oldest. Undefined if
 * the replica has no record of the session.
 */
export const findLastBatch = ({ clients, receipts }: ReplicaState, id: number): LastBatch | undefined => {
  const session = sessionId(id)
  const first = clients.sessions.get(session)?.value
  if (first === undefined) return findReceipt(receipts, session)
  const answer = clients.answers.get({ session, serial: first })
  return answer === undefined ? { serial: first - 1 } : { serial: first, answer }
}

/** The answer to the batch that begins with this serial, from its session or its receipt. */
export const findAnswer = (replica: ReplicaState, batch: Omit<BatchKey, 'hash'>): LastBatch['answer'] => {
  const last = findLastBatch(replica, batch.session)
  return last?.serial === batch.serial ? last.answer : undefined
}

/** True for the answer to a fence: an empty batch, which keeps any other batch from being reduced under its serial. */
export const isFence = ({ problems }: BatchAnswer): boolean => problems.length === 0

/** Makes the function that writes the receipt of a session as it ends. */
export const keepReceipt =
  (draft: ReplicaDraft): OnSessionEnd =>
  (session) => {
    if (supports(draft, 'receipts')) draft.receipts = addReceipt(draft.receipts, session, findLastBatch(draft, session)!)
  }

/** Expires the outcomes that open sessions keep of the batches before this index. Their counted size stays. */
export function* expireAnswers({ clients }: ReplicaDraft, before: number): TimeSliced<void> {
  for (const [call, answer] of clients.answers.copy().entries()) {
    const { hash, result } = answer
    if (result.index >= before) continue
    clients.answers = clients.answers.edit()
    clients.answers.set(call, { hash, result: { ...result, ...expireOutcomes(result) } }, answer)
    yield
  }
}

/** Updates the size of the state after the command at position `at`, and records its change for readers. */
export const recordCommand = (
  { heap, rootReducer }: MachineConfig,
  draft: ReplicaDraft,
  { index, term, checksum, now }: Pick<ReplicaChange, 'index' | 'term' | 'checksum' | 'now'>,
  { session, serial: first, commands, keys }: LoggedReduce,
  at: number,
  { command, problem, reply, patches, growth, isEdit }: AppliedResult,
): void => {
  const part = at === commands.length - 1 ? Infinity : at
  draft.isChecked &&= !isEdit
  draft.stateBytes += growth
  heap?.checkRoom(rootReducer.tables, draft)
  const footprint = itemBytes + footprintOfValue(command.payload) + footprintOfValue(reply?.value) + patches.footprint
  const change = {
    index,
    part,
    term,
    checksum,
    now,
    command,
    session,
    serial: first + at,
    key: keys?.[at]?.key,
    patches,
    problem,
    footprint,
  }
  // It is copied, because V8 may pretenure a literal (see `TreeNode`). Its patches keep former leaves alive.
  draft.changes.push({ ...change })
}

/** The answers of all sessions may take an eighth of `maxStateBytes`. This rule is part of the format. */
export const roomForAnswers = (maxStateBytes: number | null): number => Math.max(4 << 20, (maxStateBytes ?? Infinity) / 8)

const limitsOf = (draft: ReplicaDraft): ClientLimits => {
  const maxAnswerBytes = roomForAnswers(draft.maxStateBytes)
  const isLower = supports(draft, 'scaledAnswers') && maxAnswerBytes < defaultClientLimits.maxAnswerBytes
  return isLower ? { ...defaultClientLimits, maxAnswerBytes } : defaultClientLimits
}

/** Stores the answer to a batch in its session, and returns it. */
export const rememberBatch = (draft: ReplicaDraft, index: number, batch: BatchKey, results: ReadonlyArray<AppliedResult>): BatchAnswer => {
  const result: BatchAnswer = { _tag: 'Reduced', index, problems: results.map(({ problem }) => problem), ...collectReplies(results, draft) }
  remember(draft.clients, limitsOf(draft), index, callerOf(batch), { hash: batch.hash, result }, keepReceipt(draft))
  draft.clients.answers.weigh(result.replyBytes ?? 0)
  return result
}

/**
 * Replies count for the memory limit of the sessions only from the format that introduced them. Otherwise old and new
 * releases would evict different sessions.
 */
const collectReplies = (results: ReadonlyArray<AppliedResult>, draft: ReplicaDraft): Partial<BatchAnswer> => {
  if (results.every(({ reply }) => reply === undefined)) return {}
  const replies = results.map(({ reply = null }) => reply)
  return { replies, replyBytes: supports(draft, 'replies') ? toJson(replies).length : 0 }
}
