import { defaultMaxUnanswered } from '../../service/limits.js'
import type { ClientRefusal } from '../../service/sessions.js'
import type { Transition } from '../../../transition.js'
import type { LoggedCommand, Reply } from '../format/command.js'
import type { JobResult } from '../log/jobs.js'
import { enqueue, including, itemsOf, type Placed, type Queue, queueOf, skipping, without } from './queue.js'
import { stateIsFull } from '../../../values/size.js'
import { changesTooLarge, isNotInForce, keyProblems, outdatedProblem } from '../format/problems.js'
import { forReaders } from '../../../values/forReaders.js'

/*
 * The outbox holds the commands that this server or page has dispatched, until each has an outcome. It sends them in
 * order, in batches. A session and a serial identify each batch, so the log can drop duplicates (§8). A command gets a
 * new serial only when it is certain that it will never be applied under its old one.
 *
 *   Idle → Gathering → Registering → Sending → Idle, Lingering, or Gathering again
 *
 * Usually one batch is in flight. A server may send further ones ahead (window.ts), and they are settled in order.
 */

export interface OutboxState<C> {
  readonly phase: Phase
  readonly session: Session | null
  /** The commands that have serials: the batches in flight, and those restored from closed pages. They go first. */
  readonly batches: ReadonlyArray<OutboxBatch<C>>
  readonly waiting: Queue<C>
}

interface Session {
  readonly id: number
  readonly proof: string | null
  readonly nextSerial: number
}

type Phase =
  | { readonly _tag: 'Idle' }
  /** Waits for the next turn, so that all commands of this turn go together. */
  | { readonly _tag: 'Gathering' }
  /** Waits a little longer, or until this many commands are here. */
  | { readonly _tag: 'Lingering'; readonly expected: number }
  | { readonly _tag: 'Registering' }
  /** The first batch is in flight, and so are those that were sent ahead. */
  | { readonly _tag: 'Sending'; readonly mayBeApplied: boolean }
  | { readonly _tag: 'Stopped'; readonly outcome: OutboxOutcome }

/** Commands wait in the order of their places, and a new one has the highest. */
export interface QueuedCommand extends Placed {
  /** For the optimistic state. Null with a key, or if it was restored and this code cannot reduce it. */
  readonly command: LoggedCommand | null
  readonly bytes: number
  /** The lowest version of the application under which it may be sent. */
  readonly since: number
  /** The term to which it is bound, because the work of a leader has dispatched it. No other leader may reduce it. */
  readonly term?: number | undefined
  readonly keyed?: DispatchKey | undefined
}

/** The idempotency key of a command, and the time of its dispatch by this server's clock. */
export interface DispatchKey {
  readonly key: string
  readonly fingerprint: string
  readonly dispatchedAt: number
}

export interface BatchId {
  readonly session: number
  /** Shows a server that the session is the page's own. */
  readonly proof: string | null
  /** The serial of its first command. */
  readonly first: number
  /** The applied index when the batch was made. Its entry can only have a higher one. */
  readonly after: number
  /** Only if it was sent ahead: the serial of the oldest batch that was in flight then. */
  readonly oldest?: number
}

export interface OutboxBatch<C> {
  readonly id: BatchId
  readonly commands: ReadonlyArray<C>
  /** True if a closed page has made it, and may have sent it. */
  readonly isRestored: boolean
}

/** What the outbox must know of its store at the time of an event. */
export interface OutboxContext {
  /** The active version of the application. 0 until the first leader has initialized the state. */
  readonly version: number
  readonly appliedIndex: number
  /** True once no leader can ignore an idempotency key, as one of 0.9.0 would. */
  readonly takesKeys?: boolean
  readonly maxPending: number
  readonly maxCommandBytes: number
  /** The message for a longer command, if another option sets that limit. */
  readonly tooLong?: string | undefined
  /** A lower limit for a batch of several commands. */
  readonly maxBatchBytes?: number
  /** How long the next batch may wait for more commands: see `linger`. */
  readonly lingerMs?: number | undefined
}

