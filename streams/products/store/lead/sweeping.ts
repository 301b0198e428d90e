import { EMPTY, exhaustMap, filter, ignoreElements, map, type Observable, switchMap, timer } from 'rxjs'
import { isUsable } from '../../../../src/products/store/lead/clockVerdict.js'
import { encodeEntry } from '../../../../src/products/store/log/entry.js'
import { isCompactionLate, nextSweep, sweepIntervalOf } from '../../../../src/products/store/log/sweeps.js'
import { present } from '../../../base/rx/present.js'
import { wallNowOf } from '../../../base/time/clock.js'
import type { ClockCheck } from './clockCheck.js'
import type { UpkeepOptions } from './upkeep.js'

interface SweepOptions extends Pick<UpkeepOptions, 'raft' | 'store$' | 'isCurrent$' | 'scheduler'> {
  readonly clock: Pick<ClockCheck, 'verdict'>
  readonly forgetAfterMs: number
}

/** The wall clock may jump, so the leader polls it. */
const maxPollMs = 10_000

/** Proposes each sweep that is due while this server leads. Emits nothing. */
export const proposeSweeps = (options: SweepOptions): Observable<never> => {
  const { raft, store$, isCurrent$, clock, forgetAfterMs, scheduler } = options
  const wallNow = wallNowOf(scheduler)
  const intervalMs = sweepIntervalOf(forgetAfterMs)
  const isLate = (): boolean => isCompactionLate(store$.value.sweeps, present(raft.state$)?.log.base.index ?? 0, wallNow(), forgetAfterMs)
  const sweep$ = timer(0, Math.min(Math.ceil(intervalMs / 4), maxPollMs), scheduler).pipe(
    map(() => nextSweep(store$.value.sweeps, Math.floor(wallNow()), forgetAfterMs)),
    filter((entry) => entry !== null),
    filter(() => !isLate() && isUsable(clock.verdict())),
    exhaustMap((entry) => raft.propose(encodeEntry(entry)).progress$),
    ignoreElements(),
  )
  return isCurrent$.pipe(switchMap((isCurrent) => (isCurrent ? sweep$ : EMPTY)))
}
