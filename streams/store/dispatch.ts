import { AsyncSubject, Observable } from 'rxjs'
import { type Stopped, stoppedSentence } from '../raft/sinks/stopped.js'

/**
 * How a command ended:
 *
 *  - `Reduced`: it is committed, and the state of this server has it. `index` is its index in the log;
 *  - `Threw`: it is committed, and its reducer threw the same on every server. The state is as it was;
 *  - `Overloaded`, `NotInForce`, `Refused`, `Stopped`: it was not proposed;
 *  - `Indeterminate`: its session was lost, or this server or page stopped, before the end was known. It may be
 * reduced.
 *
 * @example
 * store.dispatch(counter.added(1)).subscribe((event: DispatchEvent) => console.log(event._tag))
 */
export type DispatchEvent = { readonly _tag: 'Reduced'; readonly index: number } | DispatchFailure

/** Why a command changed nothing, or perhaps nothing. */
export type DispatchFailure =
  | { readonly _tag: 'Threw'; readonly index: number; readonly message: string }
  | { readonly _tag: 'Overloaded'; readonly limit: 'maxPending' | 'maxCommandBytes' }
  /** The reducer came with version `since`, and some servers run older code still. */
  | { readonly _tag: 'NotInForce'; readonly since: number }
  /** Only for pages: the code of their server does not take this command. */
  | { readonly _tag: 'Refused'; readonly message: string }
  | { readonly _tag: 'Indeterminate' }
  /** No command ends so: it waits for `start()`. Programs may still name this case. */
  | { readonly _tag: 'NotStarted' }
  /** `message` says why, unless the server was stopped on purpose. */
  | (Stopped & { readonly message?: string })

/**
 * The error that `result()` rejects with; `reason` says which ending it was.
 *
 * @example
 * store.dispatch(counter.added(1)).result().catch((error) => error instanceof DispatchError && alarm(error.message))
 */
export class DispatchError extends Error {
  override readonly name = 'DispatchError'
  constructor(readonly reason: DispatchFailure) {
    super(sentence(reason))
  }
}

const sentence = (reason: DispatchFailure): string => {
  switch (reason._tag) {
    case 'Threw':
      return `The reducer threw, and the state is as it was: ${reason.message}`
    case 'Overloaded':
      return `Overloaded: ${reason.limit} is reached. Nothing was proposed.`
    case 'NotInForce':
      return `This command came with version ${reason.since} of the store, and some servers run older code. Nothing was proposed.`
    case 'Refused':
      return `The server does not take this command, and nothing was proposed: ${reason.message}`
    case 'Indeterminate':
      return 'The outcome is unknown: the session was lost, or the store stopped. Look at the state before you dispatch it again.'
    case 'NotStarted':
      return 'This store was never started, and nothing was proposed: call `start()`.'
    case 'Stopped':
      return reason.message === undefined ? stoppedSentence : `This server has stopped, and nothing was proposed. ${reason.message}`
  }
}

/**
 * A command that was dispatched: an Observable that emits how it ended, and completes. It replays that to late
 * subscribers. The call dispatches once; subscribing and unsubscribing only watch.
 *
 * @example
 * const dispatched: Dispatched = store.dispatch(counter.added(1))
 * await dispatched.result() // committed, and reduced here
 */
export class Dispatched extends Observable<DispatchEvent> {
  private readonly end$ = new AsyncSubject<DispatchEvent>()

  /** @internal */
  constructor() {
    super((subscriber) => this.end$.subscribe(subscriber))
  }

  /** Resolves with the command's index in the log. Rejects with a `DispatchError` if it was not reduced. */
  result(): Promise<number> {
    return new Promise((resolve, reject) => {
      this.subscribe((event) => (event._tag === 'Reduced' ? resolve(event.index) : reject(new DispatchError(event))))
    })
  }

  /** @internal */
  end(event: DispatchEvent): this {
    this.end$.next(event)
    this.end$.complete()
    return this
  }
}
