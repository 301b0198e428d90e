import { ReplaySubject, type SchedulerLike, Subject } from 'rxjs'
import type { ReplicaEvent } from '../../../src/raft/autopilot/events.js'

/** A condition that has ended is forgotten after this time. */
const forgetMs = 10_000
/** A condition that was not seen for so long has not held meanwhile. */
const pauseMs = 1_000
const repeatMs = 60_000
const maxConditions = 64

/** All that a server has to tell its operator, as one stream. */
export class Events {
  /** Replays the last events, so that a subscriber sees those of the start too. */
  readonly event$ = new ReplaySubject<ReplicaEvent>(64)
  /** The events that come when the server has stopped, such as the failure of a later call. Only the log gets them. */
  readonly afterEnd$ = new Subject<ReplicaEvent>()
  private hasEnded = false
  private readonly conditions = new Map<string, { reportAt: number; seenAt: number }>()

  constructor(private readonly scheduler: Pick<SchedulerLike, 'now'>) {}

  report(event: ReplicaEvent): void {
    if (this.hasEnded) this.afterEnd$.next(event)
    else this.event$.next(event)
  }

  end(): void {
    this.hasEnded = true
    this.event$.complete()
  }

  readonly notice = (message: string, level: ReplicaEvent['level'] = 'warn'): void => this.report({ _tag: 'Notice', level, message })

  /**
   * For a condition that is seen again and again. It is reported when it has held for `afterMs`, and then each minute.
   */
  holds(event: ReplicaEvent, afterMs: number): void {
    const { conditions } = this
    const now = this.scheduler.now()
    for (const [message, { seenAt }] of conditions) if (now - seenAt > forgetMs) conditions.delete(message)
    const condition = conditions.get(event.message) ?? { reportAt: now + afterMs, seenAt: now }
    if (conditions.size >= maxConditions && !conditions.has(event.message)) return
    const reportAt = now - condition.seenAt > pauseMs ? Math.max(condition.reportAt, now + afterMs) : condition.reportAt
    const isDue = now >= reportAt
    conditions.set(event.message, { reportAt: isDue ? now + repeatMs : reportAt, seenAt: now })
    if (isDue) this.report(event)
  }
}
