import { leads } from '../../src/raft/state/server.js'
import { Proposal } from '../sinks/proposal.js'
import { proposals, type ProposalsOptions, type ProposalsSink } from '../sinks/proposals.js'
import type { ScanAdmission } from './admission.js'
import type { MachineOutcome } from './outcome.js'

/** The proposals of a server's own clients that have not ended. */
export class PendingProposals {
  count = 0
  bytes = 0
}

/** The clients of a `scanMachine`, behind its admission. Commands that have changed nothing are counted apart. */
export const scanClients = <R>(options: ProposalsOptions<R>, admission: ScanAdmission, pending: PendingProposals): ProposalsSink<R> => {
  // With `forwards`, one batch is in flight at a time. The admission needs that also if Raft forwards nothing.
  const clients = proposals({ ...options, forwards: options.forwards ?? { maxCommands: Infinity, maxBytes: Infinity } })
  const ended = { declined: 0, threw: 0, overloaded: 0, repeated: 0, keyRefused: 0 }

  /** Raft does not see the commands that wait for the reducer, so their bytes are bounded here. */
  const isFull = ({ length }: Uint8Array, { server }: ScanAdmission): boolean =>
    server !== null && leads(server) && length <= options.maxCommandBytes && pending.bytes + length > server.settings.maxUncommittedBytes

  const refuse = (command: Uint8Array): Proposal<R> => {
    const proposal = new Proposal<R>(command)
    ended.overloaded++
    proposal.end({ _tag: 'Overloaded', limit: 'maxUncommittedBytes' })
    return proposal
  }

  return {
    sink: admission.around(clients.sink),
    propose: (command) => {
      if (isFull(command, admission)) return refuse(command)
      const proposal = clients.propose(command)
      pending.count++
      pending.bytes += command.length
      proposal.listen((event) => {
        if (event._tag === 'Appended' || event._tag === 'Committed') return
        pending.count--
        pending.bytes -= command.length
        const tag = event._tag === 'Applied' ? (event.result as MachineOutcome | null | undefined)?._tag : undefined
        if (tag === 'Declined') ended.declined++
        if (tag === 'Threw') ended.threw++
        if (tag === 'Repeat') ended.repeated++
        if (tag === 'KeyRefused') ended.keyRefused++
      })
      return proposal
    },
    counts: () => {
      const counts = clients.counts()
      const { declined, threw, overloaded, repeated, keyRefused } = ended
      const applied = counts.applied - declined - threw - repeated - keyRefused
      return { ...counts, applied, refused: counts.refused + overloaded + keyRefused, declined, threw, ...(repeated > 0 && { repeated }) }
    },
  }
}
