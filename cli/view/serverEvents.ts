import { auditTime, catchError, EMPTY, map, merge, type Observable, type SchedulerLike } from 'rxjs'
import { leaderOf, type Server } from '../../src/raft/state/server.js'
import { happenings } from '../../streams/products/kv/monitor/serverEvents.js'
import type { Severity } from '../../streams/products/kv/dashboard/event.js'
import type { Raft } from '../../streams/server/createRaft.js'
import { defaultClock } from '../../streams/server/options/options.js'
import type { Row } from './model.js'
import type { ViewEvent } from './reduce.js'

/** The interval for looking at a server's state. Events come at once. */
const rowMs = 100

/** The streams of a server as events for the view. `now` is the wall clock, which is shown. */
export const viewEventsOf = <C, R>(
  raft: Pick<Raft<C, R>, 'id' | 'state$' | 'metrics$' | 'rejected$'>,
  now: () => number,
  scheduler: SchedulerLike = defaultClock,
): Observable<ViewEvent> => {
  const { id: server, state$, metrics$ } = raft
  const cells$ = merge(
    state$.pipe(auditTime(rowMs, scheduler), map(cellsOf)),
    metrics$.pipe(map(({ storageBytes }) => ({ diskBytes: storageBytes }))),
  )
  return merge(
    happenings(raft, now, scheduler),
    cells$.pipe(
      map((cells): ViewEvent => ({ _tag: 'RowChanged', server, cells })),
      catchError(() => EMPTY),
    ),
  )
}

const cellsOf = (server: Server): Partial<Row> => ({
  role: server.role._tag,
  term: server.currentTerm,
  leader: leaderOf(server),
  commitIndex: server.commitIndex,
  lastApplied: server.lastApplied,
  snapshotIndex: server.snapshots.current === null ? 0 : server.log.base.index,
  logBytes: server.log.bytes,
})

/** A line of the log, with the present time. */
export const happened = (server: string, severity: Severity, text: string): ViewEvent => ({
  _tag: 'Happened',
  at: Date.now(),
  server,
  severity,
  text,
})
