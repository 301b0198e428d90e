import type { Transition } from '../../transition.js'
import { enqueue, itemsOf, type Queue, queueOf } from '../dispatch/queue.js'
import { isSameBatch } from '../log/entry.js'
import type { Link, Request, Tip } from './inflight.js'

/*
 * The leader of a store, for one term. It reduces each batch before it proposes it, and the log holds the changes:
 *
 *   outbox ──batch──▶ leader: reduces on its tip ──entry──▶ Raft ──▶ every replica: applies ──▶ outbox sees its batch
 *
 * It does not wait for a commit. Its entries in flight are a chain, in which each was made on the state after the one
 * before. The state after the last one is the tip. Guarantees:
 *
 *  1. no reader sees the tip. Each batch gets an entry, also one that changes nothing, and only the log answers;
 *  2. an entry that fails its guard takes those after it along, and their batches are reduced again, first;
 *  3. what comes of those entries changes nothing here, so one failure cannot cause the next;
 *  4. batches are reduced in the order in which they came, and what waits is bounded for each server.
 */

export interface LeadState {
  readonly phase: Phase
  /** Null while the leader must not reduce: see `Applied`. */
  readonly applied: Tip | null
  readonly chain: ReadonlyArray<Link>
  readonly waiting: Queue<Request>
  /** The weight of the waiting requests, by the server that sent them. */
  readonly weights: ReadonlyMap<string, number>
  /** No batch is reduced while the chain has so many bytes. */
  readonly windowBytes: number
}

type Phase =
  | { readonly _tag: 'Idle' }
  | { readonly _tag: 'Reducing'; readonly requests: ReadonlyArray<Request> }
  /**
   * An entry has failed, perhaps because one before it was refused. Nothing is built on those until they have ended.
   */
  | { readonly _tag: 'Draining' }

export type LeadEvent =
  /** The replica has moved. Null: it lacks entries of former terms, or a part of `initial`, or is being migrated. */
  | { readonly _tag: 'Applied'; readonly applied: Tip | null }
  | { readonly _tag: 'Requested'; readonly request: Request }
  /** Answers `Reduce`. `rest` are the requests for which the window had no room. */
  | { readonly _tag: 'Reduced'; readonly links: ReadonlyArray<Link>; readonly rest: ReadonlyArray<Request> }
  /** Answers `Propose`: the entry is applied here. */
  | { readonly _tag: 'Ended'; readonly link: Link; readonly isStale: boolean }

export type LeadEffect =
  /** Each of these two cancels the `Reduce` before it. */
  | { readonly _tag: 'Reduce'; readonly requests: ReadonlyArray<Request>; readonly tip: Tip }
  | { readonly _tag: 'Cancel' }
  | { readonly _tag: 'Propose'; readonly link: Link }

type Next = Transition<LeadState, LeadEffect>

/** The entries of one run are proposed together, so the first waits for the last. */
const commandsPerRun = 64

const maxChain = 1_024

/** Beyond this weight the largest request of a server is dropped. Its dispatcher sends it again. */
export const maxWeight = 64 << 20

const weightOf = ({ text }: Request): number => 512 + text.length

const idle: Phase = { _tag: 'Idle' }

export const leading = (windowBytes: number): LeadState => ({
  phase: idle,
  applied: null,
  chain: [],
  waiting: queueOf([]),
  weights: new Map(),
  windowBytes,
})

export const stepLead = (state: LeadState, event: LeadEvent): Next => {
  const { phase, chain } = state
  switch (event._tag) {
    case 'Applied':
      return goOn({ ...state, applied: event.applied }, [])
    case 'Requested':
      return goOn(withRequest(state, event.request), [])
    case 'Reduced': {
      const proposals = event.links.map((link): LeadEffect => ({ _tag: 'Propose', link }))
      return goOn(waitingAgain({ ...state, phase: idle, chain: [...chain, ...event.links] }, event.rest), proposals)
    }
    case 'Ended': {
      const at = chain.indexOf(event.link)
      if (at < 0) return [state, []]
      if (!event.isStale) return goOn({ ...state, chain: chain.filter((link) => link !== event.link) }, [])
      const failed = [...chain.slice(at).map(({ request }) => request), ...(phase._tag === 'Reducing' ? phase.requests : [])]
      const draining: LeadState = { ...state, phase: { _tag: 'Draining' }, chain: chain.slice(0, at) }
      return goOn(waitingAgain(draining, failed), phase._tag === 'Reducing' ? [{ _tag: 'Cancel' }] : [])
    }
  }
}

/** Begins the next run, if there is work and room. */
const goOn = (state: LeadState, effects: ReadonlyArray<LeadEffect>): Next => {
  const { phase, applied, chain, waiting } = state
  const isFree = phase._tag === 'Idle' || (phase._tag === 'Draining' && chain.length === 0)
  if (!isFree || applied === null || waiting.size === 0 || !hasRoom(state)) return [state, effects]
  const all = itemsOf(waiting)
  const requests: Request[] = []
  const isInFlight = ({ batch }: Request): boolean =>
    requests.some((other) => isSameBatch(other.batch, batch)) || chain.some(({ request }) => isSameBatch(request.batch, batch))
  let taken = 0
  let commands = 0
  for (; taken < all.length && commands < commandsPerRun; taken++) {
    const request = all[taken]!
    // The entry that is on its way answers a second try too.
    if (isInFlight(request)) continue
    requests.push(request)
    commands += Math.max(1, request.batch.commands.length)
  }
  const rest: LeadState = { ...state, waiting: queueOf(all.slice(taken)), weights: weighed(state.weights, all.slice(0, taken), -1) }
  if (requests.length === 0) return [rest, effects]
  return [{ ...rest, phase: { _tag: 'Reducing', requests } }, [...effects, { _tag: 'Reduce', requests, tip: chain.at(-1)?.tip ?? applied }]]
}

/** The parts of a large change must follow each other, so nothing is proposed behind them. */
const hasRoom = ({ chain, windowBytes }: LeadState): boolean =>
  chain.length < maxChain &&
  chain.reduce((bytes, { entries }) => bytes + (entries.length > 1 ? Infinity : entries[0]!.length), 0) < windowBytes

const waitingAgain = (state: LeadState, requests: ReadonlyArray<Request>): LeadState =>
  requests.length === 0
    ? state
    : { ...state, waiting: queueOf([...requests, ...itemsOf(state.waiting)]), weights: weighed(state.weights, requests, 1) }

const withRequest = (state: LeadState, request: Request): LeadState => {
  const waiting = enqueue(state.waiting, request)
  const weights = weighed(state.weights, [request], 1)
  if (weights.get(request.from)! <= maxWeight || !state.weights.get(request.from)) return { ...state, waiting, weights }
  const all = itemsOf(waiting)
  const largest = all.reduceRight((found, other) => (other.from === found.from && weightOf(other) > weightOf(found) ? other : found))
  return { ...state, waiting: queueOf(all.filter((other) => other !== largest)), weights: weighed(weights, [largest], -1) }
}

const weighed = (weights: LeadState['weights'], requests: ReadonlyArray<Request>, sign: 1 | -1): LeadState['weights'] =>
  requests.reduce((next, request) => next.set(request.from, (next.get(request.from) ?? 0) + sign * weightOf(request)), new Map(weights))
