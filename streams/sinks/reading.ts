import { either } from 'fp-ts'
import { AsyncSubject } from 'rxjs'
import { BrandedError } from '../../src/brandedError.js'
import { overloadedSentence, type ReadRefusal } from '../../src/raft/error.js'
import type { LogIndex } from '../../src/raft/ids.js'
import { type Aborted, aborted } from '../base/abort.js'
import { CallHandle, type CallKind } from '../base/calls/callHandle.js'
import { threw } from '../base/calls/endings.js'
import { type Stopped, stoppedSentence } from './stopped.js'
import { apart } from '../base/asyncContext.js'

/**
 * The value of a read: the state machine has applied everything up to `index`, and `value` was read then.
 *
 * @example
 * server.readIndex().subscribe(({ index }: ReadEvent<LogIndex>) => console.log(index))
 */
export interface ReadEvent<A> {
  readonly _tag: 'Read'
  readonly index: LogIndex
  readonly value: A
}

type ReadFailure = ReadRefusal | Stopped

/** How a read has ended, with its refusals. */
export type ReadEnding<A> = ReadEvent<A> | ReadFailure

/** The error of a read. `reason` says why nothing was read. After `Stopped`, this server never answers another one. */
export class ReadError extends BrandedError {
  /** @internal */
  static override readonly brand = 'rxraft.ReadError'
  override readonly name = 'ReadError'
  /** A read changes nothing. */
  readonly mayBeApplied = false
  /** The same read can succeed later, or at another server. */
  readonly mayRepeat = true

  constructor(
    /** A page that was closed has its own `message`. */
    readonly reason: ReadRefusal | Stopped | Aborted | { readonly _tag: 'Stopped'; readonly message: string },
    options?: { readonly cause?: unknown },
  ) {
    super(sentence(reason), options)
  }
}

const sentence = (reason: ReadError['reason']): string => {
  if ('message' in reason) return reason.message
  if (reason._tag === 'Aborted') return 'Aborted: nothing was read.'
  if (reason._tag === 'Stopped') return stoppedSentence
  if (reason._tag === 'Overloaded') return overloadedSentence(reason.limit, 'Nothing was read')
  return reason.leader === null
    ? 'The leader is not known, so nothing was read: try again soon.'
    : `The leader changed before the read was confirmed, and is ${reason.leader} now. Nothing was read; try again.`
}

export const readKind: CallKind<ReadError['reason']> = { name: 'read', Error: ReadError }

/**
 * A read: an Observable that emits its value, or fails with a `ReadError`. It replays that to late subscribers. The
 * call starts the read once; subscribing and unsubscribing only watch it.
 * `result()` resolves with the value, or rejects with a `ReadError`.
 *
 * @example
 * console.log(await server.readIndex().result()) // an index: the state machine has applied everything up to it
 */
export class Reading<A> extends CallHandle<ReadEvent<A>, A, ReadFailure> {
  private readonly end$ = new AsyncSubject<ReadEnding<A>>()

  /** @internal */
  constructor(private readonly read: (index: LogIndex) => A) {
    super((subscriber) => this.end$.subscribe(subscriber))
  }

  /** @internal */
  get kind(): CallKind<ReadError['reason']> {
    return readKind
  }

  /** @internal */
  endOf(event: ReadEnding<A>): either.Either<ReadFailure, A> | null {
    return event._tag === 'Read' ? either.right(event.value) : either.left(event)
  }

  /** @internal */
  indeterminate(): Aborted {
    return aborted
  }

  /** @internal */
  answer(index: LogIndex): void {
    let value: A
    try {
      value = apart(() => this.read(index))
    } catch (error) {
      this.end$.error(error)
      return this.report(threw)
    }
    this.end({ _tag: 'Read', index, value })
  }

  /** @internal */
  refuse(refusal: ReadFailure): void {
    this.end(refusal)
    this.report(refusal)
  }

  private end(event: ReadEnding<A>): void {
    this.end$.next(event)
    this.end$.complete()
  }
}
