import type { Transition } from '../../../transition.js'
import { addFootprint, budgetOf, maxBudget } from '../changes/footprint.js'
import { enqueue, itemsOf, type Queue, queueOf } from '../dispatch/queue.js'
import { isOutOfOrder } from '../log/batches.js'
import { isSameBatch } from '../log/entry.js'
import type { AppliedState, InflightEntry, ReceivedBatch, SpeculativeState } from './inflight.js'

/*
 * The leader of a store, for one term. It reduces each batch before it proposes it, and the log holds the changes:
 *
 *   outbox ──batch──▶ leader: reduces ──entry──▶ Raft ──▶ every replica: applies ──▶ outbox sees its batch
 *
 * The leader does not wait for a commit. It reduces each batch on the speculative state after its entries in flight. An
 * entry that meets another state when it is applied is stale, and does nothing. Guarantees:
 *
 *  1. no reader sees a speculative state. Each batch gets an entry, even without a change, and only the log answers;
 *  2. a stale entry invalidates those after it, and their batches are reduced again before all others;
 *  3. the results of invalidated entries are ignored here, so one failure cannot cause the next;
 *  4. batches are reduced in the order of their arrival, and the queue is bounded for each sender;
 *  5. a batch that has overtaken one of its session waits for that one, because its entry would be stale.
 */

export interface LeadState {
  readonly phase: Phase
  /** Null while the leader must not reduce: see `Applied`. */
  readonly applied: AppliedState | null
  readonly inflight: ReadonlyArray<InflightEntry>
  readonly waiting: Queue<ReceivedBatch>
  /** The batches that have overtaken one of their session. The next entry of that session frees them. */
  readonly early: ReadonlyArray<ReceivedBatch>
  /** The size of the waiting batches, by the server that sent them. */
  readonly queuedBytes: ReadonlyMap<string, number>
  /** Backpressure: no batch is reduced while the entries in flight have this many bytes. */
  readonly maxInflightBytes: number
}

type Phase =
  | { readonly _tag: 'Idle' }
  | { readonly _tag: 'Reducing'; readonly requests: ReadonlyArray<ReceivedBatch> }
  /**
   * An entry was stale, perhaps because Raft refused an earlier one. Nothing is reduced until all earlier ones are
   * applied.
   */
  | { readonly _tag: 'Draining' }

export type LeadEvent =
  /** The replica has changed. Null: it lacks entries of former terms, or a part of `initial`, or is being migrated. */
  | { readonly _tag: 'Applied'; readonly applied: AppliedState | null }
  /** The replica must run no further reducer, for example because its state was outvoted. `Applied` ends that. */
  | { readonly _tag: 'Halted' }
  | { readonly _tag: 'Requested'; readonly request: ReceivedBatch }
  /** Answers `Reduce`. `rest` are the requests that did not fit within the limits. */
  | { readonly _tag: 'Reduced'; readonly entries: ReadonlyArray<InflightEntry>; readonly rest: ReadonlyArray<ReceivedBatch> }
  /** Answers `Propose`: the entry is applied here. */
  | { readonly _tag: 'Ended'; readonly entry: InflightEntry; readonly isStale: boolean }

export type LeadEffect =
  /** Each of these two cancels the `Reduce` before it. */
  | { readonly _tag: 'Reduce'; readonly requests: ReadonlyArray<ReceivedBatch>; readonly base: SpeculativeState }
  | { readonly _tag: 'Cancel' }
  | { readonly _tag: 'Propose'; readonly entry: InflightEntry }

type Next = Transition<LeadState, LeadEffect>

/** Bounds latency: the entries of one run are proposed together, so the first waits for the last. */
const commandsPerRun = 64

const maxInflightEntries = 1_024

/** That is enough for seven servers. Beyond it the oldest go, and their dispatchers send them again. */
const maxEarlyBatches = 64

/** Load shedding: beyond this, the largest waiting batch of a server is dropped. Its dispatcher sends it again. */
export const maxQueuedBytes = ({ applied }: Pick<LeadState, 'applied'>): number => 2 * (applied === null ? maxBudget : budgetOf(applied))

/** An estimate of the memory that a waiting batch takes. */
const bytesOf = ({ text }: ReceivedBatch): number => 512 + text.length

const idle: Phase = { _tag: 'Idle' }

export const initialLeadState = (maxInflightBytes: number): LeadState => ({
  phase: idle,
  applied: null,
  inflight: [],
  waiting: queueOf([]),
  early: [],
  queuedBytes: new Map(),
  maxInflightBytes,
})

export const stepLead = (state: LeadState, event: LeadEvent): Next => {
  const { phase, inflight } = state
  switch (event._tag) {
    case 'Applied':
      return startNextRun({ ...state, applied: event.applied }, [])
    case 'Halted':
      return phase._tag === 'Reducing'
        ? [requeue({ ...state, phase: idle, applied: null }, phase.requests), [{ _tag: 'Cancel' }]]
        : [{ ...state, applied: null }, []]
    case 'Requested':
      return startNextRun(enqueueBounded(state, event.request), [])
    case 'Reduced': {
      const proposals = event.entries.map((entry): LeadEffect => ({ _tag: 'Propose', entry }))
      const reduced = requeue({ ...state, phase: idle, inflight: [...inflight, ...event.entries] }, event.rest)
      return startNextRun(freeEarly(reduced, event.entries), proposals)
    }
    case 'Ended': {
      const at = inflight.indexOf(event.entry)
      if (at < 0) return [state, []]
      if (!event.isStale) return startNextRun({ ...state, inflight: inflight.filter((entry) => entry !== event.entry) }, [])
      const failed = [...inflight.slice(at).map(({ request }) => request), ...(phase._tag === 'Reducing' ? phase.requests : [])]
      const draining: LeadState = { ...state, phase: { _tag: 'Draining' }, inflight: inflight.slice(0, at) }
      return startNextRun(requeue(draining, failed), phase._tag === 'Reducing' ? [{ _tag: 'Cancel' }] : [])
    }
  }
}

