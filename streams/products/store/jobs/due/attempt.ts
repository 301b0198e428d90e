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
import { noLongerDue } from '../../../../../src/products/store/format/problems.js'
import type { HostSignal } from '../../../../base/abort.js'
import { type AsyncContext, within } from '../../../../base/asyncContext.js'
import { DispatchError, type DispatchEnding } from '../../dispatch/dispatch.js'
import type { Command } from '../../define/slice.js'
import { withTimeout } from '../timeout.js'

export interface AttemptFailure {
  readonly error: unknown
  /** If the work is done: the command that was not reduced, and those after it. They stand in for its next result. */
  readonly unsent?: ObservableInput<Command>
}

export interface AttemptContext {
  /** With `ifDue`, the leader declines the command unless the row is still due when its turn comes. */
  readonly dispatch: (command: Command, ifDue: boolean) => Observable<DispatchEnding>
  /** False once the row has another time, or none. A reducer may then decline. */
  readonly isDue: () => boolean
  /** True if the row was made anew. A command for the former row would clear the time of the new one. */
  readonly drops: () => boolean
  readonly timeoutMs: number
  readonly scheduler: SchedulerLike
  /** The work runs in this context. */
  readonly asyncContext: AsyncContext
}

/**
 * Runs work, and dispatches its commands one after the other. Emits once, at the end: its failure, or null.
 * Work that returns its commands at once has had no effect, so they are dropped if the row's time has moved.
 */
export const attempt = (
  work: (signal: HostSignal) => unknown,
  { dispatch, isDue, drops, timeoutMs, scheduler, asyncContext }: AttemptContext,
): Observable<AttemptFailure | null> =>
  defer(() => {
    let ofWork: AttemptFailure | undefined
    let ofCommand: { readonly error: unknown; readonly unsent: Command[] } | undefined
    let ifDue = false
    let isDropped = false

    const start = (signal: HostSignal): Observable<Command> => {
      const returned = work(signal)
      ifDue = Array.isArray(returned) || !isStream(returned)
      return commandsIn(returned)
    }
    const command$ = withTimeout(start, timeoutMs, scheduler).pipe(
      catchError((error: unknown) => {
        ofWork = { error }
        return EMPTY
      }),
      within(asyncContext),
    )
    const send = (command: Command): Observable<unknown> => {
      if (drops() || isDropped) return EMPTY
      if (ofCommand !== undefined) return of(ofCommand.unsent.push(command))
      return defer(() => dispatch(command, ifDue)).pipe(
        tap((event) => {
          if (event._tag !== 'Reduced' && (event._tag !== 'Declined' || isDue())) throw new DispatchError(event)
          isDropped = event._tag === 'Declined' && event.reason === noLongerDue
        }),
        catchError((error: unknown) => {
          ofCommand = { error, unsent: [command] }
          return EMPTY
        }),
      )
    }
    // A retry gets the commands in the kind in which the work has given them: at once, or as a stream.
    const failureOfCommand = (): AttemptFailure | undefined =>
      ifDue ? ofCommand : ofCommand && { ...ofCommand, unsent: from(ofCommand.unsent) }
    return concat(
      command$.pipe(concatMap(send), ignoreElements()),
      defer(() => of(ofWork ?? failureOfCommand() ?? null)),
    )
  })

const isStream = (returned: unknown): returned is ObservableInput<unknown> =>
  ['then', 'subscribe', Symbol.iterator, Symbol.asyncIterator].some((key) => key in Object(returned))

/** A value that is not a stream counts as a command. `dispatch` checks it. */
const commandsIn = (returned: unknown): Observable<Command> =>
  from(isStream(returned) ? returned : [returned]).pipe(filter((value): value is Command => value !== undefined && value !== null))
