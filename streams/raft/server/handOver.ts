import { Subject } from 'rxjs'
import type { Answer } from '../../../src/raft/askMessages.js'
import type { MessageSeq, NodeId } from '../../../src/raft/ids.js'
import type { AppendEntries, Message } from '../../../src/raft/messages.js'
import { versionOf } from '../../../src/raft/state/configuration.js'
import { leaderOf, leads, type Server } from '../../../src/raft/state/server.js'
import { allows } from '../../../src/raft/state/version.js'
import { areFollowersSettled, bestSuccessor, byFitness, fit, type Fitness } from '../../../src/raft/successors.js'
import { isMember } from './asks.js'
import type { HandOverOf } from './hooks.js'
import { isNotice, notice } from './notice.js'

/*
 * Two notices travel beside Raft. If one is lost, a hand-over is less smooth, and as safe.
 *
 *   follower → leader   its `Fitness`, once a heartbeat, and only while it is not `fit`
 *   leader → follower   that it closes, without data
 */

const fitnessBytes = 24
/** The lifetime of a report, in heartbeats. A follower without a newer one is fit, or silent. */
const reportHeartbeats = 5

export interface HandOverOptions {
  /** True if followers forward proposals without a session, so that they cannot repeat them at the next leader. */
  readonly drainsFollowers?: boolean
  /** True while the state machine reads a snapshot, which Raft counts as applied already. */
  readonly isRestoring?: () => boolean
  readonly countMissingSlices?: () => number
}

/** Lets a leader hand over to a voter that can serve at once, and at a moment that hides no outcome. */
export const createHandOver =
  ({ drainsFollowers = false, isRestoring, countMissingSlices = () => 0 }: HandOverOptions): HandOverOf =>
  (state$, { heartbeatMs, electionPriority }, clock) => {
    const message$ = new Subject<Message>()
    let reports: ReadonlyArray<{ readonly from: NodeId; readonly fitness: Fitness; readonly at: number }> = []
    let lastLook: { readonly term: number; readonly leaderCommit: number; readonly at: number } | null = null
    let closingTerm: number | null = null
    let draining: { readonly term: number; readonly commitIndex: number; readonly since: MessageSeq } | null = null

    const send = (server: Server, to: NodeId, data: Uint8Array): void => {
      if (allows(versionOf(server.log.configuration), 'notices')) message$.next(notice(server, to, data))
    }
    /** The report leaves before the reply. So a leader that hears this follower knows its fitness. */
    const report = (server: Server, { from, term, leaderCommit }: AppendEntries): void => {
      const at = clock.now()
      if (lastLook?.term === term && at - lastLook.at < heartbeatMs) return
      const applied = isRestoring?.() === true ? 0 : server.lastApplied
      const unapplied = Math.max(0, (lastLook?.leaderCommit ?? leaderCommit) - applied)
      const fitness = { missingSlices: countMissingSlices(), unapplied, electionPriority }
      lastLook = { term, leaderCommit, at }
      if (byFitness(fitness, fit) > 0 && server.log.lastIndex > 0) send(server, from, encodeFitness(fitness))
    }
    const recentReports = (): typeof reports => reports.filter(({ at }) => clock.now() - at <= reportHeartbeats * heartbeatMs)
    /** A slice that was deleted from the application is missing everywhere, and must not outweigh the rest. */
    const fitnessOf = (id: NodeId): Fitness => {
      const fitness = recentReports().find(({ from }) => from === id)?.fitness ?? fit
      return { ...fitness, missingSlices: Math.max(fitness.missingSlices, countMissingSlices()) }
    }
    const hear = (server: Server, { from, term, data }: Answer): void => {
      if (data.length === fitnessBytes)
        reports = [...recentReports().filter((other) => other.from !== from), { from, fitness: decodeFitness(data), at: clock.now() }]
      else if (from === leaderOf(server) && term === server.currentTerm) closingTerm = term
    }

    return {
      message$,
      takes: (event) => {
        const server = state$.value
        if (event._tag !== 'Received' || server === null) return false
        const { message, incarnation = null } = event
        if (message._tag === 'AppendEntries' && message.term >= server.currentTerm) report(server, message)
        if (!isNotice(message) || ![0, fitnessBytes].includes(message.data.length)) return false
        if (isMember(server, message.from, incarnation)) hear(server, message)
        return true
      },
      successor: () => state$.value && bestSuccessor(state$.value, fitnessOf),
      isLeaderClosing: (term) => term === closingTerm,
      drainFollowers: () => {
        const server = state$.value
        if (!drainsFollowers || server === null || !leads(server)) return false
        const { currentTerm: term, commitIndex, counters } = server
        if (draining?.term !== term) for (const { id } of server.role.followers) send(server, id, new Uint8Array(0))
        // A commit notice may get no answer, so only a request after the last commit shows that a follower knows it.
        if (draining?.term !== term || draining.commitIndex !== commitIndex) draining = { term, commitIndex, since: counters.messages }
        return !areFollowersSettled(server, draining.since)
      },
    }
  }

const encodeFitness = ({ missingSlices, unapplied, electionPriority }: Fitness): Uint8Array => {
  const view = new DataView(new ArrayBuffer(fitnessBytes))
  view.setFloat64(0, missingSlices)
  view.setFloat64(8, unapplied)
  view.setFloat64(16, electionPriority)
  return new Uint8Array(view.buffer)
}

const decodeFitness = ({ buffer, byteOffset }: Uint8Array): Fitness => {
  const view = new DataView(buffer, byteOffset)
  return { missingSlices: view.getFloat64(0), unapplied: view.getFloat64(8), electionPriority: view.getFloat64(16) }
}
