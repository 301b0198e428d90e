import { type SchedulerLike, Subject } from 'rxjs'
import type { Message } from '../../../src/raft/messages.js'
import { members } from '../../../src/raft/state/configuration.js'
import type { Server } from '../../../src/raft/state/server.js'
import { firstGraceMs, type Grace, maxGraceMs } from '../../../src/service/grace.js'
import type { NetworkEvent } from '../network/network.js'
import { isMember } from '../server/asks.js'
import { type ElectionGrace, electionGrace } from '../server/electionGrace.js'
import { isNotice, notice } from '../server/notice.js'

/*
 * Two notices travel beside Raft. They are not in the log, because they must not shift its indexes.
 * A lost one costs at most an election.
 *
 *   kind (1) | serial (8) | milliseconds (4) | the sender's last index (8)
 */

const noticeBytes = 21
/** `grace`: wait this long for the leader. `deposed`: a reducer has blocked this long, and cost its server the lead. */
const kinds = { grace: 1, deposed: 2 } as const

/** An announcement costs a round trip, and delays a failover. So a leader goes back to none after this time. */
const cautiousMs = 60_000

/** A server that has blocked may have lost its connections, so it sends `deposed` with this many heartbeats. */
const repeats = 10

/** What a server knows of slow commands: when its own lead needs an election grace, and when it grants one. */
export class SlowWork {
  readonly grace: ElectionGrace
  private readonly graces$ = new Subject<ReadonlyArray<Grace>>()
  private lastBlock = { forMs: 0, at: -Infinity }
  private hasCostALead = false
  private repeatsLeft = 0
  private sent = 0
  private heard = { term: 0, serial: 0, lastIndex: Infinity }

  constructor(
    private readonly server: () => Server | null,
    private readonly send: (message: Message) => void,
    private readonly scheduler: SchedulerLike,
  ) {
    this.grace = electionGrace(this.graces$, server, scheduler)
  }

  /** The grace for work that may be slow. */
  get graceMs(): number {
    return Math.min(maxGraceMs, Math.max(firstGraceMs, 4 * this.lastBlock.forMs))
  }

  /** True if a batch should be announced. One that cannot be resent has no second chance, so it always is, then. */
  isExpected(canBeResent: boolean): boolean {
    return this.scheduler.now() < this.lastBlock.at + cautiousMs || (this.hasCostALead && !canBeResent)
  }

  /** The next entry shows that the work is done, also if the notice of that is lost. */
  moved({ log }: Server): void {
    if (log.lastIndex <= this.heard.lastIndex || log.lastTerm < this.heard.term) return
    this.heard = { ...this.heard, lastIndex: Infinity }
    this.graces$.next([])
  }

  blocked(forMs: number): void {
    this.lastBlock = { forMs, at: this.scheduler.now() }
  }

  announce(graceMs: number): void {
    this.tellAll(kinds.grace, graceMs)
  }

  deposed(): void {
    this.hasCostALead = true
    this.repeatsLeft = repeats
    this.repeatNews()
  }

  get hasNews(): boolean {
    return this.repeatsLeft > 0
  }

  repeatNews(): void {
    if (!this.hasNews) return
    this.repeatsLeft--
    this.tellAll(kinds.deposed, this.lastBlock.forMs)
  }

  /** True for a notice, and for a pre-vote during a grace. */
  takes(event: NetworkEvent): boolean {
    if (event._tag !== 'Received') return false
    const { message, incarnation = null } = event
    if (!isNotice(message) || message.data.length !== noticeBytes) return this.grace.takes(event)
    const { from, term, data } = message
    const server = this.server()
    if (server === null || !isMember(server, from, incarnation)) return true
    const view = new DataView(data.buffer, data.byteOffset)
    const serial = view.getFloat64(1)
    const ms = Math.min(maxGraceMs, view.getUint32(9))
    if (data[0] === kinds.deposed) {
      this.hasCostALead = true
      this.blocked(ms)
    } else if (term > this.heard.term || (term === this.heard.term && serial > this.heard.serial)) {
      this.heard = { term, serial, lastIndex: view.getFloat64(13) }
      this.graces$.next([{ marker: message, term, ms }])
    }
    return true
  }

  private tellAll(kind: number, ms: number): void {
    const server = this.server()!
    const view = new DataView(new ArrayBuffer(noticeBytes))
    view.setUint8(0, kind)
    view.setFloat64(1, ++this.sent)
    view.setUint32(9, ms)
    view.setFloat64(13, server.log.lastIndex)
    for (const to of members(server.log.configuration)) if (to !== server.id) this.send(notice(server, to, new Uint8Array(view.buffer)))
  }
}