/** A server has rejected the command at position `at` of a page's batch, and has proposed nothing. */
export interface Refused {
  readonly _tag: 'Refused'
  readonly at: number
  readonly message: string
  /** True if the command is valid, but the batch became too large when the server added users and ran schemas. */
  readonly isFull?: boolean
}

interface Reduced {
  readonly _tag: 'Reduced'
  readonly index: number
  readonly problems: ReadonlyArray<string | null>
  readonly replies?: ReadonlyArray<Reply | null>
}

/** The response to the request `Register` or `Send`. */
export interface Response {
  readonly result:
    | { readonly _tag: 'Registered'; readonly session: number; readonly proof?: string }
    | Reduced
    | Refused
    /** The log has an empty batch under this serial, so no try of this one is ever reduced. */
    | { readonly _tag: 'Fenced' }
    /** The batch has a command that is bound to this term, which has ended. No try of it is ever reduced. */
    | { readonly _tag: 'TermEnded'; readonly term: number }
    | { readonly _tag: ClientRefusal['_tag'] | JobResult['_tag'] | 'Done' | 'Paused' | 'Stale' | 'Answered' }
  /** True if an earlier try may have reached a log. */
  readonly mayBeApplied: boolean
}

/** How a command ends. `DispatchEnding` explains each case. */
export type OutboxOutcome =
  | { readonly _tag: 'Reduced'; readonly index: number; readonly answer?: unknown; readonly isExpired?: boolean }
  | { readonly _tag: 'Declined'; readonly index: number; readonly reason: unknown; readonly isExpired?: boolean }
  | { readonly _tag: 'Threw'; readonly index: number; readonly message: string }
  | { readonly _tag: 'Overloaded'; readonly limit: 'maxPending' | 'maxCommandBytes' | 'maxStateBytes'; readonly message?: string }
  | { readonly _tag: 'NotInForce'; readonly since: number; readonly message?: string }
  | { readonly _tag: 'Refused'; readonly message: string; readonly isOutdated?: true }
  | { readonly _tag: 'Stopped'; readonly message?: string }
  | { readonly _tag: 'NotLeader' }
  | { readonly _tag: 'DifferentCommand' | 'TooManyKeys' }
  | { readonly _tag: 'Aborted' }
  | { readonly _tag: 'Indeterminate' }

export type Outcomes<C> = ReadonlyArray<readonly [C, OutboxOutcome]>

/** The commands that closed pages have left. */
export interface RestoredCommands<C> {
  readonly batches: ReadonlyArray<OutboxBatch<C>>
  readonly waiting: ReadonlyArray<C>
}

export type OutboxEvent<C> =
  | { readonly _tag: 'Dispatched'; readonly command: C; readonly context: OutboxContext }
  | ({ readonly _tag: 'Restored' } & RestoredCommands<C>)
  | { readonly _tag: 'Gathered'; readonly context: OutboxContext }
  /** It is time to send a batch ahead. Only `stepWindow` does that, so that no page loads its code. */
  | { readonly _tag: 'Paced'; readonly context: OutboxContext }
  /** A try of the first batch has begun, or has failed for sure. */
  | { readonly _tag: 'Tried'; readonly mayBeApplied: boolean }
  | ({ readonly _tag: 'Answered'; readonly context: OutboxContext } & Response)
  | { readonly _tag: 'Withdrawn'; readonly commands: ReadonlyArray<C>; readonly outcome: OutboxOutcome }
  | { readonly _tag: 'UserChanged'; readonly message?: string | undefined }
  | { readonly _tag: 'Stopped'; readonly outcome: OutboxOutcome }

/** Each request cancels the one before it. */
export type OutboxRequest<C> =
  | { readonly _tag: 'Gather'; readonly afterMs?: number }
  | { readonly _tag: 'Register' }
  | { readonly _tag: 'Send'; readonly batch: OutboxBatch<C> }

