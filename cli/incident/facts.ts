import { leaderOf } from '../../src/raft/state/server.js'
import type { Inspection } from '../../streams/loop/run.js'

/** What the steps of one server say about an incident. Times are those of its clock. */
export type Fact =
  | { readonly _tag: 'Started' }
  | { readonly _tag: 'Leads'; readonly term: number }
  /** It led, and does no more. */
  | { readonly _tag: 'StepsDown' }
  /** It asks for votes, or whether it would get them. `silentMs` is null if it never heard a leader. */
  | {
      readonly _tag: 'Stands'
      readonly leader: string | null
      readonly silentMs: number | null
      readonly isTransfer: boolean
      /** The network has reported the end of the leader's process, so no timeout had to pass. */
      readonly hasLeaderEnded?: boolean
    }
  /** It stood, and follows a leader again. */
  | { readonly _tag: 'Follows' }
  /** Its process stood still. `cause` is left out if it was not measured. */
  | { readonly _tag: 'Paused'; readonly forMs: number; readonly cause?: string }
  /** A reducer has thrown, or was skipped. */
  | { readonly _tag: 'CodeFailed'; readonly text: string }
  | { readonly _tag: 'SlowDisk'; readonly forMs: number }
  | { readonly _tag: 'SlowAnswer'; readonly peer: string; readonly forMs: number }
  | { readonly _tag: 'WritesWaited'; readonly count: number; readonly forMs: number }

export type EmitFact = (fact: Fact, at: number) => void

/** Longer than any healthy disk or network of a cluster takes. */
export const slowMs = 250
/** Clients notice it. */
const waitedMs = 500

/** Reads the steps of one run of a server. */
export const factsIn = (emit: EmitFact): ((step: Inspection) => void) => {
  /** The last index of each batch that a leader appended, and when. */
  let waiting: { readonly lastIndex: number; readonly at: number }[] = []
  let leaderEndedAt = -Infinity

  const stands = ({ at, event, before, after }: Inspection): void => {
    if (event._tag === 'Ended' && event.peer === leaderOf(before)) leaderEndedAt = at
    const { _tag } = before.role
    if (after.role._tag === _tag || (after.role._tag !== 'PreCandidate' && after.role._tag !== 'Candidate') || _tag === 'PreCandidate')
      return
    const { heardLeaderAt } = before.counters
    const isTransfer = event._tag === 'Received' && event.message._tag === 'TimeoutNow'
    const silentMs = heardLeaderAt === null ? null : at - heardLeaderAt
    emit(
      { _tag: 'Stands', leader: leaderOf(before), silentMs, isTransfer, hasLeaderEnded: leaderEndedAt >= (heardLeaderAt ?? Infinity) },
      at,
    )
  }

  const writes = ({ at, before, after }: Inspection): void => {
    if (after.role._tag !== 'Leader') {
      waiting = []
      return
    }
    if (after.log.lastIndex > before.log.lastIndex) waiting.push({ lastIndex: after.log.lastIndex, at })
    if (after.commitIndex === before.commitIndex) return
    const done = waiting.findIndex(({ lastIndex }) => lastIndex > after.commitIndex)
    const [oldest] = waiting
    if (oldest !== undefined && oldest.lastIndex <= after.commitIndex && at - oldest.at > waitedMs)
      emit({ _tag: 'WritesWaited', count: after.commitIndex - before.commitIndex, forMs: at - oldest.at }, at)
    waiting = done < 0 ? [] : waiting.slice(done)
  }

  return (step) => {
    const { at, event, before, after } = step
    if (event._tag === 'Started') emit({ _tag: 'Started' }, at)
    if (event._tag === 'Paused') emit({ _tag: 'Paused', forMs: event.forMs }, at)
    if (event._tag === 'Persisted') {
      const [oldest] = before.writeProgress.pending
      if (oldest !== undefined && at - oldest.askedAt > slowMs) emit({ _tag: 'SlowDisk', forMs: at - oldest.askedAt }, at)
    }
    if (event._tag === 'Received' && event.message._tag === 'AppendEntriesReply' && before.role._tag === 'Leader') {
      const { from, re } = event.message
      const request = before.role.follower(from)?.inflight.find(({ seq }) => seq === re)
      if (request !== undefined && at - request.sentAt > slowMs) emit({ _tag: 'SlowAnswer', peer: from, forMs: at - request.sentAt }, at)
    }
    stands(step)
    if (before.role._tag !== 'Leader' && after.role._tag === 'Leader') emit({ _tag: 'Leads', term: after.currentTerm }, at)
    if (before.role._tag === 'Leader' && after.role._tag !== 'Leader') emit({ _tag: 'StepsDown' }, at)
    if (leaderOf(after) !== null && (before.role._tag === 'PreCandidate' || before.role._tag === 'Candidate')) emit({ _tag: 'Follows' }, at)
    writes(step)
  }
}
