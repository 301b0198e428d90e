import { Observable, type SchedulerLike, type Subscriber, type Subscription } from 'rxjs'
import type { EffectOf } from '../../src/raft/effect.js'
import type { RaftEvent, RequestId } from '../../src/raft/event.js'
import { after, logIndex } from '../../src/raft/ids.js'
import { leaderOf, type Server } from '../../src/raft/state/server.js'
import { type Sink, sinkOf } from '../loop/sink.js'
import { byteArray } from '../../src/options/checks.js'
import { checkNames } from '../../src/options/names.js'
import { type CallOrigin, callOrigin } from '../base/calls/unreceived.js'
import { endTimeSlice } from '../base/time/clock.js'
import type { Result } from './applied.js'
import { EarlyResults } from './earlyResults.js'
import { LeaderWait } from './leaderWait.js'
import { Proposal, type ProposalProgress, type ProposalFailure } from './proposal.js'
import { ProposalQueue } from './proposalQueue.js'
import { stopped } from './stopped.js'

/**
 * The bounds on proposals that have not ended, and the results of their entries.
 *
 * @example
 * const { maxProposals, maxCommandBytes } = defaultTuning
 * const forwards = { maxCommands: 100, maxBytes: 1 << 20 }
 * const clientsOf = <R>(machine: AppliedSink<Uint8Array, R>) =>
 *   proposals<R>({ scheduler, maxProposals, maxCommandBytes, result$: machine.result$, forwards })
 */
export interface ProposalsOptions<R = unknown> {
  /** The clock that gathers proposals into batches, and measures their waits. */
  readonly scheduler: SchedulerLike
  /** The most proposals that have not ended; the next one is `Overloaded` at once. */
  readonly maxProposals: number
  /** The longest command; a longer one is `Overloaded` at once. */
  readonly maxCommandBytes: number
  /** The results of committed entries, from `applied`. */
  readonly result$: Observable<Result<R>>
  /**
   * The bounds of a batch that a follower forwards to its leader. A longer command goes alone. Default: none, so a
   * follower refuses proposals.
   */
  readonly forwards?: { readonly maxCommands: number; readonly maxBytes: number } | undefined
  /** The longest time that a proposal waits while no leader is known. Then it is `NotLeader`. Default 0. */
  readonly leaderWaitMs?: number | undefined
  /** @internal True if `leaderWaitMs` counts only during a planned change of the leader. */
  readonly waitsOnlyByPlan?: boolean | undefined
  /** @internal True if proposals should wait for the leader after that of this term. */
  readonly isLeaderClosing?: ((term: number) => boolean) | undefined
  /** @internal The term in which a proposal that is made now must stay, or null. */
  readonly termOfWork?: (() => number | null) | undefined
  /** @internal True if the proposals that wait at a leader which steps down may go to its successor. */
  readonly mayPassOn?: (() => boolean) | undefined
  /** @internal */
  readonly retries?: Retries | undefined
  /** @internal The memory for the proposals that have not ended. Beyond it, the next one is `Overloaded`. */
  readonly room?: number | undefined
  /** @internal Default: a failure that nothing has received is logged on the console. */
  readonly origin?: CallOrigin | undefined
}

/** @internal The calls that propose their commands again, ahead of all later proposals. */
export interface Retries {
  readonly connect: (unsent: Unsent) => void
  /** Is called before each batch. It makes the proposals that go first, and returns them. `Later` holds the batch. */
  readonly proposeFirst: () => ReadonlyArray<Proposal> | 'Later'
}

/** @internal The proposals that are in no batch yet. */
export interface Unsent {
  /** Makes a batch as soon as that is possible, also if only retries wait. */
  readonly offer: () => void
  /** Ends the proposal, unless it has left already. */
  readonly withdraw: (proposal: Proposal, refusal: ProposalFailure) => void
}

/**
 * The number of proposals, by how they ended.
 *
 * @example
 * const isIdle = ({ pending }: ProposalCounts) => pending === 0
 * await firstValueFrom(server.metrics$.pipe(filter(({ proposals }) => isIdle(proposals)))) // when all have ended
 */
export interface ProposalCounts {
  readonly pending: number
  readonly applied: number
  readonly refused: number
  readonly indeterminate: number
  /** Only for a `scanMachine`: its reducer has returned `decline`. They do not count as applied. */
  readonly declined?: number
  /** Only for a `scanMachine`: its reducer has thrown. They do not count as applied. */
  readonly threw?: number
  /** Only for a `scanMachine`, from the first one on: an idempotency key has given an earlier command's outcome. */
  readonly repeated?: number
}

