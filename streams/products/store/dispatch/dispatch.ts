import { either } from 'fp-ts'
import { BrandedError } from '../../../../src/brandedError.js'
import { keySentences, repeatAdvice } from '../../../../src/idempotency/sentences.js'
import { stateIsFull } from '../../../../src/values/size.js'
import { isTemporary, overloadedSentence } from '../../../../src/raft/error.js'
import type { Aborted, WaitOptions } from '../../../base/abort.js'
import { CallHandle, type CallKind } from '../../../base/calls/callHandle.js'
import { type Stopped, stoppedSentence } from '../../../sinks/stopped.js'

/**
 * The value of a dispatch. At any other ending the command has changed nothing, and the call fails.
 *
 *  - `Reduced`: it is committed, and the state of this server has it. `index` is its index in the log;
 *  - `Declined`: it is committed, and its reducer returned `decline(reason)`. The state is as it was;
 *  - `Indeterminate`: its session was lost, this server or page stopped, or its signal was aborted, before the end was
 *    known. It may still be applied.
 */
export type DispatchEvent<V = unknown, E = unknown> =
  | Reduced<V>
  | Declined<E>
  /** The outcome is unknown, and the command may still be applied. */
  | { readonly _tag: 'Indeterminate' }

/** How a command has ended, with its refusals. */
export type DispatchEnding<V = unknown, E = unknown> = Reduced<V> | DispatchFailure<E>

/**
 * The command is committed and applied here. `answer` is the value that the reducer gave to `answer(…)`, or undefined.
 */
type Reduced<V> = {
  readonly _tag: 'Reduced'
  readonly index: number
  /** True if the outcome was fetched after `forgetAfterMs`. Then `answer` is undefined, whatever its type says. */
  readonly isExpired?: boolean
} & (undefined extends V ? { readonly answer?: V } : { readonly answer: V })

/** The command is committed, and its reducer returned `decline(reason)`. The state is as it was. */
type Declined<E> = [E] extends [never]
  ? never
  : {
      readonly _tag: 'Declined'
      readonly index: number
      readonly reason: E
      /** True if the outcome was fetched after `forgetAfterMs`. Then `reason` is undefined, whatever its type says. */
      readonly isExpired?: boolean
    }

/** The verdict of the reducer: it answered with a `V`, or it declined with an `E`. */
export type DispatchOutcome<V = unknown, E = unknown> = Reduced<V> | Declined<E>

/** The options of `dispatch` at a server. A page has only `signal`. */
export interface DispatchOptions extends WaitOptions {
  /**
   * The id of the user on whose behalf the server dispatches. The reducer gets it as `user`. It has at most 256
   * characters. Default: no user, so the reducer gets null.
   */
  readonly user?: string | undefined
  /**
   * The version that the command was made for. If a later version is active, `commandMigrations` converts the command,
   * or it is `Refused`. Default: the command runs unchanged under any version.
   */
  readonly version?: number | undefined
  /**
   * While the store remembers this key, the command applies at most once for it and this `user`. A repeat at any server
   * ends as the first call did. The key has 1 to 255 characters. `optimistic$` does not show such a command, because it
   * may be a repeat. A call that has waited for more than ten minutes, or for your `keepMs`, ends as `Indeterminate`,
   * because its key may be gone. A page refuses this option. Default: no key, so each call is a new command.
   */
  readonly idempotencyKey?: string | undefined
  /**
   * The text that a repeat must have too, such as the client's request. It is compared in place of the command. The
   * store looks up the key before it applies `version` and `commandMigrations`, so give a fingerprint if a release
   * changes the payload. The payload must still pass your schema. Default: a repeat must have an equal command.
   */
  readonly fingerprint?: string | undefined
}

/**
 * Why a command did not succeed. It has changed nothing, except that an `Indeterminate` command may have been applied.
 */
