import { absurd } from '../../absurd.js'
import type { Transition } from '../../transition.js'

/*
 * A call with an idempotency key proposes its command until it has an outcome.
 *
 *   Attempting ◀──▶ Waiting
 *       └──▶ Ended ◀──┘
 *
 * A repeat is harmless to the state, but not always to the cluster: a command that has crashed or blocked one leader
 * would do the same to the next one. So if no leader has said that it appended the command, the call first only
 * inquires about its key. `E` is the last event of a proposal, which this step passes on without reading it.
 */

/** What the call knows of its former attempts. `since` is the log time before the first one that may have applied. */
export type Past =
  | { readonly _tag: 'Unapplied' }
  /** An attempt may have applied, and has done its leader no harm. */
  | { readonly _tag: 'InDoubt'; readonly since: number }
  /** The command must reach no leader after that of `term`. */
  | { readonly _tag: 'Suspect'; readonly since: number; readonly term: number }

export interface LogPlace {
  readonly index: number
  readonly term: number
}

/** An entry with the key that this server has applied. It has the whole outcome, which the table may lack. */
export interface Witnessed<E> extends LogPlace {
  /** The key surely stays until this log time. */
  readonly expiresAt: number
  readonly ending: () => E
}

interface Known<E> {
  /** The term in which the call must stay, because its leader ran work in `whileLeading` when it was made. */
  readonly termOfWork: number | null
  readonly past: Past
  /** The entries of its former attempts, as far as leaders have named them. */
  readonly appended: ReadonlyArray<LogPlace>
  readonly witnessed: Witnessed<E> | null
}

export type KeyedCallState<E> =
  /** The attempt began in `term`. */
  | { readonly _tag: 'Attempting'; readonly known: Known<E>; readonly since: number; readonly term: number }
  /** `last` has ended the last attempt. */
  | { readonly _tag: 'Waiting'; readonly known: Known<E>; readonly last: E }
  | { readonly _tag: 'Ended' }

/** How an attempt has ended. */
export type Finding =
  /** The reducer has got this attempt, or the key belongs to another command. */
  | { readonly _tag: 'Decided' }
  /** The table has given the outcome of an earlier attempt or call. */
  | { readonly _tag: 'Repeat' }
  /** Nothing was appended, and a later attempt may succeed. */
  | { readonly _tag: 'Deferred' }
  /** Nothing has applied, and a later attempt would not help. */
  | { readonly _tag: 'Refused' }
  /** The leader has appended the command, but this server has not learned its outcome. */
  | { readonly _tag: 'Appended'; readonly place: LogPlace }
  | { readonly _tag: 'Unanswered' | 'Late' | 'UnknownKey' }

export type CallEvent<E> =
  | { readonly _tag: 'Attempted'; readonly finding: Finding; readonly ending: E }
  | { readonly _tag: 'Witnessed'; readonly entry: Witnessed<E> }
  /** The server may have moved. With `mayLeave`, a call that waits begins its next attempt. */
  | { readonly _tag: 'Woken'; readonly mayLeave: boolean }
  /** The call ends now. If it has certainly changed nothing, it ends with `refusal`, by default its last one. */
  | { readonly _tag: 'GivenUp'; readonly refusal?: E | undefined }

export type CallEffect<E> =
  /** Answered by `Attempted`. An inquiry leaves the command out. */
  { readonly _tag: 'Propose'; readonly since: number; readonly isInquiry: boolean } | { readonly _tag: 'End'; readonly ending: E }

export interface CallContext<E> {
  /** That of this server's table of keys. */
  readonly logTime: number
  readonly term: number
  readonly leads: boolean
  readonly indeterminate: E
}

type Step<E> = Transition<KeyedCallState<E>, CallEffect<E>>
type Attempting<E> = Extract<KeyedCallState<E>, { readonly _tag: 'Attempting' }>
type Waiting<E> = Extract<KeyedCallState<E>, { readonly _tag: 'Waiting' }>

const unapplied: Past = { _tag: 'Unapplied' }

export const beginCall = <E>(termOfWork: number | null, context: CallContext<E>): Step<E> =>
  attempt({ termOfWork, past: unapplied, appended: [], witnessed: null }, context)

