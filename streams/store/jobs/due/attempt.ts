import {
  catchError,
  concat,
  concatMap,
  defer,
  EMPTY,
  filter,
  from,
  ignoreElements,
  type Observable,
  type ObservableInput,
  of,
  type SchedulerLike,
  tap,
} from 'rxjs'
import type { HostSignal } from '../../../base/abort.js'
import { type AsyncContext, within } from '../../../base/asyncContext.js'
import { DispatchError, type DispatchEvent } from '../../dispatch/dispatch.js'
import type { Command } from '../../define/slice.js'
import { withTimeout } from '../timeout.js'

export interface Failure {
  readonly error: unknown
  /** If the work is done: the command that was not reduced, and those after it. */
  readonly unsent?: Command[]
}

export interface AttemptContext {
  readonly dispatch: (command: Command) => Observable<DispatchEvent>
  /** False once the row has another time, or none. A reducer may then decline. */
  readonly isDue: () => boolean
  /** True if the row was made anew. A command for the former row would clear the time of the new one. */
  readonly drops: () => boolean
  readonly timeoutMs: number
  readonly scheduler: SchedulerLike
  /** The work runs in this context. */
  readonly asyncContext: AsyncContext
}

/** Runs work, and dispatches its commands one after the other. Emits once, at the end: its failure, or null. */
export const attempt = (
  work: (signal: HostSignal) => unknown,
  { dispatch, isDue, drops, timeoutMs, scheduler, asyncContext }: AttemptContext,
): Observable<Failure | null> =>
  defer(() => {
    let ofWork: Failure | undefined
    let ofCommand: Required<Failure> | undefined

    const command$ = withTimeout((signal) => commandsIn(work(signal)), timeoutMs, scheduler).pipe(
      catchError((error: unknown) => {
        ofWork = { error }
        return EMPTY
      }),
      within(asyncContext),
    )
    const send = (command: Command): Observable<unknown> => {
      if (drops()) return EMPTY
      if (ofCommand !== undefined) return of(ofCommand.unsent.push(command))
      return defer(() => dispatch(command)).pipe(
        tap((event) => {
          if (event._tag !== 'Reduced' && (event._tag !== 'Declined' || isDue())) throw new DispatchError(event)
        }),
        catchError((error: unknown) => {
          ofCommand = { error, unsent: [command] }
          return EMPTY
        }),
      )
    }
    return concat(
      command$.pipe(concatMap(send), ignoreElements()),
      defer(() => of(ofWork ?? ofCommand ?? null)),
    )
  })

/** A value that is not a stream counts as a command. `dispatch` checks it. */
const commandsIn = (returned: unknown): Observable<Command> => {
  const isStream = ['then', 'subscribe', Symbol.iterator, Symbol.asyncIterator].some((key) => key in Object(returned))
  return from(isStream ? (returned as ObservableInput<unknown>) : [returned]).pipe(
    filter((value): value is Command => value !== undefined && value !== null),
  )
}
