import { defaultMaxUnanswered } from '../../service/limits.js'
import type { ClientRefusal } from '../../service/sessions.js'
import type { Transition } from '../../transition.js'
import type { LoggedCommand, Reply } from '../format/command.js'
import type { JobResult } from '../log/jobs.js'
import { enqueue, itemsOf, type Queue, queueOf } from './queue.js'
import { stateIsFull } from '../format/size.js'
import { changesTooLarge, isNotInForce, outdated } from '../format/problems.js'

/*
 * The commands that were dispatched here and have not ended. They are sent in order, one batch at a time, under a
 * session (§8). A command gets a new serial only when no log can reduce it under its former one.
 *
 *   Idle → Gathering → Registering → Sending → Idle, Lingering, or Gathering again
 */

export interface OutboxState<C> {
  readonly phase: Phase
  readonly session: { readonly id: number; readonly proof: string | null; readonly nextSerial: number } | null
  /** The commands that have serials: the batch in flight, and those that closed pages have left. They go first. */
  readonly batches: ReadonlyArray<Batch<C>>
  readonly waiting: Queue<C>
}

type Phase =
  | { readonly _tag: 'Idle' }
  /** Waits for the next turn, so that all commands of this turn go together. */
  | { readonly _tag: 'Gathering' }
  /** Waits a little longer, or until so many commands are here. */
  | { readonly _tag: 'Lingering'; readonly expected: number }
  | { readonly _tag: 'Registering' }
  /** The first batch is in flight. */
  | { readonly _tag: 'Sending'; readonly mayBeApplied: boolean }
  | { readonly _tag: 'Stopped'; readonly ending: Ending }

export interface QueuedCommand {
  /** As the optimistic state reduces it. Null: this code cannot. */
  readonly command: LoggedCommand | null
  readonly bytes: number
  /** The version that its reducer came with, or that it was made for. */
  readonly since: number
}

export interface BatchId {
  readonly session: number
  /** Shows a server that the session is the page's own. */
  readonly proof: string | null
  /** The serial of its first command. */
  readonly first: number
  /** The log cannot have it at this index, or before. */
  readonly after: number
}

export interface Batch<C> {
  readonly id: BatchId
  readonly commands: ReadonlyArray<C>
  /** True if a closed page has made it, and may have sent it. */
  readonly isRestored: boolean
}

/** What the outbox must know of its store at the time of an event. */
export interface Conditions {
  /** 0 before the state has begun. */
  readonly version: number
  readonly appliedIndex: number
  readonly maxPending: number
  readonly maxCommandBytes: number
  /** Null if commands can have users. */
  readonly whyNoUsers: string | null
  readonly lingerMs?: number | undefined
}

/** A server does not take the command at this position in the batch, and has proposed nothing. */
export interface Refused {
  readonly _tag: 'Refused'
  readonly at: number
  readonly message: string
  /** True if the command is in order, and only the batch has grown too long: a server adds users and runs schemas. */
  readonly isFull?: boolean
}

interface Reduced {
  readonly _tag: 'Reduced'
  readonly index: number
  readonly problems: ReadonlyArray<string | null>
  readonly replies?: ReadonlyArray<Reply | null>
}

export interface Answered {
  readonly result:
    | { readonly _tag: 'Registered'; readonly session: number; readonly proof?: string }
    | Reduced
    | Refused
    /** The log has an empty batch under this serial, so no try of this one is ever reduced. */
    | { readonly _tag: 'Fenced' }
    | { readonly _tag: ClientRefusal['_tag'] | JobResult['_tag'] | 'Done' | 'Paused' | 'Stale' | 'Answered' }
  /** True if an earlier try may have reached a log. */
  readonly mayBeApplied: boolean
}

/** How a command ends. `DispatchEvent` explains each case. */
export type Ending =
  | { readonly _tag: 'Reduced'; readonly index: number; readonly answer?: unknown }
  | { readonly _tag: 'Declined'; readonly index: number; readonly reason: unknown }
  | { readonly _tag: 'Threw'; readonly index: number; readonly message: string }
  | { readonly _tag: 'Overloaded'; readonly limit: 'maxPending' | 'maxCommandBytes' | 'maxStateBytes'; readonly message?: string }
  | { readonly _tag: 'NotInForce'; readonly since: number; readonly message?: string }
  | { readonly _tag: 'Refused'; readonly message: string; readonly isOutdated?: true }
  | { readonly _tag: 'Stopped'; readonly message?: string }
  | { readonly _tag: 'Aborted' }
  | { readonly _tag: 'Indeterminate' }

