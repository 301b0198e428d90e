import { signalIn, type WaitOptions } from '../../base/abort.js'
import { outsideRequests } from '../../base/asyncContext.js'
import { Abortable } from '../../raft/server/calls/abortable.js'
import { checkedId } from '../../raft/server/options/options.js'
import type { Raft } from '../../raft/server/contract/raftServer.js'
import { LeadershipTransfer, transferKind } from '../../raft/sinks/leadershipTransfer.js'
import type { Runs } from './runs.js'

/** A `transferLeadership` that first lets the runs of jobs end. */
export const transferAfterRuns = (raft: Pick<Raft, 'transferLeadership'>, runs: Runs): Raft['transferLeadership'] => {
  const transferLeadership = (to?: string, how?: WaitOptions): unknown => {
    if (runs.isIdle) return raft.transferLeadership(to, how)
    const signal = signalIn(how)
    if (to !== undefined) checkedId(to, 'to')
    const begin = (): LeadershipTransfer => {
      const transfer = new LeadershipTransfer()
      outsideRequests(() => runs.drain(() => raft.transferLeadership(to)).subscribe((event) => transfer.tell(event)))
      return transfer
    }
    return signal === undefined ? begin() : new Abortable(signal, transferKind, begin)
  }
  return transferLeadership as Raft['transferLeadership']
}
