import { catchError, defer, first, map, type Observable, of, repeat, type SchedulerLike, tap, timer } from 'rxjs'
import type { Response } from '../../../../../src/products/store/dispatch/outbox.js'
import type { Records } from '../../../../storage/records/records.js'
import { allCommands, StoredCommand, valueIn } from './database.js'

/** The time between two looks at the commands of other tabs. */
const lookMs = 200

/** How long a batch waits for other tabs. By default, a tab tries to connect at least every ten seconds. */
const maxWaitMs = 15_000

/** The times at which commands were dispatched. */
interface Times {
  /** The time of this tab's oldest pending command. It changes when the tab takes the commands of a closed one. */
  readonly oldest: () => number
  /** The times of the batch's commands. Null if a server may have the batch, which must then stay as it is. */
  readonly batch: ReadonlyArray<number> | null
}

/**
 * Lets the tabs of a user send the commands that have waited for a connection in the order of their dispatch. The tab
 * with the oldest stored command goes first, up to the oldest command of another tab. No two tabs wait for each other.
 *
 *   dispatch in tab 1   -a---c-d--------------
 *   dispatch in tab 2   ---b------------------
 *   sent                ------------a--b--(cd)
 */
export class Turns {
  /** True while the pending commands include some that have waited. Other commands never wait for another tab. */
  hasBacklog = false
  /** True while the commands of closed tabs may be stored as this tab's, and are not in its outbox yet. */
  isAdopting = false
  /** True if the commands of a closed tab may belong before the batch that the outbox has made. */
  private isReordered = false
  /** It adds up over connections, so that short ones cannot prolong the wait. */
  private waitedMs = 0

  constructor(
    private readonly tab: string,
    private readonly scheduler: SchedulerLike,
  ) {}

  onAdopted(): void {
    this.hasBacklog = true
    this.isReordered = true
  }

  /** Emits null when the batch may go, or an answer at which the outbox makes another batch. */
  wait(records: Records | undefined, { oldest, batch }: Times): Observable<Response['result'] | null> {
    const next$ = this.hasBacklog && records !== undefined ? this.afterOlder(records, oldest) : of(Infinity)
    return next$.pipe(
      map((next) => {
        if (batch === null) return null
        const { isReordered } = this
        this.isReordered = false
        if (isReordered) return { _tag: 'Fenced' }
        const at = batch.findIndex((time) => time > next)
        return at > 0 ? { _tag: 'Refused', at, message: '', isFull: true } : null
      }),
    )
  }

  /** Waits until no other tab has an older command, and emits the time of their next one. It gives up with Infinity. */
  private afterOlder(records: Records, oldest: () => number): Observable<number> {
    const since = this.scheduler.now() - this.waitedMs
    return defer(() => records.within(allCommands)).pipe(
      map((found) => this.oldestOfOthers(found)),
      repeat({ delay: () => timer(lookMs, this.scheduler) }),
      tap(() => (this.waitedMs = this.scheduler.now() - since)),
      first((next) => (next >= oldest() && !this.isAdopting) || this.waitedMs >= maxWaitMs),
      // A database that fails holds nothing up, and the journal reports it.
      catchError(() => of(-Infinity)),
      map((next) => {
        this.waitedMs = 0
        this.hasBacklog = next >= oldest()
        return this.hasBacklog ? next : Infinity
      }),
    )
  }

  private oldestOfOthers(found: ReadonlyArray<unknown>): number {
    return found.reduce<number>((oldest, record) => {
      const { tab, at = Infinity } = valueIn(StoredCommand, record) ?? {}
      return tab === this.tab ? oldest : Math.min(oldest, at)
    }, Infinity)
  }
}
