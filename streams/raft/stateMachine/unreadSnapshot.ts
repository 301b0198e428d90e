import { from, ignoreElements, type Observable, type ObservableInput, type SchedulerLike, takeUntil, tap, timer } from 'rxjs'
import type { Snapshot } from '../storage/storage.js'
import type { Applied, StateMachine } from './stateMachine.js'

/** A state machine may open a database before it reads its snapshot. */
const readWithinMs = 10_000

interface Usage {
  isRead: boolean
}

/**
 * Warns once if a state machine goes on without reading the `data` of its snapshot: at its first answer, or after ten
 * seconds. That is not an error, since the machine may have no state.
 */
export const warnOfUnreadSnapshot = <C, R>(
  stateMachine: StateMachine<C, R>,
  scheduler: SchedulerLike,
  warn: (message: string) => void,
): StateMachine<C, R> => {
  let hasWarned = false

  /** It does not get the snapshot: its closures would keep the bytes in memory. */
  const watch = (answers: ObservableInput<Applied<R>>, index: number, usage: Usage): Observable<Applied<R>> => {
    const check = (): void => {
      if (usage.isRead || hasWarned) return
      hasWarned = true
      warn(
        `The state machine has not read its snapshot, so its state lacks the commands up to index ${index}. Begin with the data of its second parameter, or use scanMachine.`,
      )
    }
    return from(answers).pipe(tap(check), takeUntil(timer(readWithinMs, scheduler).pipe(tap(check), ignoreElements())))
  }

  return (apply$, snapshot) => {
    if (snapshot === null || snapshot.data.length === 0 || hasWarned) return stateMachine(apply$, snapshot)
    const usage: Usage = { isRead: false }
    const answers = stateMachine(apply$, trackReads(snapshot, usage))
    return usage.isRead ? answers : watch(answers, snapshot.index, usage)
  }
}

const trackReads = (snapshot: Snapshot, usage: Usage): Snapshot => ({
  index: snapshot.index,
  get data() {
    usage.isRead = true
    return snapshot.data
  },
})
