// With this line, a program compiles whatever its own `lib` is.
/// <reference lib="esnext.disposable" preserve="true" />
import { isObservable, lastValueFrom, type Observable } from 'rxjs'

/** A thing that `await using` closes at the end of its block. */
export interface Disposing {
  /** Closes it, and resolves when it is closed. */
  [Symbol.asyncDispose](): Promise<void>
}

/** Safari has this symbol only from 27.3 on. Without it, compilers look for the registered one. */
export const asyncDispose: typeof Symbol.asyncDispose = ((Symbol as Partial<SymbolConstructor>).asyncDispose ??
  Symbol.for('Symbol.asyncDispose')) as typeof Symbol.asyncDispose

/** The method for `await using`. It calls `close`, and waits for the promise or the stream that this returns. */
// eslint-disable-next-line @typescript-eslint/no-invalid-void-type -- some things close at once
export const disposing = (close: () => Observable<unknown> | Promise<unknown> | void): Disposing => ({
  [asyncDispose]: async (): Promise<void> => {
    const closing = close()
    await (isObservable(closing) ? lastValueFrom(closing, { defaultValue: null }) : closing)
  },
})
