import type { SchedulerLike } from 'rxjs'
import { isMember } from '../../../src/raft/beside/senders.js'
import type { Message } from '../../../src/raft/messages.js'
import { noticeIn, noticeTo } from '../../../src/raft/notices.js'
import { members } from '../../../src/raft/state/configuration.js'
import type { Server } from '../../../src/raft/state/server.js'
import { noSlowWork, type SlowEvent, type SlowNotice, stepSlowWork } from '../../../src/scan/slowWork.js'
import { maxGraceMs } from '../../../src/service/grace.js'
import type { NetworkEvent } from '../network/network.js'
import type { ElectionWaiting } from '../server/electionWaiting.js'

/*
 * The notices about slow work travel beside Raft. They are not in the log, because they must not shift its indexes.
 * A lost notice costs at most an election.
 */

/** Runs `stepSlowWork`, and sends and receives its notices. */
export class SlowNotices {
  work = noSlowWork
  private sent = 0

  constructor(
    private readonly server: () => Server | null,
    private readonly send: (message: Message) => void,
    private readonly scheduler: SchedulerLike,
    private readonly electionWaiting: ElectionWaiting,
  ) {}

  dispatch(event: SlowEvent): void {
    const [work, effects] = stepSlowWork(this.work, event, this.scheduler.now())
    this.work = work
    for (const effect of effects)
      if (effect._tag === 'Tell') this.tellAll(effect.notice)
      else this.electionWaiting.grant(effect.grace === null ? [] : [{ ...effect.grace, marker: effect.grace }])
  }

  /** True for a notice. */
  takes(event: NetworkEvent): boolean {
    if (event._tag !== 'Received') return false
    const { message, incarnation = null } = event
    const notice = noticeIn(message)
    if (notice?._tag !== 'Grace' && notice?._tag !== 'Deposed') return false
    if (isMember(this.server(), message.from, incarnation))
      this.dispatch({ ...notice, term: message.term, ms: Math.min(maxGraceMs, notice.ms) })
    return true
  }

  tellAll({ _tag, ms }: Pick<SlowNotice, '_tag' | 'ms'>): void {
    const server = this.server()
    if (server === null) return
    const notice = { _tag, serial: ++this.sent, ms, lastIndex: server.log.lastIndex }
    for (const to of members(server.log.configuration)) if (to !== server.id) this.send(noticeTo(server, to, notice))
  }
}
