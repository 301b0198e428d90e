import { defer, filter, finalize, type Observable, take } from 'rxjs'
import type { LogIndex } from '../../../../src/raft/ids.js'
import { warn as warnOnConsole } from '../../../base/warn.js'
import type { AppliedSink, RefusedCommand } from '../../sinks/applied.js'
import type { ApplyMsg } from '../../stateMachine/stateMachine.js'
import type { Snapshot } from '../../storage/storage.js'
import { describeFailure, type StopReason } from './stopReason.js'

/*
 * Warnings about events that a program would miss, because it has not subscribed to the stream that reports them.
 */

/** Writes a line to the log of a server. */
export type Warn = (message: string) => void

/** Writes the warnings of a server to the console. */
export const consoleOf =
  (id: string): Warn =>
  (message) =>
    warnOnConsole(`${id}: ${message}`)

interface Counted<T> {
  readonly stream$: Observable<T>
  readonly isObserved: () => boolean
}

export const countSubscribers = <T>(source$: Observable<T>): Counted<T> => {
  let subscribers = 0
  const stream$ = defer(() => {
    subscribers++
    return source$.pipe(finalize(() => subscribers--))
  })
  return { stream$, isObserved: () => subscribers > 0 }
}

/** `stopped$` for users. A failure is logged if it has no subscriber. */
export const warnOfUnseenFailure = (stopped$: Observable<StopReason>, warn: Warn): Observable<StopReason> => {
  const { stream$, isObserved } = countSubscribers(stopped$)
  stopped$.subscribe((reason) => {
    if ('message' in reason && !isObserved()) warn(`The server has stopped. ${describeFailure(reason)}`)
  })
  return stream$
}

/**
 * `apply$` and `restore$` for users. Warns once if a snapshot replaces commands while only `apply$` has a subscriber.
 * That is not an error, since a program may only log or count the commands. It also warns of the first command that
 * the codec refuses.
 */
export const warnOfSkippedCommands = <C>(
  machine: Pick<AppliedSink<C, never>, 'apply$' | 'restore$'>,
  refused$: Observable<RefusedCommand>,
  warn: Warn,
): { readonly apply$: Observable<ApplyMsg<C>>; readonly restore$: Observable<Snapshot> } => {
  const commands = countSubscribers(machine.apply$)
  const snapshots = countSubscribers(machine.restore$)
  let unseenIndex: LogIndex | null = null
  let hasWarned = false

  const check = (): void => {
    if (hasWarned || unseenIndex === null) return
    hasWarned = true
    warn(
      `apply$ skips the commands up to index ${unseenIndex}, which a snapshot has replaced. A state that you compute from apply$ lacks them: use scanMachine or changes(), or subscribe to restore$ before the start.`,
    )
  }
  machine.restore$.subscribe(({ index }) => {
    unseenIndex = snapshots.isObserved() ? null : index
    if (commands.isObserved()) check()
  })
  refused$
    .pipe(filter(commands.isObserved), take(1))
    .subscribe(({ index }) =>
      warn(
        `apply$ leaves out each command that the codec refuses, first at index ${index}. To see them, let the codec accept former commands.`,
      ),
    )
  // `openRaft` may have read its snapshot before the program can subscribe, and `restore$` does not replay it.
  const apply$ = defer(() => {
    check()
    return commands.stream$
  })
  return { apply$, restore$: snapshots.stream$ }
}
