import { defer, exhaustMap, filter, ignoreElements, map, merge, type Observable, observeOn, type SchedulerLike, throttleTime } from 'rxjs'
import { voterSets } from '../../../src/raft/state/configuration.js'
import { leads } from '../../../src/raft/state/server.js'
import type { ClockVerdict } from '../../../src/store/lead/clockVerdict.js'
import { present } from '../../base/rx/present.js'
import { gauge, type MetricFamily } from '../../raft/server/metricFamilies.js'
import type { Raft } from '../../raft/server/raftServer.js'
import type { ClockCheck } from './clockCheck.js'

type Wrong = Extract<ClockVerdict, { readonly _tag: 'Wrong' }>

const isWrong = (verdict: ClockVerdict): verdict is Wrong => verdict._tag === 'Wrong'

/** While this server's clock is wrong, it emits a warning each minute, and hands over whenever it leads. */
export const handleWrongClock = (
  raft: Pick<Raft, 'state$' | 'role$' | 'transferLeadership'>,
  clock: ClockCheck,
  scheduler: SchedulerLike,
): Observable<string> => {
  const wrong$ = merge(clock.verdict$, raft.role$.pipe(map(() => clock.verdict()))).pipe(filter(isWrong))
  const handOver = ({ majority }: Wrong, tries: number): Observable<unknown> =>
    defer(() => {
      const server = present(raft.state$)
      if (server === null || !leads(server)) return []
      // Raft knows the best successor, but two wrong clocks could pick each other for ever.
      const isAlone = voterSets(server.log.configuration)
        .flat()
        .every((id) => id === server.id || majority.includes(id))
      return raft.transferLeadership(isAlone ? undefined : majority[tries % majority.length])
    })
  return merge(
    wrong$.pipe(throttleTime(60_000, scheduler), map(warningOf)),
    wrong$.pipe(observeOn(scheduler), exhaustMap(handOver), ignoreElements()),
  )
}

const warningOf = ({ aheadMs, majority }: Wrong): string =>
  `The clock of this replica is ${Math.round(Math.abs(aheadMs) / 1_000)} s ${aheadMs > 0 ? 'ahead of' : 'behind'} ${majority.join(', ')}. ` +
  'It does not lead or claim ticks until they agree: check NTP on these machines.'

export const clockFamily = (verdict: ClockVerdict): MetricFamily =>
  gauge('clock_error_seconds', 'How far this clock is ahead of a majority of voters, or behind. 0 within five seconds.', [
    { labels: {}, value: isWrong(verdict) ? verdict.aheadMs / 1_000 : 0 },
  ])
