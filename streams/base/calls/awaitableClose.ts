import { concatMap, defaultIfEmpty, firstValueFrom, map, merge, type Observable, of, type SchedulerLike, takeLast } from 'rxjs'
import { resolved } from '../time/defaultClock.js'
import { whenTimeStandsStill } from '../time/standstill.js'
import { Awaitable, type Call } from './awaitable.js'

/** The virtual time of a test stands still, so the close cannot end now. It goes on if that time moves again. */
export interface StillClosing {
  readonly _tag: 'Closing'
}

/**
 * What `close()` returns. As an Observable it completes when all is closed. Awaited, it resolves then, with its last
 * value if it has one. In a test it also resolves if the virtual time stands still, so that the test does not hang.
 */
export type Close<Reason = never> = Call<Reason, Closed<Reason> | StillClosing>

type Closed<Reason> = [Reason] extends [never] ? { readonly _tag: 'Closed' } : Reason

/** A real disk goes on while the virtual time stands still, and a test may open its directory next. */
const diskMs = 2_000

/** What a close knows of a server that it waits for. */
interface Part {
  /** True once only its storage is left to close. */
  readonly isAtDisk?: () => boolean
}

/** `parts` are the closes on which this one builds. */
export const awaitableClose = <Reason>(
  closed$: Observable<Reason>,
  scheduler: SchedulerLike,
  parts: ReadonlyArray<object> = [],
): Close<Reason> => new AwaitableClose(closed$, resolved(scheduler), () => parts.some((part: Part) => part.isAtDisk?.() === true))

class AwaitableClose<Reason> extends Awaitable<Reason, Closed<Reason> | StillClosing> implements Part {
  constructor(
    private readonly closed$: Observable<Reason>,
    private readonly scheduler: SchedulerLike,
    readonly isAtDisk: () => boolean,
  ) {
    super((subscriber) => closed$.subscribe(subscriber))
  }

  result(): Promise<Closed<Reason> | StillClosing> {
    const end$ = this.closed$.pipe(takeLast(1), defaultIfEmpty({ _tag: 'Closed' })) as Observable<Closed<Reason>>
    const standstill$ = whenTimeStandsStill(this.scheduler).pipe(
      concatMap(() => (this.isAtDisk() ? whenTimeStandsStill(this.scheduler, diskMs) : of(null))),
      map((): StillClosing => ({ _tag: 'Closing' })),
    )
    return firstValueFrom(merge(end$, standstill$))
  }
}
