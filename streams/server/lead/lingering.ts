import { EMPTY, interval, map, pairwise, startWith, take, takeWhile } from 'rxjs'
import { voterSets } from '../../../src/raft/state/configuration.js'
import { leads, type Server } from '../../../src/raft/state/server.js'
import { isMachineClock } from '../../base/time/defaultClock.js'
import type { Linger } from '../contract/wiring.js'

/** The log of a busy cluster never rests. */
const maxHeartbeats = 4

/** A server that still leads has found no successor, so no server waits for it. */
const mayBeNeeded = (server: Server): boolean => {
  const voters = voterSets(server.log.configuration).flat()
  return voters.length > 1 && voters.includes(server.id) && !leads(server)
}

/** Programs start a server without a data directory again, and do not wait for its `close()`. */
const isInMemory = (server: Server): boolean => server.incarnation === null

const hasRested = (before: Server, now: Server): boolean =>
  before.currentTerm === now.currentTerm && before.commitIndex === now.log.lastIndex

/**
 * Keeps a closing voter in its cluster until the log has rested for a heartbeat. The others may be closing too, and
 * their last commands need a majority. It does not wait for the virtual time of a test, which may never move again.
 */
export const linger: Linger = (state$, heartbeatMs, scheduler) => {
  const first = state$.value
  if (first === null || isInMemory(first) || !mayBeNeeded(first) || !isMachineClock(scheduler)) return EMPTY
  return interval(heartbeatMs, scheduler).pipe(
    take(maxHeartbeats),
    map(() => state$.value ?? first),
    startWith(first),
    pairwise(),
    takeWhile(([before, now]) => !hasRested(before, now)),
  )
}
