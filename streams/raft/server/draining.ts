import { Subject } from 'rxjs'
import { isMember } from '../../../src/raft/beside/senders.js'
import type { MessageSeq } from '../../../src/raft/ids.js'
import type { Message } from '../../../src/raft/messages.js'
import { type Notice, noticeIn, noticeTo } from '../../../src/raft/notices.js'
import { versionOf } from '../../../src/raft/state/configuration.js'
import { type LeaderDraft, leaderOf, leads } from '../../../src/raft/state/server.js'
import { allows } from '../../../src/raft/state/version.js'
import { areFollowersSettled } from '../../../src/raft/successors.js'
import type { DrainingOf } from './wiring.js'

/**
 * Followers of `openRaft` forward proposals without a session, so they cannot repeat them at the next leader. A leader
 * that plans to leave therefore tells them to wait, and leaves at a moment that hides no outcome.
 */
export const drainingFollowers: DrainingOf = ({ state$, tuning, scheduler }) => {
  const message$ = new Subject<Message>()
  let closingTerm: number | null = null
  let pause: { readonly term: number; readonly untilMs: number } | null = null
  /** The last term in which this leader has said that it closes. */
  let toldTerm: number | null = null
  let draining: { readonly commitIndex: number; readonly since: MessageSeq } | null = null

  const leader = (): LeaderDraft | null => {
    const server = state$.value
    return tuning.forwardProposals && server !== null && leads(server) ? server : null
  }
  const tellFollowers = (notice: Notice): void => {
    const server = leader()
    draining = null
    if (server !== null && allows(versionOf(server.log.configuration), 'notices'))
      for (const { id } of server.role.followers) message$.next(noticeTo(server, id, notice))
  }
  const areFollowersBusy = (): boolean => {
    const server = leader()
    if (server === null) return false
    const { commitIndex, counters } = server
    // A commit notice may get no answer, so only a request after the last commit shows that a follower knows it.
    if (draining?.commitIndex !== commitIndex) draining = { commitIndex, since: counters.messages }
    return !areFollowersSettled(server, draining.since)
  }
  return {
    message$,
    takes: (event) => {
      const server = state$.value
      if (event._tag !== 'Received' || server === null) return false
      const notice = noticeIn(event.message)
      if (notice?._tag !== 'LeaderClosing' && notice?._tag !== 'Pause') return false
      const { from, term } = event.message
      if (!isMember(server, from, event.incarnation ?? null) || from !== leaderOf(server) || term !== server.currentTerm) return true
      if (notice._tag === 'Pause') pause = { term, untilMs: scheduler.now() + notice.ms }
      else closingTerm = term
      return true
    },
    isLeaderClosing: (term) => term === closingTerm || (term === pause?.term && scheduler.now() < pause.untilMs),
    areFollowersBusy,
    pauseFollowers: (ms) => tellFollowers({ _tag: 'Pause', ms }),
    drainFollowers: () => {
      const term = leader()?.currentTerm ?? toldTerm
      if (term !== toldTerm) tellFollowers({ _tag: 'LeaderClosing' })
      toldTerm = term
      return areFollowersBusy()
    },
  }
}
