import { either } from 'fp-ts'
import { map, type OperatorFunction } from 'rxjs'
import type { RaftEvent } from '../../src/raft/event.js'
import type { Incarnation, NodeId } from '../../src/raft/ids.js'
import { Message } from '../../src/raft/messages.js'
import type { Run } from '../../src/raft/state/runs.js'
import type { Rejected } from './network.js'
import { explain } from '../../src/options/explain.js'
import { decodeMessage } from '../wire/message.js'

/**
 * A message from another server, as an event.
 *
 * @example
 * const shown = ({ message: { _tag, from, to } }: Received) => `${from} to ${to}: ${_tag}`
 * server.inspect$.pipe(map(({ event }) => (event._tag === 'Received' ? shown(event) : ''))) // n2 to n1: RequestVoteReply
 */
export type Received = Extract<RaftEvent, { readonly _tag: 'Received' }>

/** The known identities at the two ends of a link; null where one is not known. */
export interface LinkEnds {
  readonly from: NodeId | null
  readonly to: NodeId | null
  /** The data directory of `from`, where that is known. */
  readonly incarnation?: Incarnation | null
  /** The run of `from`, where that is known. */
  readonly run?: Run | null
}

const anyone: LinkEnds = { from: null, to: null }

/**
 * Validates each value that your own network receives, and turns it into one event: `Received` with the `Message`, or
 * `Rejected` with the reason. It never throws, and emits no other event.
 *
 * Values are bytes as `encodeMessage` wrote them, or objects that should be messages (from a `MessagePort`, for
 * example). With `ends`, a message is also rejected if it names another sender or receiver than its link. Give `ends`
 * if your transport proves the identity of the other end: servers process RPCs without consulting their configuration
 * (thesis §4.1), so strangers must be stopped here. `ends.incarnation` goes with each message. If storages have
 * incarnations (`diskStorage`), a vote without one does not count.
 *
 *   wire     --b--o--x--b--|     b: a message as bytes, o: as an object, x: none
 *   inbound  --m--m--r--m--|     m: Received, r: Rejected
 *
 * @example
 * // Rejected { reason: 'RequestVote/from is undefined, not NodeId' }
 * of({ _tag: 'RequestVote', term: -1 }).pipe(inbound())
 *
 * @example
 * // A whole network, over a transport that posts bytes to the one other server and emits what arrives from it.
 * const over = (post: (bytes: Uint8Array) => void, arrived$: Observable<unknown>): Network => (message$) =>
 *   merge(
 *     message$.pipe(tap((message) => post(encodeMessage(message))), ignoreElements()),
 *     arrived$.pipe(inbound()),
 *   )
 */
export const inbound = (ends: LinkEnds = anyone): OperatorFunction<unknown, Received | Rejected> => map((wire) => admit(wire, ends))

/** `inbound` for a single value. */
export const admit = (wire: unknown, ends: LinkEnds = anyone): Received | Rejected => {
  const shaped = wire instanceof Uint8Array ? decodeMessage(wire) : either.right(wire)
  if (either.isLeft(shaped)) return rejected(ends.from, shaped.left)
  const message = shaped.right
  // `is` does not record where it looks, so it is three times as fast. `decode` then says what is wrong.
  if (!Message.is(message)) return rejected(ends.from, either.fold(explain, () => 'not a Message')(Message.decode(message)))
  if (ends.from !== null && message.from !== ends.from)
    return rejected(ends.from, `from is ${message.from}, but the link is that of ${ends.from}`)
  if (ends.to !== null && message.to !== ends.to) return rejected(ends.from, `to is ${message.to}, but this is ${ends.to}`)
  const { incarnation = null, run = null } = ends
  if (incarnation === null) return { _tag: 'Received', message }
  return run === null ? { _tag: 'Received', message, incarnation } : { _tag: 'Received', message, incarnation, run }
}

const rejected = (from: string | null, reason: string): Rejected => ({ _tag: 'Rejected', from, kind: 'message', reason })
