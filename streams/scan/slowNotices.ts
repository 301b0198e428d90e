import { type BesideOf, messageTo } from '../../src/raft/beside/messages.js'
import type { Message } from '../../src/raft/messages.js'
import { members } from '../../src/raft/state/configuration.js'
import { noSlowWork, type SlowEvent, type SlowNotice, stepSlowWork } from '../../src/scan/slowWork.js'
import { maxGraceMs } from '../../src/grace.js'
import { Hot } from '../base/rx/hotInternals.js'
import type { Protocol } from '../loop/router.js'
import type { ElectionWaiting } from '../server/life/electionWaiting.js'
import type { ProtocolContext } from '../server/life/runProtocol.js'

/*
 * The notices about slow work travel beside Raft. They are not in the log, because they must not shift its indexes.
 * A lost notice costs at most an election.
 */

/** Runs `stepSlowWork`, and sends and receives its notices. */
export class SlowNotices implements Protocol {
  readonly message$ = new Hot<Message>()
  work = noSlowWork
  private sent = 0

  constructor(
    private readonly context: ProtocolContext,
    private readonly electionWaiting: ElectionWaiting,
  ) {}

  dispatch(event: SlowEvent): void {
    const [work, effects] = stepSlowWork(this.work, event, this.context.scheduler.now())
    this.work = work
    for (const effect of effects)
      if (effect._tag === 'Tell') this.tellAll(effect.notice)
      else this.electionWaiting.grant(effect.grace === null ? [] : [{ ...effect.grace, marker: effect.grace }])
  }

  private readonly receive = (notice: BesideOf<'Grace' | 'Deposed'>): void =>
    this.dispatch({ ...notice, ms: Math.min(maxGraceMs, notice.ms) })

  readonly owns = { Grace: this.receive, Deposed: this.receive }

  tellAll({ _tag, ms }: Pick<SlowNotice, '_tag' | 'ms'>): void {
    const server = this.context.server()
    if (server === null) return
    const notice = { _tag, serial: ++this.sent, ms, lastIndex: server.log.lastIndex }
    for (const to of members(server.log.configuration)) if (to !== server.id) this.message$.next(messageTo(server, to, notice))
  }
}
