import { Subject } from 'rxjs'
import { isMember } from '../../../src/raft/beside/senders.js'
import { meaningOf, ranks, withStalledDisk } from '../../../src/raft/conditions.js'
import type { NodeId } from '../../../src/raft/ids.js'
import type { AppendEntries, Message } from '../../../src/raft/messages.js'
import { type Notice, noticeIn, noticeTo } from '../../../src/raft/notices.js'
import { versionOf } from '../../../src/raft/state/configuration.js'
import { leads, type Server } from '../../../src/raft/state/server.js'
import { allows } from '../../../src/raft/state/version.js'
import { byFitness, fit, type Fitness } from '../../../src/raft/successors.js'
import type { Beside } from '../loop/sources.js'
import type { Conditions } from './conditions.js'
import type { ServerContext } from './wiring.js'

/*
 * A follower that would not lead well says so to its leader, once a heartbeat. A fit follower sends nothing.
 * If a report is lost, a hand-over is less smooth, and as safe.
 */

/** A follower is fit if it has answered for this many heartbeats without a new report. */
const reportHeartbeats = 5
/**
 * An unwell follower reports the lowest priority, which a leader of 0.6.0 understands too. It goes on with that for so
 * long after it has recovered, because a condition that has just ended often returns.
 */
const recoveryMs = 10_000

export interface Reports extends Beside {
  readonly fitnessOf: (id: NodeId) => Fitness
}

/** Makes the `Reports` of a server. Pages do without them, and so do not bundle them. */
export type ReportsOf = (context: ServerContext, conditions: Conditions) => Reports

export interface ReportOptions {
  /** True while the state machine reads a snapshot, which Raft counts as applied already. */
  readonly isRestoring?: () => boolean
  readonly countMissingSlices?: () => number
}

type Report = Extract<Notice, { readonly _tag: 'Fitness' | 'Conditions' }>

/** Sends this server's reports, and keeps the reports of its followers. */
export const reporting =
  ({ isRestoring, countMissingSlices = () => 0 }: ReportOptions = {}): ReportsOf =>
  ({ state$, tuning: { heartbeatMs, electionPriority }, scheduler }, conditions) => {
    const message$ = new Subject<Message>()
    let heard: ReadonlyArray<{ readonly from: NodeId; readonly term: number; readonly report: Report; readonly at: number }> = []
    let lastLook: { readonly term: number; readonly leaderCommit: number; readonly at: number } | null = null
    let unwellAt = -Infinity

    const reportsOf = (server: Server, committed: number, at: number): ReadonlyArray<Report> => {
      const { rank, stores } = meaningOf(withStalledDisk(conditions.all, server, at))
      if (rank > ranks.wanted) unwellAt = at
      const unapplied = Math.max(0, committed - (isRestoring?.() === true ? 0 : server.lastApplied))
      const priority = at - unwellAt < recoveryMs ? 0 : electionPriority
      return [
        { _tag: 'Fitness', missingSlices: countMissingSlices(), unapplied, electionPriority: priority },
        { _tag: 'Conditions', rank, stores },
      ]
    }
    /** The reports leave before the reply. So a leader that hears this follower knows its fitness. */
    const send = (server: Server, { from, term, leaderCommit }: AppendEntries): void => {
      const at = scheduler.now()
      if (lastLook?.term === term && at - lastLook.at < heartbeatMs) return
      const reports = reportsOf(server, lastLook?.leaderCommit ?? leaderCommit, at)
      lastLook = { term, leaderCommit, at }
      if (server.log.lastIndex === 0 || !allows(versionOf(server.log.configuration), 'notices')) return
      for (const report of reports) if (byFitness({ ...fit, ...report }, fit) > 0) message$.next(noticeTo(server, from, report))
    }
    const recent = (): typeof heard => {
      const server = state$.value
      if (server === null || !leads(server)) return []
      const heardAt = (id: NodeId): number => server.role.follower(id)?.heardAt ?? Infinity
      return heard.filter(({ from, term, at }) => term === server.currentTerm && heardAt(from) - at <= reportHeartbeats * heartbeatMs)
    }
    const hear = ({ currentTerm: term }: Server, from: NodeId, report: Report): void => {
      const others = recent().filter((other) => other.from !== from || other.report._tag !== report._tag)
      heard = [...others, { from, term, report, at: scheduler.now() }]
    }

    return {
      message$,
      takes: (event) => {
        const server = state$.value
        if (event._tag !== 'Received' || server === null) return false
        const { message, incarnation = null } = event
        if (message._tag === 'AppendEntries' && message.term >= server.currentTerm) send(server, message)
        const notice = noticeIn(message)
        if (notice?._tag !== 'Fitness' && notice?._tag !== 'Conditions') return false
        if (isMember(server, message.from, incarnation)) hear(server, message.from, notice)
        return true
      },
      fitnessOf: (id) => {
        const fitness = recent().reduce((known, { from, report }) => (from === id ? { ...known, ...report } : known), fit)
        // A slice that was deleted from the application is missing everywhere, and must not outweigh the rest.
        return { ...fitness, missingSlices: Math.max(fitness.missingSlices, countMissingSlices()) }
      },
    }
  }