/** Begins the next run, if there is work and room. */
const startNextRun = (state: LeadState, effects: ReadonlyArray<LeadEffect>): Next => {
  const { phase, applied, inflight, waiting } = state
  const isFree = phase._tag === 'Idle' || (phase._tag === 'Draining' && inflight.length === 0)
  if (!isFree || applied === null || waiting.size === 0 || !hasRoom(state, applied)) return [state, effects]
  const all = itemsOf(waiting)
  const requests: ReceivedBatch[] = []
  const isInFlight = ({ batch }: ReceivedBatch): boolean =>
    requests.some((other) => isSameBatch(other.batch, batch)) || inflight.some(({ request }) => isSameBatch(request.batch, batch))
  const followsOneInFlight = (next: ReceivedBatch): boolean =>
    requests.some((other) => follows(next, other)) || inflight.some(({ request, reduced }) => reduced !== null && follows(next, request))
  let { early } = state
  let taken = 0
  let commands = 0
  for (; taken < all.length && commands < commandsPerRun; taken++) {
    const request = all[taken]!
    // The entry in flight also answers this duplicate.
    if (isInFlight(request)) continue
    if (isOutOfOrder(applied, request.batch) && !followsOneInFlight(request)) {
      early = [...early.filter(({ batch }) => !isSameBatch(batch, request.batch)), request].slice(-maxEarlyBatches)
      continue
    }
    requests.push(request)
    commands += Math.max(1, request.batch.commands.length)
  }
  const rest: LeadState = {
    ...state,
    waiting: queueOf(all.slice(taken)),
    early,
    queuedBytes: adjustQueuedBytes(state.queuedBytes, all.slice(0, taken), -1),
  }
  if (requests.length === 0) return [rest, effects]
  return [
    { ...rest, phase: { _tag: 'Reducing', requests } },
    [...effects, { _tag: 'Reduce', requests, base: inflight.at(-1)?.after ?? applied }],
  ]
}

const follows = ({ batch }: ReceivedBatch, { batch: other }: ReceivedBatch): boolean =>
  batch.session === other.session && batch.serial === other.serial + other.commands.length

/** The early batches of the sessions that have got these entries are looked at again, in their order. */
const freeEarly = (state: LeadState, entries: ReadonlyArray<InflightEntry>): LeadState => {
  if (state.early.length === 0) return state
  const isFreed = ({ batch }: ReceivedBatch): boolean => entries.some(({ request }) => request.batch.session === batch.session)
  const freed = state.early.filter(isFreed).sort((a, b) => a.batch.serial - b.batch.serial)
  return requeue({ ...state, early: state.early.filter((request) => !isFreed(request)) }, freed)
}

/** The parts of a large change must follow each other, so nothing is proposed behind them. */
const hasRoom = ({ inflight, maxInflightBytes }: LeadState, applied: SpeculativeState): boolean =>
  inflight.length < maxInflightEntries &&
  inflight.reduce(addFootprint, 0) < budgetOf(applied) &&
  inflight.reduce((bytes, { chunks }) => bytes + (chunks.length > 1 ? Infinity : chunks[0]!.length), 0) < maxInflightBytes

const requeue = (state: LeadState, requests: ReadonlyArray<ReceivedBatch>): LeadState =>
  requests.length === 0
    ? state
    : {
        ...state,
        waiting: queueOf([...requests, ...itemsOf(state.waiting)]),
        queuedBytes: adjustQueuedBytes(state.queuedBytes, requests, 1),
      }

/** Queues a batch, and enforces `maxQueuedBytes`. The only batch of a server is never dropped. */
const enqueueBounded = (state: LeadState, request: ReceivedBatch): LeadState => {
  const waiting = enqueue(state.waiting, request)
  const queuedBytes = adjustQueuedBytes(state.queuedBytes, [request], 1)
  if (queuedBytes.get(request.from)! <= maxQueuedBytes(state) || !state.queuedBytes.get(request.from))
    return { ...state, waiting, queuedBytes }
  const all = itemsOf(waiting)
  const largest = all.reduceRight((found, other) => (other.from === found.from && bytesOf(other) > bytesOf(found) ? other : found))
  return {
    ...state,
    waiting: queueOf(all.filter((other) => other !== largest)),
    queuedBytes: adjustQueuedBytes(queuedBytes, [largest], -1),
  }
}

const adjustQueuedBytes = (
  queuedBytes: LeadState['queuedBytes'],
  requests: ReadonlyArray<ReceivedBatch>,
  sign: 1 | -1,
): LeadState['queuedBytes'] =>
  requests.reduce((next, request) => next.set(request.from, (next.get(request.from) ?? 0) + sign * bytesOf(request)), new Map(queuedBytes))
