import { Subject } from 'rxjs'
import type { MessageSeq } from '../../../src/raft/ids.js'
import type { Message } from '../../../src/raft/messages.js'
import { noticeIn, noticeTo } from '../../../src/raft/notices.js'
import { versionOf } from '../../../src/raft/state/configuration.js'
import { leaderOf, leads } from '../../../src/raft/state/server.js'
import { allows } from '../../../src/raft/state/version.js'
import { areFollowersSettled } from '../../../src/raft/successors.js'
import { isMember } from './asks.js'
import type { DrainingOf } from './wiring.js'

/**
 * Followers of `openRaft` forward proposals without a session, so they cannot repeat them at the next leader. A leader
 * that plans to leave therefore tells them to wait, and leaves at a moment that hides no outcome.
 */
export const drainingFollowers: DrainingOf = ({ state$, tuning }) => {
  const message$ = new Subject<Message>()
  let closingTerm: number | null = null
  let draining: { readonly term: number; readonly commitIndex: number; readonly since: MessageSeq } | null = null
  return {
    message$,
    takes: (event) => {
      const server = state$.value
      if (event._tag !== 'Received' || server === null || noticeIn(event.message)?._tag !== 'LeaderClosing') return false
      const { from, term } = event.message
      if (isMember(server, from, event.incarnation ?? null) && from === leaderOf(server) && term === server.currentTerm) closingTerm = term
      return true
    },
    isLeaderClosing: (term) => term === closingTerm,
    drainFollowers: () => {
      const server = state$.value
      if (!tuning.forwardProposals || server === null || !leads(server)) return false
      const { currentTerm: term, commitIndex, counters, log, role } = server
      if (draining?.term !== term && allows(versionOf(log.configuration), 'notices'))
        for (const { id } of role.followers) message$.next(noticeTo(server, id, { _tag: 'LeaderClosing' }))
      // A commit notice may get no answer, so only a request after the last commit shows that a follower knows it.
      if (draining?.term !== term || draining.commitIndex !== commitIndex) draining = { term, commitIndex, since: counters.messages }
      return !areFollowersSettled(server, draining.since)
    },
  }
}
