import { catchError, concatMap, EMPTY, endWith, type Observable, of } from 'rxjs'
import type { Base } from '../../../../src/products/store/archive/names.js'
import { advanceAges, ProvenAges } from '../../../../src/products/store/archive/retention.js'
import { parseAs } from './branches.js'
import { describeCause, type TaskContext } from './tasks.js'

/** Adds up the ages of a single voter's bases across restarts. A lost or unreadable file only delays retention. */
export class AgeCounter {
  private countedAt: number

  constructor(
    private readonly context: Pick<TaskContext, 'agesFile' | 'scheduler' | 'warn'>,
    private readonly keepMs: number,
  ) {
    this.countedAt = context.scheduler.now()
  }

  /** Emits the ages of the bases that were just listed. */
  count(bases: ReadonlyArray<Base>): Observable<ProvenAges> {
    const { agesFile, scheduler, warn } = this.context
    const ranMs = scheduler.now() - this.countedAt
    this.countedAt += ranMs
    return agesFile.read().pipe(
      concatMap((stored) => {
        const before = parseAs(ProvenAges, stored ?? '') ?? []
        const ages = advanceAges(before, bases, ranMs, this.keepMs)
        const text = JSON.stringify(ages)
        return (text === JSON.stringify(before) ? EMPTY : agesFile.write(text)).pipe(endWith(ages))
      }),
      catchError((error: unknown) => {
        warn(`The archive may keep expired objects after a restart: ${describeCause(error)}`)
        return of([])
      }),
    )
  }
}
