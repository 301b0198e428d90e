import { absurd } from '../../absurd.js'

/*
 * A call with an idempotency key proposes its command until it has an outcome. A repeat is harmless to the state, but
 * not always to the cluster: a command that has crashed or blocked one leader would do the same to the next one. So if
 * no leader has said that it appended the command, the call first only inquires about its key.
 *
 *   Unapplied ──▶ InDoubt ◀──▶ Suspect
 *       └─────────────────────────▲
 */

/** What the call knows of its attempts. `since` is the log time before the first attempt that may have applied. */
export type Retry =
  | { readonly _tag: 'Unapplied' }
  /** An attempt may have applied, and has done its leader no harm. */
  | { readonly _tag: 'InDoubt'; readonly since: number }
  /** The command must reach no leader after that of `term`. */
  | { readonly _tag: 'Suspect'; readonly since: number; readonly term: number }

/** How an attempt has ended without an outcome. */
export type Setback =
  /** Nothing was appended, and a later attempt may succeed. */
  | 'Deferred'
  /** Nothing has applied, and a later attempt would not help. */
  | 'Refused'
  /** The leader has appended the command, but this server has not learned its outcome. */
  | 'Appended'
  /** The leader has not answered. */
  | 'Unanswered'
  | 'Late'
  | 'UnknownKey'

/** The log time and the term in which an attempt began. */
export interface Attempt {
  readonly since: number
  readonly term: number
}

export const firstTry: Retry = { _tag: 'Unapplied' }

/** The state after an attempt, and whether another attempt follows. `term` is the present one. */
export const stepRetry = (retry: Retry, attempt: Attempt, setback: Setback, term: number): readonly [Retry, goesOn: boolean] => {
  const { since } = attempt
  switch (setback) {
    case 'Deferred':
      return [retry, true]
    case 'Refused':
      return [retry, false]
    case 'Appended':
      return [retry._tag === 'Suspect' ? retry : { _tag: 'InDoubt', since }, true]
    case 'Unanswered':
      return [retry._tag === 'Suspect' ? retry : { _tag: 'Suspect', since, term: attempt.term }, true]
    case 'Late':
      // A server that was far behind has caught up by now. But the key of an attempt in doubt may have expired.
      return [retry, retry._tag === 'Unapplied']
    case 'UnknownKey':
      // The leader that got the command still answers, so the network has lost the message.
      return retry._tag === 'Suspect' && retry.term === term ? [{ _tag: 'InDoubt', since }, true] : [retry, false]
    default:
      return absurd(setback)
  }
}

/**
 * The state of a call whose leader ran work in `whileLeading` in `term`, and has stepped down. A claim of that work
 * must not apply after the work has ended, so the call may only inquire. Null if there is nothing to inquire about.
 */
export const afterWork = (retry: Retry, term: number): Retry | null =>
  retry._tag === 'Unapplied' ? null : { _tag: 'Suspect', since: retry.since, term }