/** Clients, as a sink, and the function with which they propose. */
export interface ProposalsSink<R> {
  /** Give this to `raft`, in `sinks`. */
  readonly sink: Sink
  /** Proposes a command, at once and only once. */
  readonly propose: (command: Uint8Array) => Proposal<R>
  /** The number of proposals that wait, and how the others ended. */
  readonly counts: () => ProposalCounts
}

/**
 * Clients, as a sink. It knows the proposal behind each index, so the core need not. All commands of one turn of the
 * scheduler go to the core as one batch.
 *
 *   propose  --(abc)---d--
 *   events   --p-------q--     p: Proposed [a b c], q: Proposed [d]
 *
 * With `forwards` a follower sends batches to its leader, one at a time. The next batch has what is proposed meanwhile.
 *
 * @example
 * const clientsOf = (machine: AppliedSink<Uint8Array, number>) => {
 *   const clients = proposals({ scheduler, maxProposals: 1_000, maxCommandBytes: 1 << 20, result$: machine.result$ })
 *   return { sinks: [clients.sink, machine.sink], propose: clients.propose }
 * }
 */
export const proposals = <R>(options: ProposalsOptions<R>): ProposalsSink<R> => {
  checkNames(options, [
    'scheduler',
    'maxProposals',
    'maxCommandBytes',
    'result$',
    'forwards',
    'leaderWaitMs',
    'waitsOnlyByPlan',
    'isLeaderClosing',
    'termOfWork',
    'mayPassOn',
    'retries',
    'origin',
    'room',
  ])
  const clients = new Clients(options)
  const { origin = callOrigin(options.scheduler) } = options
  return { sink: clients.sink, propose: (command) => clients.propose(command).madeAt(origin), counts: () => clients.counts() }
}

/** The memory of a pending proposal of a scan, beside its command. */
const proposalBytes = 1_280

/** Only a replica knows its heap. */
const defaultRoom = 512 << 20

class Clients<R> {
  /** The proposals of this turn. */
  #gathered: Proposal<R>[] = []
  /** The batches that the core has received. It answers within the turn, or when the leader has answered a follower. */
  readonly #asked = new Map<RequestId, ReadonlyArray<Proposal<R>>>()
  readonly #appended: ProposalQueue<R>
  readonly #leaderless: LeaderWait<Proposal<R>>
  readonly #early: EarlyResults<R>
  /** The proposals that a transfer has refused once. A second refusal ends them, so that none circles for ever. */
  readonly #returned = new WeakSet<Proposal<R>>()
  /** The last index that this server's state machine has applied, or has from a snapshot. */
  #reached = logIndex(0)
  #requests = 0
  #pending = 0
  /** The memory of the pending proposals. */
  #bytes = 0
  readonly #ended = { applied: 0, refused: 0, indeterminate: 0 }
  #server: Server | null = null
  /** The last term whose leader this server has known. */
  #ledTerm = 0
  #out: Subscriber<RaftEvent> | null = null
  #turn: Subscription | undefined

  constructor(private readonly options: ProposalsOptions<R>) {
    this.#appended = new ProposalQueue(this.#end)
    this.#leaderless = new LeaderWait(options, (proposal) => this.#end(proposal, { _tag: 'NotLeader', leader: null }))
    this.#early = new EarlyResults(options.maxProposals)
    options.retries?.connect({
      offer: () => this.#offerInTurn(true),
      withdraw: (proposal, refusal) => this.#withdraw(proposal as Proposal<R>, refusal),
    })
  }