export type OutboxEffect<C> =
  | OutboxRequest<C>
  /** Sends the batch at once. When it has become the first one, its `Send` only takes the response. */
  | { readonly _tag: 'SendAhead'; readonly batch: OutboxBatch<C> }
  /** The command is accepted: write it to the offline journal, if there is one. */
  | { readonly _tag: 'Keep'; readonly command: C }
  /** These commands have no serials any more. */
  | { readonly _tag: 'Unbatch'; readonly commands: ReadonlyArray<C> }
  /** These commands have left the outbox: notify their callers, and delete them from the offline journal. */
  | { readonly _tag: 'End'; readonly outcomes: Outcomes<C> }
  /** Only notifies the callers. The offline journal keeps what it has. */
  | { readonly _tag: 'Reject'; readonly outcomes: Outcomes<C> }

type Next<C> = Transition<OutboxState<C>, OutboxEffect<C>>

export const emptyOutbox: OutboxState<never> = { phase: { _tag: 'Idle' }, session: null, batches: [], waiting: queueOf([]) }

export const indeterminate: OutboxOutcome = { _tag: 'Indeterminate' }

export const refusal = (message: string): OutboxOutcome => ({
  _tag: 'Refused',
  message,
  ...(message === outdatedProblem && { isOutdated: true }),
})

/** The bytes that a batch needs beside its commands. */
const envelopeBytes = 128

export const countPending = ({ batches, waiting }: OutboxState<unknown>): number =>
  batches.reduce((size, { commands }) => size + commands.length, waiting.size)

/** Up to `count` pending commands in order, without the applied batches, and without the first `skipped` others. */
export const listUnapplied = <C>(
  { batches, waiting }: OutboxState<C>,
  isApplied: (batch: OutboxBatch<C>) => boolean,
  skipped: number,
  count = Infinity,
): ReadonlyArray<C> => {
  const found: C[] = []
  for (const { commands } of batches.filter((batch) => !isApplied(batch))) {
    found.push(...commands.slice(skipped))
    skipped = Math.max(0, skipped - commands.length)
  }
  return found.concat(itemsOf(skipping(waiting, skipped), count)).slice(0, count)
}

export const stepOutbox = <C extends QueuedCommand>(state: OutboxState<C>, event: OutboxEvent<C>): Next<C> => {
  const { phase, batches, waiting } = state
  if (phase._tag === 'Stopped') return [state, event._tag === 'Dispatched' ? [reject([event.command], phase.outcome)] : []]
  switch (event._tag) {
    case 'Dispatched': {
      const { command, context } = event
      const rejection = findRejection(command, context)
      if (rejection !== null) return [state, [reject([command], rejection)]]
      if (countPending(state) >= context.maxPending) return [state, [reject([command], { _tag: 'Overloaded', limit: 'maxPending' })]]
      return wake({ ...state, waiting: enqueue(waiting, command) }, [{ _tag: 'Keep', command }])
    }
    case 'Restored':
      return wake({ ...state, batches: [...batches, ...event.batches], waiting: including(waiting, event.waiting) }, [])
    case 'Gathered':
      if (phase._tag !== 'Gathering' && phase._tag !== 'Lingering') return [state, []]
      // A page may have dropped its state meanwhile. It then waits for the next one, whose version it must check.
      return event.context.version > 0 ? sendAccepted(state, event.context) : gather(state, [])
    case 'Paced':
      return [state, []]
    case 'Tried':
      return [phase._tag === 'Sending' ? { ...state, phase: { ...phase, mayBeApplied: event.mayBeApplied } } : state, []]
    case 'Answered': {
      const { result, context } = event
      if (phase._tag === 'Sending') return handleResponse(state, event, context)
      if (phase._tag !== 'Registering') return [state, []]
      if (result._tag !== 'Registered') return gather(state, [])
      return sendAccepted({ ...state, session: { id: result.session, proof: result.proof ?? null, nextSerial: 0 } }, context)
    }
    case 'Withdrawn':
      return withdraw(state, event.commands, event.outcome)
    case 'UserChanged': {
      const [known] = phase._tag === 'Sending' && !phase.mayBeApplied ? unbatch(state) : [state]
      return gather<C>(emptyOutbox, [
        { _tag: 'End', outcomes: abandonAll(known, { _tag: 'Refused', message: event.message ?? 'The page has another user now.' }) },
      ])
    }
    case 'Stopped':
      return [{ ...emptyOutbox, phase: event }, [{ _tag: 'Reject', outcomes: abandonAll(state, event.outcome) }]]
  }
}

