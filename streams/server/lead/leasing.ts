import type { SchedulerLike } from 'rxjs'
import { unnoticedPauseMs } from '../../../src/raft/rules/leases.js'
import type { Sink } from '../../loop/sink.js'
import type { NetworkUser } from '../../network/network.js'
import type { ReadsOptions } from '../../sinks/reads.js'
import { wallNowOf } from '../../base/time/clock.js'
import { pauseGuard } from '../../base/time/pauseGuard.js'
import type { Tuning } from '../options/options.js'

/** The parts that a server with leases needs beside its rules. */
interface Leasing {
  readonly sinks: ReadonlyArray<Sink>
  readonly readers: Pick<ReadsOptions, 'checkPause'>
  /** The options that must be the same on all servers of a cluster. Otherwise a lease does not hold. */
  readonly constants: Required<NetworkUser>['constants']
}

/** The pause guard and the constants of the cluster, if there are leases (thesis §6.4.1). */
export const leasing = (tuning: Tuning, scheduler: SchedulerLike): Leasing => {
  const { leases, heartbeatMs, electionTimeoutMs } = tuning
  if (leases === null) return { sinks: [], readers: {}, constants: {} }
  const { min } = electionTimeoutMs
  const guard = pauseGuard({
    scheduler,
    wallNow: wallNowOf(scheduler),
    everyMs: heartbeatMs,
    maxLateMs: Math.floor(min / 2),
    maxUnnoticedMs: unnoticedPauseMs(tuning),
  })
  return {
    sinks: [() => guard.paused$],
    readers: { checkPause: guard.check },
    constants: { minElectionTimeoutMs: min, maxClockDrift: leases.maxClockDrift },
  }
}
