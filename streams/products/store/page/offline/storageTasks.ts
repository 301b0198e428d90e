import {
  catchError,
  concatMap,
  defer,
  EMPTY,
  filter,
  map,
  mergeMap,
  type Observable,
  of,
  type SchedulerLike,
  startWith,
  Subject,
  take,
  takeUntil,
  tap,
  timer,
} from 'rxjs'
import {
  opening,
  stepStorage,
  type StorageEffect,
  type StorageEvent,
  type StorageState,
  type StorageTask,
} from '../../../../../src/products/store/page/storage.js'
import { transitions } from '../../../../base/rx/transitions.js'

/** Performs a task, and emits once. It fails only if the database is lost. */
export type RunTask = (task: StorageTask | 'Reopen') => Observable<unknown>

/**
 * Runs `stepStorage`.
 *
 *   flush     -----a-bc-------
 *   tasks     O----S---S------     b and c share a save
 *   flushed   ---------a---(bc)
 */
export class StorageTasks {
  readonly event$ = new Subject<StorageEvent>()
  state: StorageState = opening
  private readonly flushed$ = new Subject<number>()
  private flushes = 0

  constructor(
    private readonly run: RunTask,
    private readonly scheduler: SchedulerLike,
  ) {
    this.event$
      .pipe(
        transitions(stepStorage, opening),
        tap(([state]) => (this.state = state)),
        mergeMap(([, effects]) => effects),
        startWith({ _tag: 'Run', task: 'Open' } as const),
        mergeMap((effect) => this.perform(effect)),
      )
      .subscribe(this.event$)
  }

  /** Asks for a save. Calls `then` when that has ended, or cannot be done. */
  flush(then?: () => void): void {
    const flush = ++this.flushes
    if (then !== undefined)
      this.flushed$
        .pipe(
          filter((upTo) => upTo >= flush),
          take(1),
        )
        .subscribe(() => then())
    this.event$.next({ _tag: 'FlushRequested', flush })
  }

  private perform(effect: StorageEffect): Observable<StorageEvent> {
    switch (effect._tag) {
      case 'Run':
        return this.outcomeOf(effect.task)
      case 'Reopen':
        return timer(effect.delayMs, this.scheduler).pipe(
          concatMap(() => this.outcomeOf('Reopen')),
          takeUntil(this.event$.pipe(filter(({ _tag }) => _tag === 'Closed'))),
        )
      case 'Flushed':
        this.flushed$.next(effect.upTo)
        return EMPTY
    }
  }

  private outcomeOf(task: StorageTask | 'Reopen'): Observable<StorageEvent> {
    return defer(() => this.run(task)).pipe(
      map(() => ({ _tag: 'Done' }) as const),
      catchError(() => of({ _tag: 'Failed' } as const)),
    )
  }
}