type Effects<C> = ReadonlyArray<OutboxEffect<C>>

const gather = <C>(state: OutboxState<C>, effects: Effects<C>): Next<C> => [
  { ...state, phase: { _tag: 'Gathering' } },
  [...effects, { _tag: 'Gather' }],
]

/** Begins to gather if the outbox is idle and has commands, or lingers and has as many as it expected. */
const wake = <C>(state: OutboxState<C>, effects: Effects<C>): Next<C> => {
  const { phase } = state
  const hasWork = phase._tag === 'Lingering' ? countPending(state) >= phase.expected : phase._tag === 'Idle' && countPending(state) > 0
  return hasWork ? gather(state, effects) : [state, effects]
}

/** With fewer concurrent callers, lingering would only add latency. */
const minCallersToLinger = 5

/**
 * The callers that were just answered often come back at once. A batch costs as much as a dozen of its commands, so
 * the next one waits for them. Otherwise the callers would take turns in two groups.
 */
const linger = <C>(state: OutboxState<C>, effects: Effects<C>, callers: number, { lingerMs = 0 }: OutboxContext): Next<C> => {
  const expected = Math.min(callers, defaultMaxUnanswered)
  if (lingerMs === 0 || expected < minCallersToLinger || countPending(state) >= expected) return wake(state, effects)
  return [{ ...state, phase: { _tag: 'Lingering', expected } }, [...effects, { _tag: 'Gather', afterMs: lingerMs }]]
}

/** Checks the next commands again: a page that began offline learns its limits only from its first server. */
export const dropRejected = <C extends QueuedCommand>(state: OutboxState<C>, context: OutboxContext): Next<C> => {
  const rejectionOf = (command: C): OutboxOutcome | null => findRejection(command, context)
  const isClean = itemsOf(state.waiting, defaultMaxUnanswered).every((command) => rejectionOf(command) === null)
  return isClean ? [state, []] : settleWaiting(state, [], rejectionOf)
}

const sendAccepted = <C extends QueuedCommand>(state: OutboxState<C>, context: OutboxContext): Next<C> =>
  sendNext(...dropRejected(state, context), context)

const sendNext = <C extends QueuedCommand>(
  state: OutboxState<C>,
  effects: Effects<C>,
  context: OutboxContext,
  maxCommands = defaultMaxUnanswered,
): Next<C> => {
  const { session, batches, waiting } = state
  if (batches.length > 0) return send(state, effects)
  if (waiting.size === 0) return [{ ...state, phase: { _tag: 'Idle' } }, effects]
  if (session === null) return [{ ...state, phase: { _tag: 'Registering' } }, [...effects, { _tag: 'Register' }]]
  return send(addBatch(state, session, context, maxCommands), effects)
}

/** Gives serials to the next waiting commands. */
export const addBatch = <C extends QueuedCommand>(
  state: OutboxState<C>,
  session: Session,
  context: OutboxContext,
  maxCommands: number,
): OutboxState<C> => {
  const { batches, waiting } = state
  const next = itemsOf(waiting, maxCommands)
  const count = Math.max(1, countFitting(next, (context.maxBatchBytes ?? context.maxCommandBytes) - envelopeBytes))
  const id = { session: session.id, proof: session.proof, first: session.nextSerial, after: context.appliedIndex }
  const batch = { id: batches[0] ? { ...id, oldest: batches[0].id.first } : id, commands: itemsOf(waiting, count), isRestored: false }
  return {
    ...state,
    session: { ...session, nextSerial: id.first + count },
    batches: [...batches, batch],
    waiting: skipping(waiting, count),
  }
}

