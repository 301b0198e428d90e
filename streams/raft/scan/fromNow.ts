import { defer, first, map, type Observable, repeat, type SchedulerLike, timer } from 'rxjs'
import { snapshotOf } from '../../../src/scan/snapshot.js'
import type { Raft } from '../server/raftServer.js'
import type { Snapshot } from '../storage/storage.js'
import { whyUnreadable } from './readability.js'
import type { RunningScan } from './runningScan.js'

const retryMs = 100

/**
 * The first state of `changes({ fromNow: true })`. It follows a linearizable read, because a server that has just
 * started would else give an old state, and then its whole log.
 */
export const presentState = (server: Pick<Raft, 'read$'>, scan: RunningScan, scheduler: SchedulerLike): Observable<Snapshot> =>
  defer(() => server.read$(() => null)).pipe(
    repeat({ delay: () => timer(retryMs, scheduler) }),
    first(({ _tag }) => _tag === 'Read'),
    map(() => {
      const data = snapshotOf(scan.code, scan.replica)
      if (data === null) throw new Error(whyUnreadable(scan)!)
      return { index: scan.index, data }
    }),
  )
