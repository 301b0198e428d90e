import type { Observable, SchedulerLike } from 'rxjs'
import { escapeMark } from '../../../src/raft/annotated.js'
import type { LogIndex } from '../../../src/raft/ids.js'
import { type Aborted, onlySignal, type Signal, signalIn, type WaitOptions } from '../../base/abort.js'
import { outsideRequests } from '../../base/asyncContext.js'
import { type CallHandle, type CallKind, signalBytes } from '../../base/calls/callHandle.js'
import type { Ending } from '../../base/calls/endings.js'
import { byteArray, fn, oneOf, optional } from '../../../src/options/checks.js'
import { membershipKind, MembershipStory } from '../../sinks/membershipProgress.js'
import { LeadershipTransfer, type TransferProgress, transferKind } from '../../sinks/leadershipTransfer.js'
import { Proposal, proposalKind } from '../../sinks/proposal.js'
import type { ProposalsSink } from '../../sinks/proposals.js'
import { Reading, readKind } from '../../sinks/reading.js'
import { readNames, type ReadOptions } from '../../sinks/reads.js'
import { stopped } from '../../sinks/stopped.js'
import { proposedBytes } from '../../wire/codec.js'
import { Abortable } from './abortable.js'
import type { Asks } from '../options/asks.js'
import type { ClientSinks } from './clientSinks.js'
import type { Closing } from './closing.js'
import type { ServerConfig } from '../contract/config.js'
import { idempotencyKeyIn, keyedNames, type KeyedOptions, withoutKeys } from './idempotencyKey.js'
import type { Lifecycle } from '../life/lifecycle.js'
import { type Membership, membershipRequest } from '../contract/membershipRequest.js'
import { checkedId } from '../options/options.js'
import type { Raft } from '../contract/raftServer.js'
import type { CommandQueue, QueueWatch } from '../contract/wiring.js'

interface CallParts<R> {
  readonly clients: ClientSinks<R>
  readonly asks: Asks | undefined
  readonly closer: Pick<Closing, 'refusesCalls'>
  readonly lifecycle: Pick<Lifecycle, 'isEnding'>
}

/**
 * Everything that one can ask a server for. A server that does not run yet refuses as one without a leader: ask again
 * soon. A server that has stopped says so.
 */
export const callsOf = <C, R>(
  { codec, wiring: { scan, queueWatch }, observed: { work }, scheduler, origin }: ServerConfig<C, R>,
  { clients, asks, closer, lifecycle }: CallParts<R>,
): Calls<R, C> => {
  const { proposals, reads, membership, plannedTransfer } = clients
  queueWatch?.follow(queueOf(proposals))
  const hasStopped = (): boolean => lifecycle.isEnding || closer.refusesCalls()
  const call = <Failure extends Ending>(
    signal: Signal | undefined,
    kind: CallKind<Failure | Aborted>,
    begin: () => CallHandle<unknown, unknown, Failure>,
  ): unknown => {
    const watch = (kind as unknown) === proposalKind ? queueWatch : undefined
    const handle = signal === undefined ? begin() : new Abortable(signal, kind, begin, watch && abandoning(watch, scheduler))
    return handle.madeAt(origin).holding(signal === undefined ? 0 : signalBytes)
  }
  const asStopped = <Progress extends MembershipStory | LeadershipTransfer>(progress: Progress): Progress => {
    work.refuse(() => progress.tell(stopped))
    return progress
  }
  const propose = (command: Uint8Array): Proposal<R> => {
    if (!hasStopped()) return proposals.propose(command)
    const proposal = new Proposal<R>(command)
    work.refuse(() => proposal.end(stopped))
    return proposal
  }
  const beginRead = <A>(read: (index: LogIndex) => A, how?: ReadOptions): Reading<A> => {
    if (!hasStopped()) return reads.read(read, how)
    const reading = new Reading(read)
    work.refuse(() => reading.refuse(stopped))
    return reading
  }
  const read$ = (read: (index: LogIndex) => unknown, how?: ReadOptions & WaitOptions) => {
    const signal = signalIn(how, readNames)
    fn('read', read)
    aConsistency('consistency', how?.consistency)
    const reading = how && ({ consistency: how.consistency, waitsForLeader: how.waitsForLeader } as ReadOptions)
    return call(signal, readKind, () => beginRead((index) => (signal?.aborted === true ? undefined : read(index)), reading))
  }
  return {
    propose: (command: C, how?: KeyedOptions) => {
      const signal = scan ? signalIn(how, keyedNames) : signalIn<WaitOptions, 'signal'>(how, onlySignal, withoutKeys)
      const key = scan && idempotencyKeyIn(how)
      const bytes = proposedBytes(codec, command)
      if (scan === undefined || key === undefined)
        return call(signal, proposalKind, () => work.track(propose(scan?.commandOf(command, bytes) ?? escapeMark(bytes))))
      const keyed = { key, fingerprint: how?.fingerprint, value: command, bytes, signal }
      return call(signal, proposalKind, () => work.track(scan.proposeOnce(keyed, propose).madeAt(origin).holding(keyBytes)))
    },
    read$,
    readIndex: (how?: ReadOptions & WaitOptions) => read$((index) => index, how),
    changeMembership: (change: Membership, how?: WaitOptions) => {
      const signal = signalIn(how)
      const request = membershipRequest(change)
      const begin = (): MembershipStory => (hasStopped() ? asStopped(new MembershipStory()) : membership.changeMembership(request))
      return call(signal, membershipKind, begin)
    },
    transferLeadership: (to?: string, how?: WaitOptions) => {
      const signal = signalIn(how)
      const id = to === undefined ? null : checkedId(to, 'to')
      const begin = (): LeadershipTransfer => (hasStopped() ? asStopped(new LeadershipTransfer()) : started(plannedTransfer(id)))
      return call(signal, transferKind, begin)
    },
    ask: (to: string, question: Uint8Array) => {
      byteArray('question', question)
      return asks?.ask(checkedId(to, 'to'), new Uint8Array(question)) ?? null
    },
  } as Calls<R, C>
}

/** The memory that an idempotency key adds to a pending proposal. */
const keyBytes = 1_280

const started = (event$: Observable<TransferProgress>): LeadershipTransfer => {
  const transfer = new LeadershipTransfer()
  outsideRequests(() => event$.subscribe((event) => transfer.tell(event)))
  return transfer
}

/** Makes the function that reports a proposal of this moment as abandoned. */
const abandoning = (watch: QueueWatch, scheduler: SchedulerLike): (() => void) => {
  const begunAt = scheduler.now()
  return () => watch.onAbandoned(scheduler.now() - begunAt)
}

const queueOf = (proposals: Pick<ProposalsSink<never>, 'counts'>): CommandQueue => ({
  limit: 'maxProposals',
  counts: () => {
    const { pending, applied, declined = 0, threw = 0, repeated = 0 } = proposals.counts()
    return { pending, served: applied + declined + threw + repeated }
  },
})

export type Calls<R, Input> = Pick<
  Raft<never, R, Input>,
  'propose' | 'read$' | 'readIndex' | 'changeMembership' | 'transferLeadership' | 'ask'
>

const aConsistency = optional(oneOf('linearizable', 'lease', 'stale'))
