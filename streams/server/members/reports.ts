import { isLookDue, reportedFitness, reportProtocol } from '../../../src/raft/beside/reports.js'
import { fit } from '../../../src/raft/successors.js'
import { runProtocol } from '../life/runProtocol.js'
import type { Reports, ServerContext } from '../contract/wiring.js'

export interface ReportOptions {
  /** True while the state machine reads a snapshot, which Raft counts as applied already. */
  readonly isRestoring?: () => boolean
  readonly countMissingSlices?: () => number
}

/** Sends this server's reports, and keeps the reports of its followers. Pages do not bundle it. */
export const reporting =
  ({ isRestoring = () => false, countMissingSlices = () => 0 }: ReportOptions = {}) =>
  (context: ServerContext): Reports => {
    const { state$, conditions, tuning, scheduler } = context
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
