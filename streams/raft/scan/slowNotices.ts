import { type SchedulerLike, Subject } from 'rxjs'
import type { Answer } from '../../../src/raft/askMessages.js'
import type { Message } from '../../../src/raft/messages.js'
import { members } from '../../../src/raft/state/configuration.js'
import type { Server } from '../../../src/raft/state/server.js'
import { noSlowWork, type SlowEvent, type SlowNotice, stepSlowWork } from '../../../src/scan/slowWork.js'
import { type Grace, maxGraceMs } from '../../../src/service/grace.js'
import type { NetworkEvent } from '../network/network.js'
import { isMember } from '../server/asks.js'
import { type ElectionGrace, electionGrace } from '../server/electionGrace.js'
import { isNotice, notice } from '../server/notice.js'

/*
 * The notices about slow work travel beside Raft. They are not in the log, because they must not shift its indexes.
 * A lost notice costs at most an election.
 *
 *   kind (1) | serial (8) | milliseconds (4) | the sender's last index (8)
 */

const noticeBytes = 21
const kinds = { Grace: 1, Deposed: 2 } as const

/** Runs `stepSlowWork`, and sends and receives its notices. */
export class SlowNotices {
  readonly grace: ElectionGrace
  work = noSlowWork
  private readonly graces$ = new Subject<ReadonlyArray<Grace>>()
  private sent = 0

  constructor(
    private readonly server: () => Server | null,
    private readonly send: (message: Message) => void,
    private readonly scheduler: SchedulerLike,
  ) {
    this.grace = electionGrace(this.graces$, server, scheduler)
  }

  dispatch(event: SlowEvent): void {
    const [work, effects] = stepSlowWork(this.work, event, this.scheduler.now())
    this.work = work
    for (const effect of effects)
      if (effect._tag === 'Tell') this.tellAll(effect.notice)
      else this.graces$.next(effect.grace === null ? [] : [{ ...effect.grace, marker: effect.grace }])
  }

  /** True for a notice, and for a pre-vote during a grace. */
  takes(event: NetworkEvent): boolean {
    if (event._tag !== 'Received') return false
    const { message, incarnation = null } = event
    if (!isNotice(message) || message.data.length !== noticeBytes) return this.grace.takes(event)
    if (isMember(this.server(), message.from, incarnation)) this.dispatch(decodeNotice(message))
    return true
  }

  tellAll({ _tag, ms }: Pick<SlowNotice, '_tag' | 'ms'>): void {
    const server = this.server()
    if (server === null) return
    const view = new DataView(new ArrayBuffer(noticeBytes))
    view.setUint8(0, kinds[_tag])
    view.setFloat64(1, ++this.sent)
    view.setUint32(9, ms)
    view.setFloat64(13, server.log.lastIndex)
    for (const to of members(server.log.configuration)) if (to !== server.id) this.send(notice(server, to, new Uint8Array(view.buffer)))
  }
}

const decodeNotice = ({ term, data }: Answer): SlowNotice => {
  const view = new DataView(data.buffer, data.byteOffset)
  const ms = Math.min(maxGraceMs, view.getUint32(9))
  if (data[0] === kinds.Deposed) return { _tag: 'Deposed', ms }
  return { _tag: 'Grace', term, serial: view.getFloat64(1), ms, lastIndex: view.getFloat64(13) }
}
