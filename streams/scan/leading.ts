import { absurd } from '../../src/absurd.js'
import type { RaftEvent } from '../../src/raft/event.js'
import { logIndex } from '../../src/raft/ids.js'
import type { Message } from '../../src/raft/messages.js'
import { endOfPast } from '../../src/raft/state/past.js'
import { leads, type Server } from '../../src/raft/state/server.js'
import { type ScanBatch, expiry, isResent, type Proposed, upkeep } from '../../src/scan/batch.js'
import { hasOutcomes, type LeadEffect, type LeadEvent, noLead, stepLead } from '../../src/scan/lead.js'
import { expectsSlowWork, graceMsOf } from '../../src/scan/slowWork.js'
import { LeaderReducer } from './leaderReducer.js'
import type { RunningScan } from './runningScan.js'
import type { ScanConfig } from './scanConfig.js'
import type { SlowNotices } from './slowNotices.js'

export interface LeadingOptions extends ScanConfig {
  readonly scan: RunningScan
  /** True if `whileLeading` has started work in this term. Its commands must not reach the next leader. */
  readonly hasWorked: (term: number) => boolean
}

/** How a leader reaches the rest of its server. */
export interface LeadingPorts {
  readonly server: () => Server | null
  readonly submit: (event: RaftEvent) => void
  readonly send: (message: Message) => void
  /** Asks for `woken` in the next turn. */
  readonly wake: () => void
  /** Gives back the batch of this server's clients, which is in no log. */
  readonly giveBack: (batch: Proposed, how: { readonly hasBlocked: boolean; readonly mayResend: boolean }) => void
}

/** The first leader may still be blocked, so no server knows how long a resent command takes. */
const resentGraceMs = 30_000

/** If no voter can write, the lead comes back to each of them within this time. */
const roundMs = 10_000

/** One term in which this server leads. */
interface Leadership {
  readonly term: number
  readonly reducer: LeaderReducer
  /** The state is current when this index is applied. */
  readonly endOfPast: number
}

/** Runs the leader's pure step, and performs its effects. */
export class Leading {
  private lead = noLead
  private leader: Leadership | null = null
  private ledUnfitAt = -Infinity
  private readonly events: LeadEvent[] = []

  constructor(
    private readonly options: LeadingOptions,
    private readonly ports: LeadingPorts,
    private readonly notices: SlowNotices,
  ) {}

  /** True while commands must pass the reducer before Raft gets them. */
  get isLeader(): boolean {
    return this.leader !== null
  }

  /** True while it needs `woken` after each step of the server, and `beat` with each heartbeat. */
  get isBusy(): boolean {
    return this.lead.batches.length > 0 || this.leader?.reducer.finding === 'Unfit' || this.isLookDue
  }

  /** A new leader looks at its state as soon as that is current, even if no command comes. */
  private get isLookDue(): boolean {
    return this.leader?.reducer.finding === 'Unseen' && this.options.scan.index >= this.leader.endOfPast
  }

  /** Takes each state of the server. */
  moved(server: Server): void {
    const { scan, scheduler } = this.options
    if (this.leader?.reducer.finding === 'Unfit') this.ledUnfitAt = scheduler.now()
    if (!leads(server)) this.leader = null
    else if (this.leader?.term !== server.currentTerm) {
      const reducer = new LeaderReducer(scan, this.options, scheduler.now() - this.ledUnfitAt < roundMs)
      this.leader = { term: server.currentTerm, reducer, endOfPast: endOfPast(server) }
    }
  }

  offer(batch: ScanBatch): void {
    this.dispatch({ _tag: 'Offered', batch })
  }

  /** Appends an entry that lets the time of the idempotency keys pass. */
  expireKeys(): void {
    if (this.isLeader && !this.lead.batches.includes(expiry)) this.offer(expiry)
  }

  woken(): void {
    this.dispatch({ _tag: 'Woken' })
    const server = this.ports.server()
    if (server === null || !this.isLookDue || this.lead.batches.length > 0) return
    const finding = this.leader?.reducer.look(server)
    if (finding === 'Busy') this.ports.wake()
    if (finding === 'UpkeepDue') this.dispatch({ _tag: 'UpkeepDue' })
  }

  beat(server: Server): void {
    if (this.isLeader) this.reassureFollowers(server)
  }

  /** An event that an effect causes waits until all effects of the step are performed. */
  private dispatch(event: LeadEvent): void {
    if (this.events.push(event) > 1) return
    const { scheduler, heartbeatMs, maxEntryBytes } = this.options
    for (const next of this.events) {
      const server = this.ports.server()
      if (server === null) break
      const [lead, effects] = stepLead(this.lead, next, {
        server,
        now: scheduler.now(),
        heartbeatMs,
        maxEntryBytes,
        graceFor: this.graceFor,
      })
      this.lead = lead
      for (const effect of effects) this.perform(effect)
    }
    this.events.length = 0
  }

  private readonly graceFor = (batch: ScanBatch): number => {
    const { work } = this.notices
    if (batch === expiry) return 0
    if (isResent(batch)) return Math.max(resentGraceMs, graceMsOf(work))
    const canBeResent = batch._tag === 'Received' || !this.options.hasWorked(this.leader!.term)
    return batch === upkeep || expectsSlowWork(work, canBeResent, this.options.scheduler.now()) ? graceMsOf(work) : 0
  }

  private perform(effect: LeadEffect): void {
    const { ports, notices, options } = this
    const server = ports.server()
    if (server === null) return
    switch (effect._tag) {
      case 'Reduce': {
        if (!hasOutcomes(server)) return
        const reduced = this.leader?.reducer.reduce(server, effect.batch, effect.roomBytes) ?? 'Waiting'
        if (reduced === 'Busy') return ports.wake()
        return reduced === 'Waiting' ? undefined : this.dispatch(reduced)
      }
      case 'Submit':
        ports.submit(effect.batch)
        return this.leader?.reducer.submitted(ports.server() ?? server)
      case 'Announce':
        return notices.tellAll({ _tag: 'Grace', ms: effect.graceMs })
      case 'Heartbeat':
        this.reassureFollowers(server)
        return ports.submit({ _tag: 'HeartbeatDue', generation: server.counters.heartbeat })
      case 'Excuse': {
        notices.dispatch({ _tag: 'Blocked', forMs: effect.forMs })
        // A pause ends the lease and excuses the followers, so Raft hears only of one that would end the lead.
        const endsLead = effect.forMs >= server.settings.electionTimeoutMs.max - 2 * options.heartbeatMs
        return endsLead ? ports.submit({ _tag: 'Paused', forMs: Math.round(effect.forMs), isAnnounced: true }) : undefined
      }
      case 'Deposed': {
        const { own, term, hasBlocked } = effect
        if (hasBlocked) notices.dispatch({ _tag: 'LeadLost' })
        return own && ports.giveBack(own, { hasBlocked, mayResend: hasBlocked && !isResent(own) && !options.hasWorked(term) })
      }
      case 'Wake':
        return ports.wake()
      default:
        return absurd(effect)
    }
  }

  /** An empty reply tells a follower that its batch is not lost. */
  private reassureFollowers({ id }: Server): void {
    for (const batch of this.lead.batches) {
      if (batch._tag !== 'Received') continue
      const { from, seq, term } = batch.message
      this.ports.send({ _tag: 'ProposeReply', from: id, to: from, re: seq, term, firstIndex: logIndex(0), count: 0, refusal: null })
    }
  }
}
