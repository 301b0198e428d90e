import { filter, map, merge, type Observable, of, type SchedulerLike, startWith, switchMap, takeUntil, throttleTime } from 'rxjs'
import { type Condition, ranks } from '../../../../src/raft/conditions.js'
import type { NodeId } from '../../../../src/raft/ids.js'
import type { ClockVerdict } from '../../../../src/products/store/lead/clockVerdict.js'
import { duration } from '../../../base/text/duration.js'
import { gauge, type MetricFamily } from '../../../server/metrics/metricFamilies.js'
import type { Raft } from '../../../server/contract/raftServer.js'
import type { ClockCheck } from './clockCheck.js'

type Wrong = Extract<ClockVerdict, { readonly _tag: 'Wrong' }>

const isWrong = (verdict: ClockVerdict): verdict is Wrong => verdict._tag === 'Wrong'

const verdicts = ({ role$ }: Pick<Raft, 'role$'>, clock: ClockCheck): Observable<ClockVerdict> =>
  merge(clock.verdict$, role$.pipe(map(() => clock.verdict())))

/** Emits a warning each minute while this server's clock is wrong. */
export const wrongClockWarnings = (raft: Pick<Raft, 'role$'>, clock: ClockCheck, scheduler: SchedulerLike): Observable<string> =>
  verdicts(raft, clock).pipe(filter(isWrong), throttleTime(60_000, scheduler), map(warningOf))

/** The end of the condition is polled, because a clock may be set while no voter answers. */
export const wrongClockCondition = (raft: Pick<Raft, 'role$' | 'stopped$'>, clock: ClockCheck): Observable<Condition | null> => {
  const ended$ = clock.until((verdict) => !isWrong(verdict))
  return verdicts(raft, clock).pipe(
    switchMap((verdict) => (isWrong(verdict) ? ended$.pipe(startWith(verdict)) : of(verdict))),
    map((verdict): Condition | null => (isWrong(verdict) ? { _tag: 'WrongClock', message: warningOf(verdict) } : null)),
    takeUntil(raft.stopped$),
  )
}

/**
 * The rank of another voter by this server's comparison of the clocks. That is inexact, so a suspect does not count as
 * unable: a leader that is unable itself still tries it.
 */
export const rankByClock = (clock: ClockCheck, id: NodeId): number => {
  const verdict = clock.verdict()
  const isSuspect = isWrong(verdict) ? !verdict.majority.includes(id) : verdict._tag === 'Confirmed' && clock.isFarAsker(id)
  return isSuspect ? ranks.yielding : ranks.wanted
}

const warningOf = ({ aheadMs, majority }: Wrong): string =>
  `The clock of this replica is ${duration(1_000 * Math.round(Math.abs(aheadMs) / 1_000))} ${aheadMs > 0 ? 'ahead of' : 'behind'} ${majority.join(', ')}. ` +
  'It does not lead or claim ticks until they agree: check NTP on these machines.'

export const clockFamily = (verdict: ClockVerdict): MetricFamily =>
  gauge('clock_error_seconds', 'How far this clock is ahead of a majority of voters, or behind. 0 within five seconds.', [
    { labels: {}, value: isWrong(verdict) ? verdict.aheadMs / 1_000 : 0 },
  ])
