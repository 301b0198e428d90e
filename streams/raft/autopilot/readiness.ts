import { defer, EMPTY, exhaustMap, ignoreElements, type Observable, type SchedulerLike, tap } from 'rxjs'
import { isReadDue, nextVote, notDue, type Outlook, served, slow, whyNotServing } from '../../../src/raft/autopilot/readiness.js'
import type { Server } from '../../../src/raft/state/server.js'
import type { Piloted } from './healer.js'

/** Tries a read now and then, and follows the replica's wait for its vote. */
export class Readiness {
  private pace = slow
  private vote = notDue

  constructor(
    private readonly promotion: Pick<Outlook, 'prospectIn' | 'promoteAfterMs'>,
    private readonly scheduler: Pick<SchedulerLike, 'now'>,
  ) {}

  /** Reads at a tick if a read is due, one at a time. Emits nothing. */
  reading(raft: Pick<Piloted, 'readIndex'>, tick$: Observable<unknown>): Observable<never> {
    const { scheduler } = this
    const read$ = defer(() => {
      const askedAt = scheduler.now()
      if (!isReadDue(this.pace, askedAt)) return EMPTY
      return raft.readIndex().pipe(tap(({ _tag }) => _tag === 'Read' && (this.pace = served(this.pace, askedAt, scheduler.now()))))
    })
    return tick$.pipe(
      exhaustMap(() => read$),
      ignoreElements(),
    )
  }

  /** Why this server, which has data, is not ready; null if it is. Call it at each tick, so that it sees time pass. */
  whyNot(server: Server): string | null {
    const now = this.scheduler.now()
    const why = whyNotServing(server, this.pace, now)
    this.vote = nextVote(this.vote, { ...this.promotion, server, isServing: why === null }, now)
    if (this.vote._tag !== 'Awaited') return why
    return `${server.id} is a learner, and waits for its vote. If that lasts, give all replicas the same \`heal\` and \`peers\`.`
  }
}