export type Endings<C> = ReadonlyArray<readonly [C, Ending]>

/** The commands that closed pages have left. */
export interface Restored<C> {
  readonly batches: ReadonlyArray<Batch<C>>
  readonly waiting: ReadonlyArray<C>
}

export type OutboxEvent<C> =
  | { readonly _tag: 'Dispatched'; readonly command: C; readonly conditions: Conditions }
  | ({ readonly _tag: 'Restored'; readonly goesFirst: boolean } & Restored<C>)
  | { readonly _tag: 'Gathered'; readonly conditions: Conditions }
  /** A try of the batch in flight has begun, or has failed for sure. */
  | { readonly _tag: 'Tried'; readonly mayBeApplied: boolean }
  | ({ readonly _tag: 'Answered'; readonly conditions: Conditions } & Answered)
  | { readonly _tag: 'Withdrawn'; readonly commands: ReadonlyArray<C>; readonly ending: Ending }
  | { readonly _tag: 'UserChanged' }
  | { readonly _tag: 'Stopped'; readonly ending: Ending }

/** Each request cancels the one before it. */
export type OutboxRequest<C> =
  | { readonly _tag: 'Gather'; readonly afterMs?: number }
  | { readonly _tag: 'Register' }
  | { readonly _tag: 'Send'; readonly batch: Batch<C> }

export type OutboxEffect<C> =
  | OutboxRequest<C>
  | { readonly _tag: 'Keep'; readonly command: C }
  /** These commands have no serials any more. */
  | { readonly _tag: 'Unbatch'; readonly commands: ReadonlyArray<C> }
  /** These commands have left the outbox. */
  | { readonly _tag: 'End'; readonly endings: Endings<C> }
  /** Ends only the waits of the callers. What is kept stays. */
  | { readonly _tag: 'Reject'; readonly endings: Endings<C> }

type Next<C> = Transition<OutboxState<C>, OutboxEffect<C>>

export const emptyOutbox: OutboxState<never> = { phase: { _tag: 'Idle' }, session: null, batches: [], waiting: queueOf([]) }

export const indeterminate: Ending = { _tag: 'Indeterminate' }

export const refusal = (message: string): Ending => ({ _tag: 'Refused', message, ...(message === outdated && { isOutdated: true }) })

/** The bytes that a batch needs beside its commands. */
const envelopeBytes = 128

export const sizeOf = ({ batches, waiting }: OutboxState<unknown>): number =>
  batches.reduce((size, { commands }) => size + commands.length, waiting.size)

/** The commands in order, without the batches that `isReduced`, and without the first `skipped` of the others. */
export const unreduced = <C>(
  { batches, waiting }: OutboxState<C>,
  isReduced: (batch: Batch<C>) => boolean,
  skipped: number,
): ReadonlyArray<C> => {
  const found: C[] = []
  for (const { commands } of batches.filter((batch) => !isReduced(batch))) {
    found.push(...commands.slice(skipped))
    skipped = Math.max(0, skipped - commands.length)
  }
  return found.concat(itemsOf(waiting, skipped))
}

