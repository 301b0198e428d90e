import type { SchedulerLike, Subscription } from 'rxjs'
import { noBytes } from '../../src/raft/annotated.js'
import { leaderOf, leads, type Server } from '../../src/raft/state/server.js'
import type { AddedFields } from '../../src/scan/addedFields.js'
import {
  beginCall,
  type KeyedCallState,
  type CallContext,
  type CallEffect,
  type CallEvent,
  type Finding,
  stepCall,
} from '../../src/scan/keys/call.js'
import { fingerprintOf } from '../../src/idempotency/fingerprint.js'
import { withKey } from '../../src/scan/keys/request.js'
import type { Transition } from '../../src/transition.js'
import type { Tuning } from '../server/options/options.js'
import type { KeyedCommand, ScanWiring } from '../server/contract/wiring.js'
import { Proposal, type ProposalProgress, type ProposalFailure } from '../sinks/proposal.js'
import type { Retries, Unsent } from '../sinks/proposals.js'
import { stopped } from '../sinks/stopped.js'
import type { MachineOutcome } from './outcome.js'
import type { KeyedEntry, RunningScan } from './runningScan.js'

export interface KeyedCallsOptions {
  readonly tuning: Tuning
  readonly scheduler: SchedulerLike
  /** Null unless the server runs. */
  readonly server: () => Server | null
  readonly scan: Pick<RunningScan, 'keys' | 'keyed$' | 'code'>
  /** The term in which a call that is made now must stay, because its leader runs work in `whileLeading`. */
  readonly termOfWork: () => number | null
}

type Ending = ProposalProgress<MachineOutcome>

interface OpenCall {
  readonly command: KeyedCommand
  readonly fingerprint: string
  readonly added: AddedFields
  readonly deadline: number
  readonly propose: (command: Uint8Array) => Proposal<MachineOutcome>
  /** The caller watches this one, which emits only the last event. */
  readonly proposal: Proposal<MachineOutcome>
  state: KeyedCallState<Ending>
  attempt: Proposal<MachineOutcome> | null
}

const maxCallMs = 30_000

const indeterminate: Ending = { _tag: 'Indeterminate', index: null }
const noLeader: ProposalFailure = { _tag: 'NotLeader', leader: null }

/**
 * Runs the step of each call with an idempotency key. A first attempt joins the server's other proposals. After an
 * attempt has failed, nothing leaves until the next beat, and then the calls that wait go first.
 *
 *   calls     a-b--c------
 *   refused   -a--b-------
 *   batches   a-b-----(abc)
 */
export class KeyedCalls implements Retries {
  /** In the order in which they were made. */
  readonly #open = new Set<OpenCall>()
  /** The first open call of each key. */
  readonly #byKey = new Map<string, OpenCall>()
  /** The number of calls between two attempts. Raft does not count them, so they are bounded here. */
  #waiting = 0
  #isPaused = false
  #unsent: Unsent | undefined
  #timer: Subscription | undefined
  #hasStopped = false

