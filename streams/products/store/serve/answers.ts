import { filter, interval, map, type Observable, of, race, take } from 'rxjs'
import { findAnswer, findLastBatch, isFence } from '../../../../src/products/store/log/batches.js'
import type { AnswerMessage, BatchName, Propose } from '../../../../src/products/store/page/messages.js'
import { failed, type Failed } from '../../../../src/products/store/page/server.js'
import { isPaused } from '../../../../src/products/store/versions/rollout.js'
import type { Execute, ExecutionResult } from '../dispatch/executor.js'
import type { BatchAnswer, ReplicaState } from '../../../../src/products/store/log/replica.js'
import type { PagesContext } from './context.js'
import type { Feed } from './feed.js'
import { majorityMs } from './freshness.js'
import type { User } from './options.js'
import { isLogged, validateBatch } from './proposals.js'
import { isProof, proofOf } from './signing.js'
import { reduceEntry } from '../../../../src/products/store/log/entry.js'
import type { StoreCommand } from '../../../../src/products/store/format/command.js'
import { expiredProblem, isBuiltInProblem } from '../../../../src/products/store/format/problems.js'

/**
 * Answers the proposal of a page, and notes its session in `page`.
 *
 * A refusal cannot answer a retry: another server may have taken an earlier try, which may reach the log at any time.
 * So the server proposes a fence, an empty batch under the same serial. The log reduces only the first of the two.
 * The end of a session is a fence too, and its receipt tells whether the batch came before it.
 */
export const answerProposal = (
  { entry, proof, isRetry }: Propose,
  user: User | null,
  page: { session: number | null; readonly feed: Pick<Feed, 'confirm'> | null },
  context: PagesContext,
): Observable<AnswerMessage | Failed> => {
  const { store, options } = context
  const { replica$ } = store
  // A migration may take longer, and another server would wait for it too.
  const tooLate$ = interval(majorityMs, options.scheduler).pipe(
    filter(() => !isPaused(replica$.value)),
    take(1),
    map(() => failed('noMajority')),
  )
  const execute = (
    proposed: Parameters<Execute>[0],
    answerOf: (executed: ExecutionResult) => AnswerMessage,
  ): Observable<AnswerMessage | Failed> => race(store.execute(proposed).pipe(map(answerOf)), tooLate$)

  if (entry._tag === 'Register')
    return execute({ _tag: 'Register' }, ({ result, mayBeApplied }) => {
      if (result._tag !== 'Registered') return unknownSession(0, true)
      page.session = result.session
      return answer({ ...result, proof: proofOf(replica$.value.pagesKey!, result.session, user?.id) }, mayBeApplied)
    })

  const batch = { session: entry.session, serial: entry.serial }
  if (!isProof(replica$.value.pagesKey!, batch.session, proof, user?.id)) return of(unknownSession(batch.session, false))
  // The log has a batch of this name before its first try: after a rollback, another page has got the session.
  if (!isRetry && rememberedAnswer(replica$.value, batch) !== undefined) return of(unknownSession(batch.session, true))
  page.session = batch.session
  const proposal = validateBatch(entry, user, context)
  if (proposal._tag === 'Unfit') return of(failed('badBatch'))
  if (proposal._tag === 'Refused' && !isRetry) {
    const { reason, ...refused } = proposal
    const { type } = entry.commands[refused.at]!
    // A command that only overfills its batch comes again in the next one.
    if (refused.isFull !== true) store.codeMonitor?.countRefusal?.(store.rootReducer.reducerOf(type) ? type : null, reason)
    return of(answer(refused, false))
  }
  return execute(
    proposal._tag === 'Entry' ? { ...proposal.entry, isRetry, isOfPage: true } : reduceEntry({ ...batch, commands: [] }),
    ({ result, mayBeApplied }) => {
      // The leader has split the batch. A page trusts a refusal only at its first try.
      if (result._tag === 'Refused') return answer(isRetry ? { _tag: 'Fenced' } : result, false)
      const hasEnded = result._tag === 'UnknownSession'
      if (hasEnded && isSurelyUnapplied(replica$.value, batch))
        return isRetry ? answer({ _tag: 'Fenced' }, false) : unknownSession(batch.session, false)
      const mayHaveAnswer = hasEnded || (isRetry && result._tag === 'DifferentCommand')
      const first = mayHaveAnswer ? rememberedAnswer(replica$.value, batch) : result
      if (first?._tag !== 'Reduced') return unknownSession(batch.session, mayBeApplied || !hasEnded)
      if (isRetry && isFence(first)) return answer({ _tag: 'Fenced' }, false)
      if (first !== result && (isFence(first) || !isLogged(entry, user, context))) return unknownSession(batch.session, true)
      const { index, replies } = first
      const problems = options.view === undefined ? first.problems : redactProblems(first, entry.commands, context)
      page.feed!.confirm(batch, index)
      return answer({ _tag: 'Reduced', index, problems, ...(replies && { replies }) }, mayBeApplied)
    },
  )
}

const isSurelyUnapplied = (replica: ReplicaState, { session, serial }: BatchName): boolean =>
  serial > (findLastBatch(replica, session)?.serial ?? Infinity)

const rememberedAnswer = (replica: ReplicaState, batch: BatchName): BatchAnswer | undefined => findAnswer(replica, batch)?.result

const answer = (result: AnswerMessage['result'], mayBeApplied: boolean): AnswerMessage => ({
  _tag: 'Answer',
  result,
  isUnsure: mayBeApplied,
})

const unknownSession = (session: number, mayBeApplied: boolean): AnswerMessage => answer({ _tag: 'UnknownSession', session }, mayBeApplied)

/** The message of an error may quote any part of the state. So only the server's log gets it. */
const redactProblems = (
  { problems, replies }: BatchAnswer,
  commands: ReadonlyArray<StoreCommand>,
  { report }: PagesContext,
): BatchAnswer['problems'] =>
  problems.map((problem, at) => {
    if (problem === null || problem === expiredProblem || isBuiltInProblem(problem)) return problem
    if (replies?.[at]?.isDeclined !== true) report(`The reducer ${commands[at]?.type} has thrown at the command of a page`, problem)
    return 'The server keeps the message to itself, and logs it. A reducer gives a page a reason with `decline`.'
  })
