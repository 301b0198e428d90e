import { isLookDue, reportedFitness, reportProtocol } from '../../../src/raft/beside/reports.js'
import type { NodeId } from '../../../src/raft/ids.js'
import { fit, type Fitness } from '../../../src/raft/successors.js'
import type { Protocol } from '../loop/router.js'
import type { Conditions } from './conditions.js'
import { runProtocol } from './runProtocol.js'
import type { ServerContext } from './wiring.js'

export interface Reports extends Protocol {
  readonly fitnessOf: (id: NodeId) => Fitness
}

/** Makes the `Reports` of a server. Pages do without them, and so do not bundle them. */
export type ReportsOf = (context: ServerContext, conditions: Conditions) => Reports

export interface ReportOptions {
  /** True while the state machine reads a snapshot, which Raft counts as applied already. */
  readonly isRestoring?: () => boolean
  readonly countMissingSlices?: () => number
}

/** Sends this server's reports, and keeps the reports of its followers. */
export const reporting =
  ({ isRestoring = () => false, countMissingSlices = () => 0 }: ReportOptions = {}): ReportsOf =>
  (context, conditions) => {
    const { state$, tuning, scheduler } = context
    const reports = runProtocol(reportProtocol(tuning), context)
    return {
      ...reports,
      // The reports leave before Raft's reply. So a leader that hears this follower knows its fitness.
      watch: (arrived) => {
        if (arrived._tag !== 'Received' || arrived.message._tag !== 'AppendEntries') return
        const { message } = arrived
        if (!isLookDue(reports.state(), message, { server: state$.value!, now: scheduler.now() }, tuning)) return
        const own = { conditions: conditions.all, isRestoring: isRestoring(), missingSlices: countMissingSlices() }
        reports.dispatch({ _tag: 'LeaderHeard', message, ...own })
      },
      fitnessOf: (id) => {
        const fitness = state$.value === null ? fit : reportedFitness(reports.state(), id, state$.value, tuning)
        // A slice that was deleted from the application is missing everywhere, and must not outweigh the rest.
        return { ...fitness, missingSlices: Math.max(fitness.missingSlices, countMissingSlices()) }
      },
    }
  }