  readonly sink: Sink = sinkOf(
    ['Appended', 'Refused', 'Unanswered'],
    (effect$, state$) =>
      new Observable<RaftEvent>((subscriber) => {
        this.#out = subscriber
        subscriber.add(state$.subscribe((now) => this.#onState(now)))
        subscriber.add(this.options.result$.subscribe((result) => this.#onResult(result)))
        subscriber.add(
          effect$.subscribe({
            next: (effect) => this.#onAnswer(effect),
            error: (error: unknown) => subscriber.error(error),
          }),
        )
        subscriber.add(() => this.#stop())
      }),
  )

  propose(command: Uint8Array): Proposal<R> {
    byteArray('command', command)
    const { maxCommandBytes, maxProposals, room = defaultRoom, origin } = this.options
    const proposal = new Proposal<R>(command)
    const isFull = this.#pending >= maxProposals || this.#bytes + (origin?.heldBytes ?? 0) >= room
    this.#pending++
    this.#bytes += proposalBytes + command.length
    if (this.#out === null) this.#end(proposal, { _tag: 'NotLeader', leader: null })
    else if (command.length > maxCommandBytes) this.#end(proposal, { _tag: 'Overloaded', limit: 'maxCommandBytes' })
    else if (isFull) this.#end(proposal, { _tag: 'Overloaded', limit: 'maxProposals' })
    else if (this.#isOfEndedLead()) this.#refuseInTurn(proposal)
    else {
      this.#gathered.push(proposal)
      this.#offerInTurn()
    }
    return proposal
  }

  counts(): ProposalCounts {
    return { pending: this.#pending, ...this.#ended }
  }

  /** True for a call of a leader's work, which learns only after this sink that the lead is lost. */
  #isOfEndedLead(): boolean {
    return this.#server?.role._tag !== 'Leader' && (this.options.termOfWork?.() ?? null) !== null
  }

  /** Work that repeats a refused call at once would otherwise never let its server end it. */
  #refuseInTurn(proposal: Proposal<R>): void {
    this.options.scheduler.schedule(() => this.#end(proposal, { _tag: 'NotLeader', leader: this.#server && leaderOf(this.#server) }))
  }

  #withdraw(proposal: Proposal<R>, refusal: ProposalFailure): void {
    const at = this.#gathered.indexOf(proposal)
    if (at !== -1) this.#gathered.splice(at, 1)
    if (at !== -1 || this.#leaderless.remove(proposal)) this.#end(proposal, refusal)
  }

  #offerInTurn(isDue = this.#gathered.length > 0): void {
    const { forwards, scheduler } = this.options
    const isWaiting = forwards !== undefined && this.#asked.size > 0
    if (isDue && !isWaiting) this.#turn ??= scheduler.schedule(this.#offerGathered)
  }

  readonly #offerGathered = (): void => {
    // A pause may have ended since the last state, and these proposals must not overtake those that still wait.
    const mustWait = this.#mustWait() || !this.#leaderless.isEmpty
    if (mustWait) for (const proposal of this.#gathered.splice(0)) this.#leaderless.add(proposal)
    const mayLeave = !mustWait && this.#putRetriesFirst()
    this.#turn = undefined
    if (!mayLeave || this.#gathered.length === 0) return
    const batch = this.#gathered.splice(0, this.#batchLength())
    this.#asked.set(++this.#requests, batch)
    this.#out?.next({ _tag: 'Proposed', request: this.#requests, commands: batch.map(({ command }) => command) })
  }

  /** False if no batch may leave yet. */
  #putRetriesFirst(): boolean {
    const retries = this.options.retries?.proposeFirst()
    if (retries === 'Later') return false
    if (retries === undefined || retries.length === 0) return true
    const first = new Set(retries)
    this.#gathered.sort((a, b) => Number(first.has(b)) - Number(first.has(a)))
    return true
  }

  #mustWait(): boolean {
    const { waitsOnlyByPlan = false, isLeaderClosing, mayPassOn } = this.options
    if (!this.#leaderless.isEnabled || this.#server === null || !this.#lacksLeader(this.#server)) return false
    return !waitsOnlyByPlan || isLeaderClosing?.(this.#ledTerm) === true || mayPassOn?.() === true
  }

  #lacksLeader(server: Server): boolean {
    return leaderOf(server) === null || this.options.isLeaderClosing?.(server.currentTerm) === true
  }

  /** The number of gathered commands that go into one batch. */
  #batchLength(): number {
    const { forwards } = this.options
    if (forwards === undefined || this.#server?.role._tag === 'Leader') return this.#gathered.length
    let bytes = 0
    const tooMany = this.#gathered.findIndex(
      ({ command }, i) => i === forwards.maxCommands || (bytes += command.length) > forwards.maxBytes,
    )
    return tooMany === -1 ? this.#gathered.length : Math.max(1, tooMany)
  }

  #onState(now: Server): void {
    const before = this.#server
    this.#server = now
    if (leaderOf(now) !== null) this.#ledTerm = now.currentTerm
    if (before === null) return
    if (now.commitIndex !== before.commitIndex) this.#appended.notifyCommitted(now)
    if (hasLostLeader(before, now)) this.#appended.abandonUncommitted()
    if (before.role._tag === 'Leader' && now.role._tag !== 'Leader') this.#refuseUnoffered(now)
    if (this.#leaderless.isEmpty || this.#lacksLeader(now)) return
    this.#gathered = [...this.#leaderless.release(), ...this.#gathered]
    this.#offerInTurn()
  }

  /** A leader's own decisions, such as the end of a lease, must not reach the next leader by surprise. */
  #refuseUnoffered(now: Server): void {
    if (this.options.mayPassOn?.() === true || (this.options.forwards === undefined && this.#leaderless.isEmpty)) return
    this.#turn?.unsubscribe()
    this.#turn = undefined
    for (const proposal of [...this.#leaderless.release(), ...this.#gathered.splice(0)])
      this.#end(proposal, { _tag: 'NotLeader', leader: leaderOf(now) })
  }

  #onResult(result: Result<R>): void {
    this.#reached = result.index
    if (result._tag === 'Restored') return this.#appended.restored(result.index)
    if (this.#asked.size > 0) this.#early.add(result.index, result.term, result.result)
    this.#appended.applied(result.index, result.term, result.result)
  }

  #onAnswer(effect: EffectOf<'Appended' | 'Refused' | 'Unanswered'>): void {
    switch (effect._tag) {
      case 'Appended':
        this.#onAppended(effect)
        break
      case 'Refused':
        if (effect.refusal._tag === 'Transferring') this.#keepForSuccessor(effect.request)
        this.#endAsked(effect.request, effect.refusal)
        break
      case 'Unanswered':
        this.#endAsked(effect.request, { _tag: 'Indeterminate', index: null })
    }
    if (this.#asked.size > 0) return
    this.#early.clear()
    this.#offerInTurn()
  }

  #onAppended({ request, term, firstIndex, count, returnsRest }: EffectOf<'Appended'>): void {
    const batch = this.#asked.get(request)
    const server = this.#server
    if (batch === undefined || server === null) return
    if (count === batch.length) this.#asked.delete(request)
    else this.#asked.set(request, batch.slice(count))
    const isLed = leaderOf(server) !== null && server.currentTerm === term
    for (let i = 0; i < count; i++) {
      const index = after(firstIndex, i)
      const proposal = batch[i]!
      const early = this.#early.find(index, term)
      proposal.tellAppended(index, term)
      if (early !== null) {
        proposal.tellCommitted()
        this.#end(proposal, { _tag: 'Applied', index, result: early.result })
      }
      // A listener may have stopped the server.
      else if (isLed && index > this.#reached && this.#out !== null) this.#appended.add(proposal)
      else this.#end(proposal, { _tag: 'Indeterminate', index })
    }
    this.#appended.notifyCommitted(server)
    if (returnsRest !== true || !this.#asked.has(request)) return
    if (!isLed) return this.#endAsked(request, { _tag: 'NotLeader', leader: leaderOf(server) })
    this.#asked.delete(request)
    this.#gathered = [...batch.slice(count), ...this.#gathered]
  }

  /** A leader refuses the commands that it still holds when its transfer begins. They are in no log. */
  #keepForSuccessor(request: RequestId): void {
    const batch = this.#asked.get(request) ?? []
    const mayPassOn = this.#server?.role._tag === 'Follower' || this.options.mayPassOn?.() === true
    if (!mayPassOn || !this.#mustWait() || batch.some((proposal) => this.#returned.has(proposal))) return
    for (const proposal of batch) this.#returned.add(proposal)
    this.#asked.delete(request)
    this.#gathered = [...batch, ...this.#gathered]
  }

  #endAsked(request: RequestId, event: ProposalFailure): void {
    const batch = this.#asked.get(request)
    this.#asked.delete(request)
    for (const proposal of batch ?? []) this.#end(proposal, event)
  }

  readonly #end = (proposal: Proposal<R>, event: ProposalProgress<R>): void => {
    this.#pending--
    this.#bytes -= proposalBytes + proposal.command.length
    this.#ended[event._tag === 'Applied' ? 'applied' : event._tag === 'Indeterminate' ? 'indeterminate' : 'refused']++
    proposal.end(event)
    // A client that awaits the result can then propose before the flush, and its command leaves with the commit.
    if (this.#pending === 0 && event._tag === 'Applied') endTimeSlice(this.options.scheduler)
  }

  #stop(): void {
    this.#out = null
    this.#server = null
    this.#turn?.unsubscribe()
    this.#turn = undefined
    this.#appended.abandonAll()
    for (const batch of this.#asked.values()) for (const proposal of batch) this.#end(proposal, { _tag: 'Indeterminate', index: null })
    this.#asked.clear()
    this.#early.clear()
    this.#reached = logIndex(0)
    const neverOffered = [...this.#leaderless.release(), ...this.#gathered]
    this.#gathered = []
    for (const proposal of neverOffered) this.#end(proposal, stopped)
  }
}

/**
 * True if the leader that appended the commands no longer leads. In a new term even the same leader may have lost them.
 */
const hasLostLeader = (before: Server, now: Server): boolean =>
  before.currentTerm !== now.currentTerm || (before.role !== now.role && leaderOf(before) !== leaderOf(now))
