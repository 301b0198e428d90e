import type { SchedulerLike } from 'rxjs'
import type { Notify } from '../../../storage/disk/notice.js'

const firstAfterMs = 1_000
const thenEveryMs = 5_000

/** Reports to the operator how far some work is, if it takes longer than a second. */
export const progressTo =
  (notify: Notify, clock: Pick<SchedulerLike, 'now'>) =>
  (work: string): ((reached: string) => void) => {
    let dueAt = clock.now() + firstAfterMs
    return (reached) => {
      if (clock.now() < dueAt) return
      dueAt = clock.now() + thenEveryMs
      notify({ _tag: 'Progress', message: `${work}: ${reached}.` })
    }
  }