  constructor(private readonly options: KeyedCallsOptions) {
    options.scan.keyed$.subscribe((entry) => this.#witness(entry))
  }

  readonly propose: ScanWiring['proposeOnce'] = (command, propose) => {
    const { tuning, scheduler, termOfWork, scan } = this.options
    // Such a command is refused at once, and its fingerprint would only block the event loop.
    if (command.bytes.length > tuning.maxCommandBytes) return propose(command.bytes)
    const step = beginCall(termOfWork(), this.#context())
    const call: OpenCall = {
      command,
      fingerprint: fingerprintOf(command.value, command.bytes, command.fingerprint),
      added: scan.code.findAdded(command.value, command.bytes),
      deadline: scheduler.now() + maxCallMs,
      propose: propose as OpenCall['propose'],
      proposal: new Proposal(noBytes),
      state: step[0],
      attempt: null,
    }
    this.#open.add(call)
    if (!this.#byKey.has(command.key)) this.#byKey.set(command.key, call)
    this.#perform(call, step)
    this.#arm()
    return call.proposal
  }

  connect(unsent: Unsent): void {
    this.#unsent = unsent
  }

  proposeFirst(): ReadonlyArray<Proposal> | 'Later' {
    const server = this.options.server()
    // Without a leader the batch is refused, so it overtakes nothing.
    if (this.#open.size === 0 || server === null || leaderOf(server) === null) return []
    if (this.#isPaused) return 'Later'
    return this.#wake(true).flatMap(({ attempt }) => attempt ?? [])
  }

  /** The calls of a server that has stopped end at once, because its timers may have ended too. */
  readonly stop = (): void => {
    this.#hasStopped = true
    this.#timer?.unsubscribe()
    for (const call of [...this.#open]) if (call.state._tag === 'Waiting') this.#giveUp(call, stopped)
  }

  /** One timer serves all calls: it beats while any is open, and at each deadline. */
  #arm(): void {
    if (this.#timer !== undefined || this.#hasStopped) return
    const { scheduler, tuning } = this.options
    const [oldest] = this.#open
    if (oldest !== undefined) this.#timer = scheduler.schedule(this.#beat, Math.min(tuning.heartbeatMs, oldest.deadline - scheduler.now()))
  }

  readonly #beat = (): void => {
    const now = this.options.scheduler.now()
    for (const call of this.#open) {
      if (call.deadline > now) break
      this.#giveUp(call)
    }
    this.#wake(false)
    this.#isPaused = false
    this.#unsent?.offer()
    this.#timer = undefined
    this.#arm()
  }

  /** Returns the calls that have waited. */
  #wake(mayLeave: boolean): ReadonlyArray<OpenCall> {
    const calls = this.#waiting === 0 ? [] : [...this.#open].filter(({ state }) => state._tag === 'Waiting')
    for (const call of calls)
      this.#dispatch(call, call.command.signal?.aborted === true ? { _tag: 'GivenUp' } : { _tag: 'Woken', mayLeave })
    return calls
  }

  /** An attempt that has not left yet is refused first, so that the call need not end in doubt. */
  #giveUp(call: OpenCall, refusal?: Ending): void {
    if (call.attempt !== null) this.#unsent?.withdraw(call.attempt, noLeader)
    this.#dispatch(call, { _tag: 'GivenUp', refusal })
  }

  #witness({ key, index, term, expiresAt, outcome }: KeyedEntry): void {
    const call = this.#byKey.get(key)
    if (call === undefined) return
    const ending = (): Ending => ({ _tag: 'Applied', index, result: outcome() })
    this.#dispatch(call, { _tag: 'Witnessed', entry: { index, term, expiresAt, ending } })
  }

  #context(): CallContext<Ending> {
    const server = this.options.server()
    return { logTime: this.options.scan.keys.at, term: server?.currentTerm ?? 0, leads: server !== null && leads(server), indeterminate }
  }

  #dispatch(call: OpenCall, event: CallEvent<Ending>): void {
    this.#perform(call, stepCall(call.state, event, this.#context()))
  }

  #perform(call: OpenCall, [state, effects]: Transition<KeyedCallState<Ending>, CallEffect<Ending>>): void {
    this.#waiting += Number(state._tag === 'Waiting') - Number(call.state._tag === 'Waiting')
    call.state = state
    for (const effect of effects)
      if (effect._tag === 'Propose') this.#attempt(call, effect)
      else this.#end(call, effect.ending)
  }

  #attempt(call: OpenCall, { since, isInquiry }: Extract<CallEffect<Ending>, { readonly _tag: 'Propose' }>): void {
    const { command, fingerprint, added } = call
    const request = { key: command.key, fingerprint, since }
    const named = isInquiry || added.length === 0 ? null : withKey(command.bytes, { ...request, added })
    const fitting = named !== null && named.length <= this.options.tuning.maxCommandBytes ? named : null
    const attempt = call.propose(isInquiry ? withKey(noBytes, { ...request, isInquiry }) : (fitting ?? withKey(command.bytes, request)))
    call.attempt = attempt
    attempt.follow((event) => attempt.endOf(event) !== null && this.#attempted(call, attempt, event))
  }

  #attempted(call: OpenCall, attempt: Proposal<MachineOutcome>, ending: Ending): void {
    const { tuning } = this.options
    call.attempt = null
    this.#dispatch(call, { _tag: 'Attempted', finding: findingOf(ending, attempt, tuning), ending })
    if (call.state._tag !== 'Waiting') return
    if (this.#hasStopped) this.#giveUp(call, stopped)
    else if (this.#waiting > tuning.maxProposals) this.#giveUp(call, { _tag: 'Overloaded', limit: 'maxProposals' })
    else this.#isPaused = true
  }

  #end(call: OpenCall, ending: Ending): void {
    const { key } = call.command
    this.#open.delete(call)
    if (this.#byKey.get(key) === call) this.#byKey.delete(key)
    call.proposal.end(ending)
  }
}

const findingOf = (ending: Ending, { term }: Proposal<MachineOutcome>, { forwardProposals }: Tuning): Finding => {
  switch (ending._tag) {
    case 'Applied': {
      const { result } = ending
      if (result._tag === 'Threw' && result.isOfLeader === true) return { _tag: 'Refused' }
      if (result._tag !== 'KeyRefused' || result.why === 'DifferentCommand')
        return { _tag: result._tag === 'Repeat' ? 'Repeat' : 'Decided' }
      return { _tag: result.why === 'Late' || result.why === 'UnknownKey' ? result.why : 'Refused' }
    }
    case 'Indeterminate':
      return ending.index === null ? { _tag: 'Unanswered' } : { _tag: 'Appended', place: { index: ending.index, term } }
    case 'NotLeader':
      return { _tag: forwardProposals || ending.leader === null ? 'Deferred' : 'Refused' }
    case 'Transferring':
      return { _tag: 'Deferred' }
    default:
      return { _tag: 'Refused' }
  }
}
