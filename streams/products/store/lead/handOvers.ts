import { filter, type Observable, scan, type SchedulerLike, startWith } from 'rxjs'
import { timeoutsOf } from '../../../../src/raft/lag.js'
import type { Server } from '../../../../src/raft/state/server.js'
import type { Inspection } from '../../../loop/run.js'

/** An older term counts as one whose leader was lost. So does one from before the start of this server. */
const maxTerms = 16

/** The last terms whose leaders have stepped down in good health, as far as this server has seen. Emits at once. */
export const handedOverTerms = (step$: Observable<Inspection>, scheduler: SchedulerLike): Observable<ReadonlyArray<number>> =>
  step$.pipe(
    filter(({ before, after }) => after.currentTerm > before.currentTerm && isLeaderHealthy(before, scheduler.now())),
    scan((terms: ReadonlyArray<number>, { before: { currentTerm } }) => [...terms, currentTerm].slice(-maxTerms), []),
    startWith([]),
  )

/** Only the successor is told of a hand-over. The others see that a term ends while they still hear its leader. */
const isLeaderHealthy = ({ role, counters: { heardLeaderAt, leaderEndedAt }, ...server }: Server, now: number): boolean =>
  role._tag === 'Leader'
    ? role.transfer?.told === true
    : leaderEndedAt === null && now - (heardLeaderAt ?? -Infinity) < timeoutsOf(server).min