const wasSentAhead = ({ id }: OutboxBatch<unknown>): boolean => id.oldest !== undefined

/** The first batch, and those that were sent ahead. The restored batches of a page wait for their turn. */
const inFlight = <C>({ batches }: OutboxState<C>): ReadonlyArray<OutboxBatch<C>> =>
  batches.filter((batch, i) => i === 0 || wasSentAhead(batch))

const send = <C>(state: OutboxState<C>, effects: Effects<C>): Next<C> => [
  { ...state, phase: { _tag: 'Sending', mayBeApplied: true } },
  [...effects, { _tag: 'Send', batch: state.batches[0]! }],
]

/** The number of these commands, from the first on, that fit into these bytes. */
export const countFitting = (commands: ReadonlyArray<QueuedCommand>, bytesLeft: number): number => {
  const beyond = commands.findIndex(({ bytes }) => (bytesLeft -= bytes + 1) < 0)
  return beyond === -1 ? commands.length : beyond
}

/**
 * Settles the first batch, or queues its commands again. A refusal or an unknown session speaks only of the last
 * attempt. If an earlier one may have been applied, the outcome is `Indeterminate`.
 */
const handleResponse = <C extends QueuedCommand>(
  state: OutboxState<C>,
  { result, mayBeApplied }: Response,
  context: OutboxContext,
): Next<C> => {
  const { commands, isRestored } = state.batches[0]!
  if (result._tag === 'Fenced') return gather(...unbatch(state))
  if (result._tag === 'TermEnded')
    return gather(...settleWaiting(...unbatch(state), ({ term }) => (term === result.term ? { _tag: 'NotLeader' } : null)))
  if (result._tag === 'Refused' && !mayBeApplied) {
    const { at, message, isFull = false } = result
    if (isFull) return sendNext(...unbatch(state), context, at)
    return gather(...settleWaiting(...unbatch(state), () => refusal(message), commands.slice(at, at + 1)))
  }
  if (result._tag === 'Reduced') {
    const outcomes = commands.map((command, i) => [command, outcomeAt(result, i, command)] as const)
    return endBatches(state, 1, outcomes, context)
  }
  const refused = { ...state, session: isRestored ? state.session : null }
  if (result._tag === 'UnknownSession' && !mayBeApplied) return gather(...unbatch(refused))
  // A session that refuses a batch refuses those behind it too.
  const sent = inFlight(state)
  return endBatches(
    refused,
    sent.length,
    sent.flatMap((batch) => withOutcome(batch.commands, indeterminate)),
    context,
  )
}

/** Removes the first `count` batches, and goes on with the next one. */
const endBatches = <C>(state: OutboxState<C>, count: number, outcomes: Outcomes<C>, context: OutboxContext): Next<C> => {
  const idle: OutboxState<C> = { ...state, phase: { _tag: 'Idle' }, batches: state.batches.slice(count) }
  const effects: Effects<C> = [{ _tag: 'End', outcomes }]
  return idle.batches.some(wasSentAhead) ? send(idle, effects) : linger(idle, effects, countPending(state), context)
}

/**
 * Cancels commands. One that may be in a log stays in its batch, because a retry must be identical. Its caller gets
 * `Indeterminate`.
 */
const withdraw = <C extends Placed>(state: OutboxState<C>, commands: ReadonlyArray<C>, outcome: OutboxOutcome): Next<C> => {
  const { phase } = state
  const isInFlight =
    phase._tag === 'Sending' && inFlight(state).some((batch) => commands.some((command) => batch.commands.includes(command)))
  if (!isInFlight) return settleWaiting(state, [], () => outcome, commands)
  if (phase.mayBeApplied) return [state, [reject(commands, indeterminate)]]
  return gather(...settleWaiting(...unbatch(state), () => outcome, commands))
}

