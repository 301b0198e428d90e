import { from, type Observable, type ObservableInput, tap } from 'rxjs'
import type { Snapshot } from '../storage/storage.js'
import { type Applied, type StateMachine, stateMachineFailed } from './stateMachine.js'

interface Usage {
  isRead: boolean
}

/**
 * Fails at the first answer of a state machine that has not read the `data` of its snapshot, because that answer comes
 * from a wrong state. Until then the machine may take its time, for example to open a database.
 */
export const readingItsSnapshot =
  <C, R>(stateMachine: StateMachine<C, R>): StateMachine<C, R> =>
  (apply$, snapshot) => {
    if (snapshot === null || snapshot.data.length === 0) return stateMachine(apply$, snapshot)
    const usage: Usage = { isRead: false }
    const answers = stateMachine(apply$, trackReads(snapshot, usage))
    return usage.isRead ? answers : failIfUnread(answers, snapshot.index, usage)
  }

/** It does not get the snapshot: its closures would keep the bytes in memory. */
const failIfUnread = <R>(answers: ObservableInput<Applied<R>>, index: number, usage: Usage): Observable<Applied<R>> =>
  from(answers).pipe(
    tap(() => {
      if (usage.isRead) return
      // oxlint-disable-next-line typescript/only-throw-error -- this value becomes the reason in `stopped$`
      throw stateMachineFailed(
        `The state machine has not read its snapshot, so its state lacks the commands up to index ${index}. Begin with \`snapshot.data\` of its second parameter, or use scanMachine. A machine that needs no snapshot must still read that field, or take empty snapshots.`,
      )
    }),
  )

const trackReads = (snapshot: Snapshot, usage: Usage): Snapshot => ({
  index: snapshot.index,
  get data() {
    usage.isRead = true
    return snapshot.data
  },
})
