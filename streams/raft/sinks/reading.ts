import { either } from 'fp-ts'
import { AsyncSubject } from 'rxjs'
import { BrandedError } from '../../../src/brandedError.js'
import { overloadedSentence, type ReadRefusal } from '../../../src/raft/error.js'
import type { LogIndex } from '../../../src/raft/ids.js'
import { type Aborted, aborted } from '../../base/abort.js'
import { CallHandle, type CallKind } from '../../base/callHandle.js'
import { type Stopped, stoppedSentence } from './stopped.js'
import { apart } from '../../base/asyncContext.js'

/**
 * How a read ended:
 *
 *  - `Read`: the state machine has applied everything up to `index`, and `value` was read then;
 *  - `NotLeader`, `Overloaded`: nothing was read. A read changes nothing, so asking again is always safe;
 *  - `Stopped`: nothing was read, and this server never answers another read.
 *
 * @example
 * server.readIndex().subscribe((event: ReadEvent<LogIndex>) => console.log(event._tag)) // Read, or a refusal
 */
export type ReadEvent<A> = { readonly _tag: 'Read'; readonly index: LogIndex; readonly value: A } | ReadRefusal | Stopped

/** A page that was closed has its own sentence. */
interface PageRefusal {
  readonly _tag: 'Stopped'
  readonly message: string
}

/** The error that `result()` rejects with. `reason` says why nothing was read. */
export class ReadError extends BrandedError {
  /** @internal */
  static override readonly brand = 'rxraft.ReadError'
  override readonly name = 'ReadError'
  /** A read changes nothing. */
  readonly mayBeApplied = false
  /** The same read can succeed later, or at another server. */
  readonly mayRepeat = true

  constructor(
    readonly reason: ReadRefusal | Stopped | Aborted | PageRefusal,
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

export const readKind: CallKind<ReadError['reason']> = { Error: ReadError }

/**
 * A read: an Observable that emits how it ended, and completes. It replays that to late subscribers. The call starts
 * the read once; subscribing and unsubscribing only watch it.
 * `result()` resolves with the value, or rejects with a `ReadError`.
 *
 * @example
 * console.log(await server.readIndex().result()) // an index: the state machine has applied everything up to it
 */
export class Reading<A> extends CallHandle<ReadEvent<A>, A, ReadError['reason']> {
  private readonly end$ = new AsyncSubject<ReadEvent<A>>()

  /** @internal */
  constructor(private readonly read: (index: LogIndex) => A) {
    super((subscriber) => this.end$.subscribe(subscriber))
  }

  /** @internal */
  protected get kind(): CallKind<ReadError['reason']> {
    return readKind
  }

  /** @internal */
  endOf(event: ReadEvent<A>): either.Either<ReadError['reason'], A> | null {
    return event._tag === 'Read' ? either.right(event.value) : either.left(event)
  }

  /** @internal */
  indeterminate(): ReadError['reason'] {
    return aborted
  }

  /** @internal */
  answer(index: LogIndex): void {
    let value: A
    try {
      value = apart(() => this.read(index))
    } catch (error) {
      return this.end$.error(error)
    }
    this.end({ _tag: 'Read', index, value })
  }

  /** @internal */
  refuse(refusal: ReadRefusal | Stopped): void {
    this.end(refusal)
  }

  private end(event: ReadEvent<A>): void {
    this.end$.next(event)
    this.end$.complete()
  }
}
