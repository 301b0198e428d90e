import { type Sink, sinkOf } from '../../loop/sink.js'
import { flush } from '../../sinks/flush.js'
import { membership, type MembershipSink } from '../../sinks/membership.js'
import { proposals, type ProposalsOptions, type ProposalsSink } from '../../sinks/proposals.js'
import { reads, type ReadsSink } from '../../sinks/reads.js'
import { transfers, type TransfersSink } from '../../sinks/transfer.js'
import type { ServerConfig } from '../contract/config.js'
import type { HandOver } from '../lead/handOver.js'
import { type Holding, noHolding } from '../lead/holding.js'
import type { Leaver } from '../lead/leave.js'
import { type PlannedTransfer, plannedTransferOf, withResignations } from '../lead/plannedChanges.js'
import { leasing } from '../lead/leasing.js'
import type { Tuning } from '../options/options.js'

/** The sinks of the four kinds of calls. Each keeps its calls until their outcomes are known. */
export interface ClientSinks<R> {
  readonly sinks: ReadonlyArray<Sink>
  readonly proposals: ProposalsSink<R>
  readonly reads: ReadsSink
  readonly membership: MembershipSink
  readonly transfers: TransfersSink
  /** A transfer that lets the leader's work and calls end first. */
  readonly plannedTransfer: PlannedTransfer
  /** The settings of leases, which must be equal at all servers. The network compares them. */
  readonly constants: Readonly<Record<string, number>>
}

interface ClientParts<R> extends Pick<ProposalsOptions<R>, 'result$'> {
  readonly handOver: HandOver
  readonly leaver: Leaver
}

export const clientSinks = <C, R>(config: ServerConfig<C, R>, { result$, handOver, leaver }: ClientParts<R>): ClientSinks<R> => {
  const { tuning, wiring, leaderWaitMs, scheduler, origin } = config
  const { work, holding } = leaver
  const { maxProposals, maxCommandBytes, maxReads, catchUpTimeoutMs, electionTimeoutMs } = tuning
  const proposalsOf = wiring.scan?.proposals ?? proposals
  const mayPassOn = (): boolean => holding.isTransferring() && !work.hasBoundCalls
  const forwarding = { forwards: forwardsOf(tuning), ...waitOf(config, holding), isLeaderClosing: holding.isHeld, mayPassOn }
  const leases = leasing(tuning, scheduler)
  const calls = {
    proposals: proposalsOf<R>({
      room: wiring.heapBytes && wiring.heapBytes / 4,
      scheduler,
      origin,
      maxProposals,
      maxCommandBytes,
      result$,
      termOfWork: work.termOfWork,
      ...forwarding,
    }),
    reads: reads({ scheduler, maxReads, leaderWaitMs, ...leases.readers }),
    membership: membership({ scheduler, origin, catchUpTimeoutMs }),
    transfers: transfers({ scheduler, newLeaderWithinMs: electionTimeoutMs.max, successor: handOver.successor }),
  }
  const plannedTransfer = plannedTransferOf(leaver, calls.transfers.transfer)
  const sinks = [
    wiring.plain?.aroundProposals(calls.proposals.sink) ?? calls.proposals.sink,
    calls.reads.sink,
    withResignations(calls.membership.sink, leaver, calls.transfers.transfer),
    ...leases.sinks,
    calls.transfers.sink,
    sinkOf([], () => handOver.run(plannedTransfer)),
    flush({ scheduler }),
  ]
  return { ...calls, plannedTransfer, sinks, constants: leases.constants }
}

/** A planned change takes three election timeouts at most. Without `leaderWaitMs`, proposals wait only for that. */
const waitOf = <C, R>(
  { leaderWaitMs, tuning }: ServerConfig<C, R>,
  holding: Holding,
): Pick<ProposalsOptions, 'leaderWaitMs' | 'waitsOnlyByPlan'> =>
  leaderWaitMs !== undefined || holding === noHolding
    ? { leaderWaitMs }
    : { leaderWaitMs: 4 * tuning.electionTimeoutMs.max, waitsOnlyByPlan: true }

/** The bounds of a batch that a follower forwards, if it may. */
const forwardsOf = (tuning: Tuning): ProposalsOptions['forwards'] =>
  tuning.forwardProposals ? { maxCommands: tuning.maxEntriesPerMessage, maxBytes: tuning.maxBytesPerMessage } : undefined