/** The commands in flight wait again, because the log takes no batch behind a missing one. They get new serials. */
const unbatch = <C extends Placed>(state: OutboxState<C>): Next<C> => {
  const sent = inFlight(state)
  const commands = sent.flatMap((batch) => batch.commands)
  const waiting = including(state.waiting, commands)
  return [{ ...state, batches: state.batches.slice(sent.length), waiting }, [{ _tag: 'Unbatch', commands }]]
}

/** Removes the waiting commands for which `outcomeOf` gives an outcome. Only those in `among` cost time. */
const settleWaiting = <C extends Placed>(
  state: OutboxState<C>,
  effects: Effects<C>,
  outcomeOf: (command: C) => OutboxOutcome | null,
  among = itemsOf(state.waiting),
): Next<C> => {
  let { waiting } = state
  const outcomes: [C, OutboxOutcome][] = []
  for (const command of among) {
    const outcome = outcomeOf(command)
    const rest = outcome === null ? waiting : without(waiting, command)
    if (rest !== waiting) outcomes.push([command, outcome!])
    waiting = rest
  }
  return [{ ...state, waiting }, outcomes.length === 0 ? effects : [...effects, { _tag: 'End', outcomes }]]
}

const keysNotInForce =
  'Idempotency keys wait until every member has rxraft 0.10.0 or later. Finish the upgrade, and repeat the call a moment later.'

/** The outcome of a command that must not be sent. Null if it may be. */
const findRejection = ({ bytes, since, keyed }: QueuedCommand, context: OutboxContext): OutboxOutcome | null => {
  const { version, takesKeys, maxCommandBytes, tooLong } = context
  if (bytes + envelopeBytes > maxCommandBytes) return { _tag: 'Overloaded', limit: 'maxCommandBytes', ...(tooLong && { message: tooLong }) }
  if (version === 0) return null
  if (keyed !== undefined && takesKeys !== true) return { _tag: 'NotInForce', since, message: keysNotInForce }
  return since > version ? { _tag: 'NotInForce', since } : null
}

/** The outcome of the command at position `i` of an applied batch. */
const outcomeAt = ({ index, problems, replies }: Reduced, i: number, { since, keyed }: QueuedCommand): OutboxOutcome => {
  const reply = replies?.[i] ?? null
  if (reply !== null) {
    const { isDeclined, value, ...expiry } = forReaders(reply)
    if (isDeclined) return { _tag: 'Declined', index, reason: value, ...expiry }
    return { _tag: 'Reduced', index, answer: value, ...expiry }
  }
  const message = problems[i] ?? null
  if (message === stateIsFull) return { _tag: 'Overloaded', limit: 'maxStateBytes' }
  if (message === outdatedProblem) return refusal(message)
  if (message === changesTooLarge) return { _tag: 'Overloaded', limit: 'maxStateBytes', message }
  if (message === null) return { _tag: 'Reduced', index }
  if (keyed !== undefined) {
    if (message === keyProblems.DifferentCommand) return { _tag: 'DifferentCommand' }
    if (message === keyProblems.TooManyKeys) return { _tag: 'TooManyKeys' }
    if (message === keyProblems.Late) return indeterminate
  }
  return isNotInForce(message) ? { _tag: 'NotInForce', since, message } : { _tag: 'Threw', index, message }
}

const withOutcome = <C>(commands: ReadonlyArray<C>, outcome: OutboxOutcome): Outcomes<C> => commands.map((command) => [command, outcome])

const reject = <C>(commands: ReadonlyArray<C>, outcome: OutboxOutcome): OutboxEffect<C> => ({
  _tag: 'Reject',
  outcomes: withOutcome(commands, outcome),
})

/** Gives up all commands. Those that have serials may still be applied, so they are `Indeterminate`. */
const abandonAll = <C>({ batches, waiting }: OutboxState<C>, outcome: OutboxOutcome): Outcomes<C> => [
  ...batches.flatMap(({ commands }) => withOutcome(commands, indeterminate)),
  ...withOutcome(itemsOf(waiting), outcome),
]
