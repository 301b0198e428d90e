import { either } from 'fp-ts'
import { type Aborted, aborted, type Signal } from '../../base/abort.js'
import { CallHandle, type CallKind, subscribeByListening } from '../../base/calls/callHandle.js'
import type { Ending } from '../../base/calls/endings.js'

/**
 * Begins a call, unless the signal is aborted already. Its progress ends when the signal is aborted.
 *
 *   call       --a---c---r|
 *   signal     ----x
 *   abortable  --a-(i|)         i: Indeterminate, or Aborted for a read
 */
export class Abortable<Failure extends Ending> extends CallHandle<unknown, unknown, Failure | Aborted> {
  private readonly call: Pick<CallHandle<unknown, unknown, Failure>, 'endOf' | 'indeterminate' | 'listen' | 'receive'> | null
  private failure: Failure | Aborted | null = null
  private listeners: ReadonlyArray<(failure: Failure | Aborted) => void> = []

  constructor(
    signal: Signal,
    readonly kind: CallKind<Failure | Aborted>,
    begin: () => CallHandle<unknown, unknown, Failure>,
    onAbort?: () => void,
  ) {
    super(subscribeByListening)
    this.call = signal.aborted ? null : begin()
    this.call?.receive()
    this.untilEnd(signal, (cause) => {
      if (this.call !== null) onAbort?.()
      this.abortion = { cause }
      const failure = (this.failure = this.indeterminate())
      for (const listener of this.listeners) listener(failure)
    })
    this.reportWhenEnded()
  }

  override listen(onEvent: (event: unknown) => void, onError: (error: unknown) => void): void {
    if (this.failure !== null) return onEvent(this.failure)
    this.listeners = this.listeners.concat(onEvent)
    this.call?.listen(
      (event) => this.failure === null && onEvent(event),
      (error) => this.failure === null && onError(error),
    )
  }

  endOf(event: unknown): either.Either<Failure | Aborted, unknown> | null {
    return this.failure === null ? this.call!.endOf(event) : either.left(this.failure)
  }

  indeterminate(): Failure | Aborted {
    return this.call?.indeterminate() ?? aborted
  }
}