export const stepCall = <E>(call: KeyedCallState<E>, event: CallEvent<E>, context: CallContext<E>): Step<E> => {
  if (call._tag === 'Ended') return [call, []]
  switch (event._tag) {
    case 'Attempted':
      return call._tag === 'Attempting' ? attempted(call, event.finding, event.ending, context) : [call, []]
    case 'Witnessed':
      return unlessApplied({ ...call, known: { ...call.known, witnessed: event.entry } })
    case 'Woken':
      return call._tag === 'Waiting' ? woken(call, event.mayLeave, context) : [call, []]
    case 'GivenUp':
      return call._tag === 'Waiting' ? giveUp(call.known, event.refusal ?? call.last, context) : end(context.indeterminate)
    default:
      return absurd(event)
  }
}

const attempt = <E>(known: Known<E>, { logTime, term }: CallContext<E>): Step<E> => {
  const { past } = known
  const since = past._tag === 'Unapplied' ? logTime : past.since
  return [{ _tag: 'Attempting', known, since, term }, [{ _tag: 'Propose', since, isInquiry: past._tag === 'Suspect' }]]
}

const attempted = <E>({ known, since, term }: Attempting<E>, finding: Finding, ending: E, context: CallContext<E>): Step<E> => {
  const { past, witnessed } = known
  const wait = (next: Past, appended = known.appended): Step<E> =>
    unlessApplied({ _tag: 'Waiting', known: { ...known, past: next, appended }, last: ending })
  switch (finding._tag) {
    case 'Decided':
      return end(ending)
    case 'Repeat': {
      // A key has one entry at a time. So a witnessed one that has not expired is the one that the table has quoted.
      const isQuoted = past._tag !== 'Unapplied' && witnessed !== null && witnessed.expiresAt > context.logTime
      return end(isQuoted ? witnessed.ending() : ending)
    }
    case 'Deferred':
      return wait(past)
    case 'Refused':
      return giveUp(known, ending, context)
    case 'Appended':
      return past._tag === 'Suspect' ? wait(past) : wait({ _tag: 'InDoubt', since }, [...known.appended, finding.place])
    case 'Unanswered':
      return wait(past._tag === 'Suspect' ? past : { _tag: 'Suspect', since, term })
    case 'Late':
      // A server that was far behind has caught up by now. But the key of an attempt in doubt may have expired.
      return past._tag === 'Unapplied' ? [{ _tag: 'Waiting', known, last: context.indeterminate }, []] : end(context.indeterminate)
    case 'UnknownKey':
      // The leader that got the command still answers, so the network has lost the message.
      return past._tag === 'Suspect' && past.term === context.term ? wait({ _tag: 'InDoubt', since }) : end(context.indeterminate)
    default:
      return absurd(finding)
  }
}

/** A claim of a leader's work must not apply after that work has ended, so its call may then only inquire. */
const woken = <E>(call: Waiting<E>, mayLeave: boolean, context: CallContext<E>): Step<E> => {
  const { termOfWork, past } = call.known
  if (termOfWork === null || (context.leads && context.term === termOfWork)) return mayLeave ? attempt(call.known, context) : [call, []]
  if (past._tag === 'Unapplied') return end(call.last)
  return mayLeave ? attempt({ ...call.known, past: { _tag: 'Suspect', since: past.since, term: termOfWork } }, context) : [call, []]
}

/**
 * Only the entry of its own attempt ends a call without a word from the table. Any other one may come from a replay of
 * the log, long after its key has expired.
 */
const unlessApplied = <E>(call: Attempting<E> | Waiting<E>): Step<E> => {
  const { witnessed, appended } = call.known
  const isOwn = witnessed !== null && appended.some(({ index, term }) => index === witnessed.index && term === witnessed.term)
  return isOwn ? end(witnessed.ending()) : [call, []]
}

/** Once an attempt may have applied, no later refusal can say that nothing has changed. */
const giveUp = <E>({ past }: Known<E>, refusal: E, { indeterminate }: CallContext<E>): Step<E> =>
  end(past._tag === 'Unapplied' ? refusal : indeterminate)

const end = <E>(ending: E): Step<E> => [{ _tag: 'Ended' }, [{ _tag: 'End', ending }]]
