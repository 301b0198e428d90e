import { concat, defer, type Observable, type SchedulerLike } from 'rxjs'
import { signalIn, type WaitOptions } from '../../base/abort.js'
import { disposing } from '../../base/dispose.js'
import { Abortable } from '../../raft/server/abortable.js'
import { checkedId } from '../../raft/server/options.js'
import type { Raft } from '../../raft/server/raftServer.js'
import { endWork } from '../../raft/server/whileLeading.js'
import { LeadershipTransfer, transferKind } from '../../raft/sinks/leadershipTransfer.js'
import type { Settling } from '../dispatch/settling.js'
import type { Runs } from './runs.js'

export interface DrainOptions extends Pick<Settling, 'settleCommands'> {
  /** Stops all jobs for good. */
  readonly resign: () => void
  readonly scheduler: SchedulerLike
}

/** The same server, which lets runs end before it closes or hands over. Before it closes, commands end too. */
export const withDrain = <C, R>(raft: Raft<C, R>, runs: Runs, { resign, settleCommands, scheduler }: DrainOptions): Raft<C, R> => {
  const closed$ = defer(() => raft.close())
  const close: Raft['close'] = () => {
    const since = scheduler.now()
    const closeNow = (): Observable<unknown> => {
      endWork(raft.role$)
      resign()
      return concat(settleCommands(since), closed$)
    }
    runs.drain(closeNow).subscribe()
    return raft.stopped$
  }
  const transferLeadership = (to?: string, how?: WaitOptions): unknown => {
    if (runs.isIdle) return raft.transferLeadership(to, how)
    const signal = signalIn(how)
    if (to !== undefined) checkedId(to, 'to')
    const begin = (): LeadershipTransfer => {
      const transfer = new LeadershipTransfer()
      runs.drain(() => raft.transferLeadership(to)).subscribe((event) => transfer.tell(event))
      return transfer
    }
    return signal === undefined ? begin() : new Abortable(signal, transferKind, begin)
  }
  return { ...raft, close, ...disposing(close), transferLeadership: transferLeadership as Raft['transferLeadership'] }
}
