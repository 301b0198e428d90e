import type { SchedulerLike } from 'rxjs'
import { fn } from '../../src/options/checks.js'
import { InvalidOption } from '../../src/options/invalidOption.js'
import type { LogIndex } from '../../src/raft/ids.js'
import { signalIn, type WaitOptions } from '../base/abort.js'
import { StatesObservable } from '../base/rx/states.js'
import type { Raft } from '../server/contract/raftServer.js'
import type { ScanMembers } from '../server/scanRaft.js'
import { readNames, type ReadOptions } from '../sinks/reads.js'
import { liveOf, type LiveScan } from './live.js'
import type { MachineOutcome } from './outcome.js'
import { readableState, whyUnreadable } from './readability.js'
import type { RunningScan } from './runningScan.js'
import { type PlainProposal, ScanProposal } from './scanProposal.js'

type Members = Omit<ScanMembers<unknown, unknown, never, unknown>, 'propose'> &
  Record<'read$' | 'propose' | 'snapshot', unknown> & {
    /** No public type has it: only the answers to the command line read it. */
    readonly live?: LiveScan
  }

/** The members that a scan adds to a plain server, or replaces. */
export const scanMembers = <C>(raft: Raft<C, MachineOutcome>, scan: RunningScan, scheduler: SchedulerLike): Members => ({
  value$: new StatesObservable(scan.value$, { scheduler }),
  readValue: (how) => raft.read$(() => readableState(scan), { ...how, signal: signalIn(how, readNames), waitsForLeader: true }),
  read$: (read: (index: LogIndex) => unknown, how?: ReadOptions) => {
    fn('read', read)
    return raft.read$((index) => {
      readableState(scan)
      return read(index)
    }, how)
  },
  // A `ScanProposal` has all public members of a `Proposal`, so the server can stand where a `Raft` is expected.
  propose: (command: C, how?: WaitOptions & { readonly idempotencyKey?: unknown }) =>
    // oxlint-disable-next-line typescript/no-unsafe-class-instance-assignment -- each call of a server is one
    new ScanProposal(raft.propose(command, how) as PlainProposal<unknown>, how?.idempotencyKey !== undefined),
  snapshot: () => {
    throw new InvalidOption('snapshots', 'are taken by scanMachine itself: set snapshots.everyEntries to take them sooner')
  },
  whyUnreadable: () => whyUnreadable(scan),
  live: liveOf(scan),
})