export type DispatchFailure<E = unknown> =
  /** It is committed, and its reducer returned `decline(reason)`. The state is as it was. */
  | Declined<E>
  /**
   * It is committed, and the state is as it was. Its reducer threw, is `async`, returned no next state, or made a value
   * that cannot be replicated. A command also ends in this way if five leaders crashed or hung while they ran it.
   */
  | { readonly _tag: 'Threw'; readonly index: number; readonly message: string }
  /** The command exceeds `limit`: too many commands are pending, it is too large, or it would grow a full state. */
  | { readonly _tag: 'Overloaded'; readonly limit: 'maxPending' | 'maxCommandBytes' | 'maxStateBytes'; readonly message?: string }
  /**
   * The reducer came with version `since`, and that is not active yet: see `activation()`. With a `message`: the code
   * of the leader lacks it, as it may during a deployment, or idempotency keys wait for an upgrade of rxraft.
   */
  | { readonly _tag: 'NotInForce'; readonly since: number; readonly message?: string }
  /**
   * The server does not take this command: it does not fit the server's code, or its user may not dispatch it.
   * `isOutdated`: it was made for a version that is not active any more.
   */
  | { readonly _tag: 'Refused'; readonly message: string; readonly isOutdated?: true }
  /**
   * It was dispatched at a leader that ran `whileLeading` or a `singleton`, and that leader's term has ended first.
   * Dispatch it again, unless it belongs to that work. A page never gets this reason.
   */
  | { readonly _tag: 'NotLeader'; readonly leader?: undefined }
  /**
   * `DifferentCommand`: another command with this idempotency key has run. `TooManyKeys`: the table of keys is full.
   */
  | { readonly _tag: 'DifferentCommand' | 'TooManyKeys' }
  /**
   * Its session was lost, this server or page stopped, its signal was aborted, or it has a key and has waited too long.
   * It may still be applied.
   */
  | { readonly _tag: 'Indeterminate' }
  /** Its signal was aborted before any server could take it. */
  | Aborted
  /** `message` says why, unless a server was stopped on purpose. */
  | (Stopped & { readonly message?: string })

/** The error of a dispatch; `reason` says which ending it was. */
export class DispatchError extends BrandedError {
  /** @internal */
  static override readonly brand = 'rxraft.DispatchError'
  override readonly name = 'DispatchError'
  /** True if the command was applied, or can still be. False: it has changed nothing, and never will. */
  readonly mayBeApplied: boolean
  /** True if the same call is harmless and can succeed, later or at another server. */
  readonly mayRepeat: boolean

  constructor(
    readonly reason: DispatchFailure,
    options?: { readonly cause?: unknown },
  ) {
    super(describeFailure(reason), options)
    this.mayBeApplied = reason._tag === 'Indeterminate'
    this.mayRepeat =
      reason._tag === 'Overloaded'
        ? isTemporary(reason.limit)
        : ['NotInForce', 'NotLeader', 'Aborted', 'Stopped', 'TooManyKeys'].includes(reason._tag)
  }
}

const describeFailure = (reason: DispatchFailure): string => {
  switch (reason._tag) {
    case 'Declined':
      if (reason.isExpired === true) return 'The reducer declined, and the state is as it was. The reason has expired.'
      return `The reducer declined, and the state is as it was: ${JSON.stringify(reason.reason)}`
    case 'Aborted':
      return 'Aborted: the command was withdrawn, and will never be applied.'
    case 'Threw':
      return `The reducer threw, and the state is as it was: ${reason.message}`
    case 'Overloaded':
      if (reason.limit === 'maxStateBytes') return `Overloaded, and the state is as it was. ${reason.message ?? stateIsFull}`
      return reason.message === undefined
        ? overloadedSentence(reason.limit, 'Nothing was proposed')
        : `Overloaded: ${reason.message} Nothing was proposed.`
    case 'NotInForce':
      if (reason.message !== undefined) return `The state is as it was. ${reason.message}`
      return `This command came with version ${reason.since} of the store, which is not active yet. Nothing was proposed.`
    case 'Refused':
      return `The server does not take this command, and nothing was proposed: ${reason.message}`
    case 'NotLeader':
      return 'This server lost the lead while it ran whileLeading or a singleton, so the command will never be applied. Unless that work made it, dispatch it again.'
    case 'DifferentCommand':
    case 'TooManyKeys':
      return keySentences[reason._tag]
    case 'Indeterminate':
      return 'The outcome is unknown: the session was lost, the store stopped, or the wait was aborted. The command may still be applied. Look at the state before you dispatch it again.'
    case 'Stopped':
      return reason.message === undefined ? stoppedSentence : `This store has stopped, and nothing was proposed. ${reason.message}`
  }
}