export const stepOutbox = <C extends QueuedCommand>(state: OutboxState<C>, event: OutboxEvent<C>): Next<C> => {
  const { phase, batches, waiting } = state
  if (phase._tag === 'Stopped') return [state, event._tag === 'Dispatched' ? [reject([event.command], phase.ending)] : []]
  switch (event._tag) {
    case 'Dispatched': {
      const { command, conditions } = event
      const unfit = whyUnfit(command, conditions)
      if (unfit !== null) return [state, [reject([command], unfit)]]
      if (sizeOf(state) >= conditions.maxPending) return [state, [reject([command], { _tag: 'Overloaded', limit: 'maxPending' })]]
      return wake({ ...state, waiting: enqueue(waiting, command) }, [{ _tag: 'Keep', command }])
    }
    case 'Restored': {
      const all = event.goesFirst ? [...event.waiting, ...itemsOf(waiting)] : [...itemsOf(waiting), ...event.waiting]
      return wake({ ...state, batches: [...batches, ...event.batches], waiting: queueOf(all) }, [])
    }
    case 'Gathered':
      if (phase._tag !== 'Gathering' && phase._tag !== 'Lingering') return [state, []]
      return sendNext(...endWaiting(state, [], (command) => whyUnfit(command, event.conditions)), event.conditions)
    case 'Tried':
      return [phase._tag === 'Sending' ? { ...state, phase: { ...phase, mayBeApplied: event.mayBeApplied } } : state, []]
    case 'Answered': {
      const { result, conditions } = event
      if (phase._tag === 'Sending') return answered(state, event, conditions)
      if (phase._tag !== 'Registering') return [state, []]
      if (result._tag !== 'Registered') return gather(state, [])
      return sendNext({ ...state, session: { id: result.session, proof: result.proof ?? null, nextSerial: 0 } }, [], conditions)
    }
    case 'Withdrawn':
      return withdraw(state, event.commands, event.ending)
    case 'UserChanged': {
      const [known] = phase._tag === 'Sending' && !phase.mayBeApplied ? unbatch(state) : [state]
      return gather<C>(emptyOutbox, [
        { _tag: 'End', endings: endingsOfAll(known, { _tag: 'Refused', message: 'The page has another user now.' }) },
      ])
    }
    case 'Stopped':
      return [{ ...emptyOutbox, phase: event }, [{ _tag: 'Reject', endings: endingsOfAll(state, event.ending) }]]
  }
}

type Effects<C> = ReadonlyArray<OutboxEffect<C>>

const gather = <C>(state: OutboxState<C>, effects: Effects<C>): Next<C> => [
  { ...state, phase: { _tag: 'Gathering' } },
  [...effects, { _tag: 'Gather' }],
]

/** An idle outbox goes to work if it has some, and a lingering one if it has enough. */
const wake = <C>(state: OutboxState<C>, effects: Effects<C>): Next<C> => {
  const { phase } = state
  const hasWork = phase._tag === 'Lingering' ? sizeOf(state) >= phase.expected : phase._tag === 'Idle' && sizeOf(state) > 0
  return hasWork ? gather(state, effects) : [state, effects]
}

/** Fewer callers than these never wait for each other. */
const leastToLinger = 5

/**
 * The callers that were just answered often come back at once. A batch costs as much as a dozen of its commands, so
 * the next one waits for them. Otherwise the callers would take turns in two groups.
 */
const linger = <C>(state: OutboxState<C>, effects: Effects<C>, callers: number, { lingerMs = 0 }: Conditions): Next<C> => {
  const expected = Math.min(callers, defaultMaxUnanswered)
  if (lingerMs === 0 || expected < leastToLinger || sizeOf(state) >= expected) return wake(state, effects)
  return [{ ...state, phase: { _tag: 'Lingering', expected } }, [...effects, { _tag: 'Gather', afterMs: lingerMs }]]
}

const sendNext = <C extends QueuedCommand>(
  state: OutboxState<C>,
  effects: Effects<C>,
  conditions: Conditions,
  maxCommands = defaultMaxUnanswered,
): Next<C> => {
  const { session, batches, waiting } = state
  if (batches.length > 0) return send(state, effects)
  if (waiting.size === 0) return [{ ...state, phase: { _tag: 'Idle' } }, effects]
  if (session === null) return [{ ...state, phase: { _tag: 'Registering' } }, [...effects, { _tag: 'Register' }]]
  const all = itemsOf(waiting)
  const count = Math.max(1, countFitting(all.slice(0, maxCommands), conditions.maxCommandBytes - envelopeBytes))
  const id = { session: session.id, proof: session.proof, first: session.nextSerial, after: conditions.appliedIndex }
  const batch = { id, commands: all.slice(0, count), isRestored: false }
  return send(
    { ...state, session: { ...session, nextSerial: id.first + count }, batches: [batch], waiting: queueOf(all.slice(count)) },
    effects,
  )
}

const send = <C>(state: OutboxState<C>, effects: Effects<C>): Next<C> => [
  { ...state, phase: { _tag: 'Sending', mayBeApplied: true } },
  [...effects, { _tag: 'Send', batch: state.batches[0]! }],
]

const countFitting = (commands: ReadonlyArray<QueuedCommand>, room: number): number => {
  const beyond = commands.findIndex(({ bytes }) => (room -= bytes + 1) < 0)
  return beyond === -1 ? commands.length : beyond
}

