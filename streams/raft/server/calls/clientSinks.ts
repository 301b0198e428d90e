import { type Sink, sinkOf } from '../../loop/sink.js'
import { flush } from '../../sinks/flush.js'
import { membership, type MembershipSink } from '../../sinks/membership.js'
import { proposals, type ProposalsOptions, type ProposalsSink } from '../../sinks/proposals.js'
import { reads, type ReadsSink } from '../../sinks/reads.js'
import { transfers, type TransfersSink } from '../../sinks/transfer.js'
import { resignAfterWork, transferAfterWork } from '../lead/afterWork.js'
import type { ServerConfig } from '../contract/config.js'
import type { HandOver } from '../lead/handOver.js'
import { leasing } from '../lead/leasing.js'
import type { Tuning } from '../options/options.js'
import type { Leaving, Transfer } from '../contract/wiring.js'

/** The sinks of the four kinds of calls. Each keeps its calls until their outcomes are known. */
export interface ClientSinks<R> {
  readonly sinks: ReadonlyArray<Sink>
  readonly proposals: ProposalsSink<R>
  readonly reads: ReadsSink
  readonly membership: MembershipSink
  readonly transfers: TransfersSink
  /** A transfer that ends the leader's work first. With a `leaving`, the writes of all servers wait for it. */
  readonly plannedTransfer: Transfer
  /** The settings of leases, which must be equal at all servers. The network compares them. */
  readonly constants: Readonly<Record<string, number>>
}

interface ClientParts<R> extends Pick<ProposalsOptions<R>, 'result$'> {
  readonly handOver: HandOver
  readonly leaving: Leaving | undefined
}

export const clientSinks = <C, R>(config: ServerConfig<C, R>, { result$, handOver, leaving }: ClientParts<R>): ClientSinks<R> => {
  const { tuning, wiring, state$, leaderWaitMs, scheduler } = config
  const { work } = config.observed
  const { maxProposals, maxCommandBytes, maxReads, catchUpTimeoutMs, electionTimeoutMs } = tuning
  const proposalsOf = wiring.scan?.proposals ?? proposals
  const mayPassOn = (): boolean => leaving?.isTransferring() === true && !work.hasBoundCalls
  const forwarding = { forwards: forwardsOf(tuning), leaderWaitMs, isLeaderClosing: leaving?.holdsProposals, mayPassOn }
  const leases = leasing(tuning, scheduler)
  const calls = {
    proposals: proposalsOf<R>({ scheduler, maxProposals, maxCommandBytes, result$, termOfWork: work.termOfWork, ...forwarding }),
    reads: reads({ scheduler, maxReads, leaderWaitMs, ...leases.readers }),
    membership: membership({ scheduler, catchUpTimeoutMs }),
    transfers: transfers({ scheduler, newLeaderWithinMs: electionTimeoutMs.max, successor: handOver.successor }),
  }
  const leader = { work, leaving, transfer: calls.transfers.transfer, state$, scheduler }
  const plannedTransfer = transferAfterWork(leader)
  const sinks = [
    wiring.standIn?.aroundProposals(calls.proposals.sink) ?? calls.proposals.sink,
    calls.reads.sink,
    resignAfterWork(calls.membership.sink, leader),
    ...leases.sinks,
    calls.transfers.sink,
    sinkOf([], () => handOver.run(plannedTransfer)),
    flush({ scheduler }),
  ]
  return { ...calls, plannedTransfer, sinks, constants: leases.constants }
}

/** The bounds of a batch that a follower forwards, if it may. */
const forwardsOf = (tuning: Tuning): ProposalsOptions['forwards'] =>
  tuning.forwardProposals ? { maxCommands: tuning.maxEntriesPerMessage, maxBytes: tuning.maxBytesPerMessage } : undefined
