import type { SchedulerLike } from 'rxjs'
import { maxMembers, type Status } from '../../../src/raft/autopilot/status.js'
import type { Incarnation } from '../../../src/raft/ids.js'

/** A status decides a founding or a change for so long. */
export const recentMs = 3_000
/** Its address is used for so long. Replicas at rest ask each other three times as often. */
export const keptMs = 30_000

const maxStatuses = 4 * maxMembers

/** The last status of each data directory that was heard, oldest first. */
export class Statuses {
  private readonly heard = new Map<Incarnation, { readonly status: Status; readonly at: number }>()

  constructor(private readonly scheduler: Pick<SchedulerLike, 'now'>) {}

  add(status: Status): void {
    const { heard } = this
    heard.delete(status.incarnation)
    heard.set(status.incarnation, { status, at: this.scheduler.now() })
    if (heard.size > maxStatuses) heard.delete(heard.keys().next().value!)
  }

  /** The statuses of the last `ms`, oldest first. */
  within(ms: number): ReadonlyArray<Status> {
    const since = this.scheduler.now() - ms
    return [...this.heard.values()].filter(({ at }) => at >= since).map(({ status }) => status)
  }
}