type EndListener = (event: DispatchEnding) => void

const nobody: ReadonlyArray<EndListener> = []

const dispatchKind: CallKind<DispatchFailure> = { name: 'dispatch', Error: DispatchError }

/**
 * The result of `dispatch`. Await it, which is the same as awaiting its `result()`, or await its `outcome()`. The
 * result is the command's index in the log, or a `DispatchError` if the command was not reduced. Both methods take a
 * `signal`, as `dispatch` does. It is also an Observable that replays a `DispatchEvent`, or fails as `outcome()` does.
 * Subscribing sends nothing, and unsubscribing cancels nothing.
 *
 * @example
 * const dispatched: Dispatched = store.dispatch(counter.added(1))
 * await dispatched // committed, and applied here
 */
export class Dispatched<V = unknown, E = unknown> extends CallHandle<DispatchEvent<V, E>, number, DispatchFailure<E>> {
  private ending: DispatchEnding | undefined
  /** A promise waits without a subscription, which would take most of the memory of this call. */
  private listeners = nobody

  /** @internal `withdraw` ends the command as `Aborted`, or as `Indeterminate` if it is too late for that. */
  constructor(
    private readonly withdraw: () => void = () => undefined,
    private readonly hasKey = false,
  ) {
    super((subscriber) => {
      const listener = (event: DispatchEnding<V, E>): void => {
        subscriber.next(event)
        subscriber.complete()
      }
      this.listen(listener)
      return () => (this.listeners = this.listeners.filter((other) => other !== listener))
    })
  }

  /**
   * Resolves with the reducer's verdict: `Reduced` with its `answer`, or `Declined` with its `reason`. Rejects with a
   * `DispatchError` at any other ending.
   */
  outcome(options?: WaitOptions): Promise<DispatchOutcome<V, E>> {
    return this.settled(options, (event: DispatchEnding) =>
      event._tag === 'Reduced' || event._tag === 'Declined' ? either.right(event as DispatchOutcome<V, E>) : either.left(event),
    )
  }

  /** @internal */
  get kind(): CallKind<DispatchFailure> {
    return dispatchKind
  }

  /** @internal */
  endOf(event: DispatchEnding): either.Either<DispatchFailure<E>, number> | null {
    return event._tag === 'Reduced' ? either.right(event.index) : either.left(event as DispatchFailure<E>)
  }

  /** @internal */
  indeterminate(): DispatchFailure<E> {
    return { _tag: 'Indeterminate' }
  }

  /** @internal */
  override errorOf(failure: DispatchFailure<E>, cause?: ErrorOptions): Error {
    const error = super.errorOf(failure, cause)
    const mayRepeat = this.hasKey && failure._tag === 'Indeterminate'
    return mayRepeat
      ? Object.assign(error, { mayRepeat, message: `The outcome is unknown, and the command may still be applied. ${repeatAdvice}` })
      : error
  }

  /** @internal A signal withdraws the command. */
  override abortWith(signal: WaitOptions['signal']): void {
    if (signal === undefined) return
    this.untilEnd(signal, (cause) => {
      this.abortion = { cause }
      this.withdraw()
    })
  }

  /** @internal */
  end(event: DispatchEnding): this {
    if (this.ending !== undefined) return this
    const { listeners } = this
    this.ending = event
    this.listeners = nobody
    for (const listener of listeners) listener(event)
    if (event._tag !== 'Reduced') this.report(event)
    return this
  }

  /** @internal */
  override listen(onEnd: (event: DispatchEnding<V, E>) => void): void {
    const listener = onEnd as EndListener
    if (this.ending === undefined) this.listeners = [...this.listeners, listener]
    else listener(this.ending)
  }
}
