import { BrandedError } from '../../../../src/brandedError.js'
import { type KvAnswer, type KvRefusal, refusalMessage } from '../../../../src/products/kv/result.js'

/** The reason why an operation was not answered. */
export type ClientFailure =
  /** Not done: the store refused. */
  | { readonly _tag: 'Refused'; readonly refusal: KvRefusal; readonly message: string }
  /** Not done: the user of this client may not do it. */
  | { readonly _tag: 'Denied'; readonly message: string }
  /** Not done: no server took it in time. */
  | { readonly _tag: 'Unavailable'; readonly message: string }
  /** Not done: too many operations wait in this client. */
  | { readonly _tag: 'Overloaded'; readonly message: string }
  /** Not done: the client was closed. */
  | { readonly _tag: 'Closed'; readonly message: string }
  /** Not done: the signal was aborted. `cause` is its reason. */
  | { readonly _tag: 'Aborted'; readonly message: string; readonly cause: unknown }
  /** Unknown: it may have been done, or may still be done. `cause` is the reason of a signal that ended the wait. */
  | { readonly _tag: 'Indeterminate'; readonly message: string; readonly cause?: unknown }

/**
 * How an operation ended.
 *
 * @example
 * const show = (outcome: Outcome) => (outcome._tag === 'Done' ? outcome.answer._tag : outcome.message)
 * client.execute({ _tag: 'Get', key: kv.key('a'), revision: null }).subscribe((outcome) => console.log(show(outcome))) // Got
 */
export type Outcome<A = KvAnswer> =
  /** The store has run the command. A comparison that has failed ends so too, and `answer` then says that. */
  { readonly _tag: 'Done'; readonly answer: A } | ClientFailure

/** The error that the promises of a client reject with: `reason` distinguishes "not done" from "unknown". */
export class ClientError extends BrandedError {
  /** @internal */
  static override readonly brand = 'rxraft.ClientError'
  override readonly name = 'ClientError'
  /** True if the operation was done, or can still be. False: it has changed nothing, and never will. */
  readonly mayBeApplied: boolean
  /** True if the same operation is harmless and can succeed, later or with another client. */
  readonly mayRepeat: boolean

  constructor(readonly reason: ClientFailure) {
    super(reason.message, 'cause' in reason ? { cause: reason.cause } : undefined)
    this.mayBeApplied = reason._tag === 'Indeterminate'
    this.mayRepeat = reason._tag === 'Refused' ? mayPass(reason.refusal) : !this.mayBeApplied && reason._tag !== 'Denied'
  }
}

/** True if the store lacks room for now, and has found no fault with the operation itself. */
const mayPass = ({ _tag }: KvRefusal): boolean => ['StoreFull', 'DiskAlarm', 'TooManyLeases', 'TooManyUnanswered'].includes(_tag)

export const malformed = (why: unknown): ClientFailure => {
  const reason = why instanceof Error ? why.message : String(why)
  return { _tag: 'Refused', refusal: { _tag: 'Malformed', reason }, message: `This is not a command: ${reason}.` }
}

export const refused = (refusal: KvRefusal): ClientFailure => ({ _tag: 'Refused', refusal, message: refusalMessage(refusal) })

/** The outcome of each operation after the cluster was made anew or restored. */
export const historyEnded: ClientFailure = refused({ _tag: 'OtherHistory' })

export const indeterminate = (why: string): ClientFailure => ({
  _tag: 'Indeterminate',
  message: `The outcome is unknown: ${why}. It may have been done, or may yet be; read what is there before trying again.`,
})

/** The outcome of an operation whose signal was aborted with the reason `cause`. */
export const abortedWith = (cause: unknown, mayBeApplied: boolean): ClientFailure =>
  mayBeApplied
    ? { _tag: 'Indeterminate', message: indeterminate('the wait was aborted').message, cause }
    : { _tag: 'Aborted', message: 'Aborted: nothing was changed.', cause }

export const unavailable = (timeoutMs: number, why: string | null): ClientFailure => ({
  _tag: 'Unavailable',
  message: `No server took it within ${timeoutMs} ms, and nothing was done${why === null ? '' : ` (the last try: ${why})`}. Check that a majority runs and that the endpoints are theirs, then try again.`,
})

export const overloaded = (maxQueued: number): ClientFailure => ({
  _tag: 'Overloaded',
  message: `${maxQueued} operations wait in this client already, and nothing was done: wait for some of them first, or raise maxQueued.`,
})

export const closed: ClientFailure = { _tag: 'Closed', message: 'This client was closed, and nothing was done: create another one.' }