/** A refusal and a lost session speak only of one try. After several, only the log can say that none was reduced. */
const answered = <C extends QueuedCommand>(state: OutboxState<C>, { result, mayBeApplied }: Answered, conditions: Conditions): Next<C> => {
  const { commands, isRestored } = state.batches[0]!
  if (result._tag === 'Fenced') return gather(...unbatch(state))
  if (result._tag === 'Refused' && !mayBeApplied) {
    const { at, message, isFull = false } = result
    if (isFull) return sendNext(...unbatch(state), conditions, at)
    return gather(...endWaiting(...unbatch(state), (command) => (command === commands[at] ? refusal(message) : null)))
  }
  const session = result._tag === 'Reduced' || isRestored ? state.session : null
  if (result._tag === 'UnknownSession' && !mayBeApplied) return gather(...unbatch({ ...state, session }))
  const endings = commands.map((command, i) => [command, result._tag === 'Reduced' ? endingIn(result, i, command) : indeterminate] as const)
  const idle: OutboxState<C> = { ...state, phase: { _tag: 'Idle' }, session, batches: state.batches.slice(1) }
  return linger(idle, [{ _tag: 'End', endings }], sizeOf(state), conditions)
}

/** A command that a log may have stays in its batch, so that the others in it are reduced once. Only its wait ends. */
const withdraw = <C>(state: OutboxState<C>, commands: ReadonlyArray<C>, ending: Ending): Next<C> => {
  const { phase, batches } = state
  const endingOf = (command: C): Ending | null => (commands.includes(command) ? ending : null)
  const isInFlight = phase._tag === 'Sending' && batches[0]!.commands.some((command) => commands.includes(command))
  if (!isInFlight) return endWaiting(state, [], endingOf)
  if (phase.mayBeApplied) return [state, [reject(commands, indeterminate)]]
  return gather(...endWaiting(...unbatch(state), endingOf))
}

/** The commands of the first batch wait again. Its serials are never used again. */
const unbatch = <C>(state: OutboxState<C>): Next<C> => {
  const { commands } = state.batches[0]!
  const waiting = queueOf([...commands, ...itemsOf(state.waiting)])
  return [{ ...state, batches: state.batches.slice(1), waiting }, [{ _tag: 'Unbatch', commands }]]
}

const endWaiting = <C>(state: OutboxState<C>, effects: Effects<C>, endingOf: (command: C) => Ending | null): Next<C> => {
  const staying: C[] = []
  const endings: [C, Ending][] = []
  for (const command of itemsOf(state.waiting)) {
    const ending = endingOf(command)
    if (ending === null) staying.push(command)
    else endings.push([command, ending])
  }
  return [{ ...state, waiting: queueOf(staying) }, endings.length === 0 ? effects : [...effects, { _tag: 'End', endings }]]
}

const whyUnfit = ({ bytes, since, command }: QueuedCommand, { version, maxCommandBytes, whyNoUsers }: Conditions): Ending | null => {
  if (bytes + envelopeBytes > maxCommandBytes) return { _tag: 'Overloaded', limit: 'maxCommandBytes' }
  if (version === 0) return null
  if (since > version) return { _tag: 'NotInForce', since }
  return command?.user === undefined || whyNoUsers === null ? null : { _tag: 'Refused', message: whyNoUsers }
}

const endingIn = ({ index, problems, replies }: Reduced, i: number, { since }: QueuedCommand): Ending => {
  const reply = replies?.[i] ?? null
  if (reply !== null)
    return reply.isDeclined ? { _tag: 'Declined', index, reason: reply.value } : { _tag: 'Reduced', index, answer: reply.value }
  const message = problems[i] ?? null
  if (message === stateIsFull) return { _tag: 'Overloaded', limit: 'maxStateBytes' }
  if (message === outdated) return refusal(message)
  if (message === changesTooLarge) return { _tag: 'Overloaded', limit: 'maxStateBytes', message }
  if (message === null) return { _tag: 'Reduced', index }
  return isNotInForce(message) ? { _tag: 'NotInForce', since, message } : { _tag: 'Threw', index, message }
}

const each = <C>(commands: ReadonlyArray<C>, ending: Ending): Endings<C> => commands.map((command) => [command, ending])

const reject = <C>(commands: ReadonlyArray<C>, ending: Ending): OutboxEffect<C> => ({ _tag: 'Reject', endings: each(commands, ending) })

const endingsOfAll = <C>({ batches, waiting }: OutboxState<C>, ending: Ending): Endings<C> => [
  ...batches.flatMap(({ commands }) => each(commands, indeterminate)),
  ...each(itemsOf(waiting), ending),
]
