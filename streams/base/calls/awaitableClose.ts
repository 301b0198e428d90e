import { concatMap, defaultIfEmpty, firstValueFrom, map, merge, type Observable, of, type SchedulerLike, takeLast } from 'rxjs'
import { signalIn, type WaitOptions, whenAborted } from '../abort.js'
import { resolved } from '../time/defaultClock.js'
import { whenTimeStandsStill } from '../time/standstill.js'
import { Awaitable, type Call } from './awaitable.js'

/**
 * What `close()` returns. As an Observable it completes when all is closed. Awaited, it resolves then, with its last
 * value if it has one. In a test it also resolves if the virtual time stands still, so that the test does not hang. It
 * never rejects.
 */
export type Close<Reason = never> = Call<Reason, CloseResult<Reason>>

/** `Closing` means that a signal or a standstill has ended the wait. The close goes on. */
type CloseResult<Reason> = ([Reason] extends [never] ? { readonly _tag: 'Closed' } : Reason) | { readonly _tag: 'Closing' }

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

class AwaitableClose<Reason> extends Awaitable<Reason, CloseResult<Reason>> implements Part {
  constructor(
    private readonly closed$: Observable<Reason>,
    private readonly scheduler: SchedulerLike,
    readonly isAtDisk: () => boolean,
  ) {
    super((subscriber) => closed$.subscribe(subscriber))
  }

  async result(options?: WaitOptions): Promise<CloseResult<Reason>> {
    const aborted$ = whenAborted(signalIn(options))
    const end$ = this.closed$.pipe(takeLast(1), defaultIfEmpty({ _tag: 'Closed' })) as Observable<CloseResult<Reason>>
    const standstill$ = whenTimeStandsStill(this.scheduler).pipe(
      concatMap(() => (this.isAtDisk() ? whenTimeStandsStill(this.scheduler, diskMs) : of(null))),
    )
    return firstValueFrom(merge(end$, merge(standstill$, aborted$).pipe(map(() => ({ _tag: 'Closing' }) as const))))
  }
}
