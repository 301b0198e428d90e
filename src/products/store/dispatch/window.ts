import { defaultMaxUnanswered } from '../../service/limits.js'
import type { Transition } from '../../../transition.js'
import {
  addBatch,
  type OutboxBatch,
  countFitting,
  dropRejected,
  type OutboxContext,
  type OutboxEffect,
  type OutboxEvent,
  type OutboxState,
  type QueuedCommand,
  stepOutbox,
} from './outbox.js'

/*
 * A server *sends ahead* if the round trip is long: further batches leave before the first one is answered. The log
 * takes each of them only after the one before it. The batches in flight are the server's *window*.
 */

type Next<C> = Transition<OutboxState<C>, OutboxEffect<C>>

/** The step of a server's outbox. */
export const stepWindow = <C extends QueuedCommand>(state: OutboxState<C>, event: OutboxEvent<C>): Next<C> =>
  event._tag === 'Paced' ? sendAhead(state, event.context) : stepOutbox(state, event)

/** That is enough for the two round trips of a follower. */
const maxBatchesInFlight = 10

/** An import gains nothing from further batches, and they would fill the queue of the leader. */
const maxBytesInFlight = 256 << 10

/** A batch with such a command may be fenced, and a fence would leave a gap in the serials. So it travels alone. */
const isBound = ({ term }: QueuedCommand): boolean => term !== undefined

const fitsWindow = (batches: ReadonlyArray<OutboxBatch<QueuedCommand>>): boolean => {
  const commands = batches.flatMap((batch) => batch.commands)
  const fits = commands.length <= defaultMaxUnanswered && countFitting(commands, maxBytesInFlight) === commands.length
  return fits && batches.length <= maxBatchesInFlight && !commands.some(isBound)
}

const sendAhead = <C extends QueuedCommand>(before: OutboxState<C>, context: OutboxContext): Next<C> => {
  const { phase, session } = before
  const hasLeft = phase._tag === 'Sending' && phase.mayBeApplied
  if (!hasLeft || session === null) return [before, []]
  const [state, effects] = dropRejected(before, context)
  if (state.waiting.size === 0) return [state, effects]
  const next = addBatch(state, session, context, defaultMaxUnanswered)
  return fitsWindow(next.batches) ? [next, [...effects, { _tag: 'SendAhead', batch: next.batches.at(-1)! }]] : [state, effects]
}
