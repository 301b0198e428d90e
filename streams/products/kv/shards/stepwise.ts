import { concat, defer, ignoreElements, NEVER, type Observable, type SchedulerLike, take } from 'rxjs'
import { repeatAfter } from '../../../base/rx/repeating.js'

/** Between two steps, so that one that fails at once is not tried at full speed. */
const pauseMs = 50

/**
 * Does what `next` finds to do, one step after another. When it finds nothing, it looks again after the next change.
 * Nothing is remembered from step to step, so it may stop anywhere and begin anew elsewhere. Emits nothing.
 *
 *   next       a--b---·-------c     ·: nothing to do
 *   changed$   --x---------x---
 */
export const stepwise = (
  next: () => Observable<unknown> | null,
  changed$: Observable<unknown>,
  scheduler: SchedulerLike,
): Observable<never> => defer(() => next() ?? concat(changed$, NEVER).pipe(take(1))).pipe(ignoreElements(), repeatAfter(pauseMs, scheduler))
