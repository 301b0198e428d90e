import type { LogIndex, NodeId } from '../../../src/raft/ids.js'
import type { MembershipRequest } from '../sinks/membershipPlan.js'
import type { MembershipSink } from '../sinks/membership.js'
import { MembershipStory } from '../sinks/membershipProgress.js'
import { LeadershipTransfer } from '../sinks/leadershipTransfer.js'
import { Proposal } from '../sinks/proposal.js'
import type { ProposalsSink } from '../sinks/proposals.js'
import { Reading } from '../sinks/reading.js'
import type { ReadOptions, ReadsSink } from '../sinks/reads.js'
import { stopped } from '../sinks/stopped.js'
import type { TransfersSink } from '../sinks/transfer.js'

export interface AskingOptions<R> {
  readonly hasStopped: () => boolean
  readonly clients: Pick<ProposalsSink<R>, 'propose'>
  readonly readers: Pick<ReadsSink, 'read'>
  readonly members: Pick<MembershipSink, 'changeMembership'>
  readonly operators: Pick<TransfersSink, 'transfer'>
}

/**
 * Everything that one can ask a server for. A server that does not run yet refuses as one without a leader: ask again
 * soon. A server that has stopped says so.
 */
export const asking = <R>({ hasStopped, clients, readers, members, operators }: AskingOptions<R>) => {
  const read$ = <A>(read: (index: LogIndex) => A, how?: ReadOptions): Reading<A> => {
    if (!hasStopped()) return readers.read(read, how)
    const reading = new Reading(read)
    reading.refuse(stopped)
    return reading
  }
  return {
    propose: (command: Uint8Array): Proposal<R> => (hasStopped() ? ended(new Proposal<R>(command)) : clients.propose(command)),
    reads: { read$, readIndex: (how?: ReadOptions): Reading<LogIndex> => read$((index) => index, how) },
    changeMembership: (request: MembershipRequest): MembershipStory =>
      hasStopped() ? asStopped(new MembershipStory()) : members.changeMembership(request),
    transfer: (to: NodeId | null): LeadershipTransfer => (hasStopped() ? asStopped(new LeadershipTransfer()) : operators.transfer(to)),
  }
}

const ended = <R>(proposal: Proposal<R>): Proposal<R> => {
  proposal.end(stopped)
  return proposal
}

const asStopped = <Progress extends MembershipStory | LeadershipTransfer>(progress: Progress): Progress => {
  progress.tell(stopped)
  return progress
}
