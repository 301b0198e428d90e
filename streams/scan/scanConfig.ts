import type { SchedulerLike } from 'rxjs'
import type { Code } from '../../src/scan/code.js'
import { checkKeyOptions, defaultKeyLimits, type KeyLimits, keyLimitsOf } from '../../src/idempotency/limits.js'
import { wallNowOf } from '../base/time/clock.js'
import { clockOf, defaultClock } from '../base/time/defaultClock.js'
import { Conditions } from '../server/life/conditions.js'
import { tuningIn, type Tuning } from '../server/options/options.js'
import type { ScanRaftOptions, ScanTestWiring } from '../server/scanRaft.js'
import { consoleOf, type Warn } from '../server/life/warnings.js'
import type { Wiring } from '../server/contract/wiring.js'
import { defaultSnapshots, type SnapshotOptions } from '../sinks/snapshotPolicy.js'
import type { ScanMachine } from '../stateMachine/scanDefinition.js'
import { userCodeOf } from './userCode.js'

/** All parts of a scan's server share its checked options, with their defaults. */
export interface ScanConfig {
  readonly code: Code
  readonly tuning: Tuning
  readonly heartbeatMs: number
  readonly keyLimits: KeyLimits
  /** A longer entry is cut into pieces. */
  readonly maxEntryBytes: number
  /** False if no entry may shift the indexes of commands. The whole state then goes with the next command. */
  readonly hasUpkeep: boolean
  readonly scheduler: SchedulerLike
  /** A clock that also moves within a turn. */
  readonly now: () => number
  readonly warn: Warn
  readonly conditions: Conditions
  /** True if the followers tell their leader that they are unwell, as those of `openRaft` do. */
  readonly hasReports: boolean
}

/** Throws `InvalidOption`. */
export const scanConfigOf = <C, S, R>(options: ScanRaftOptions<C, S, R, C, unknown>, wiring: Wiring & ScanTestWiring): ScanConfig => {
  const { conditions = new Conditions(), warn = consoleOf(options.id), keepsIndexes = false } = wiring
  const tuning = tuningIn(options)
  const scheduler = clockOf(options.scheduler ?? defaultClock)
  return {
    code: userCodeOf(options.stateMachine as ScanMachine<C, unknown>, options.codec, warn),
    tuning,
    heartbeatMs: tuning.heartbeatMs,
    keyLimits: keyLimitsOf(checkKeyOptions(options.idempotencyKeys), roomForKeys(wiring)),
    maxEntryBytes: maxEntryBytesOf(tuning, options.snapshots),
    hasUpkeep: tuning.leaderNoop && !keepsIndexes,
    scheduler,
    now: wallNowOf(scheduler),
    warn,
    conditions,
    hasReports: wiring.handOver?.reporting !== undefined,
  }
}

/** A small heap refuses no key, and only shortens the time of the old ones. */
const roomForKeys = ({ heapBytes = Infinity }: Wiring): KeyLimits => ({
  ...defaultKeyLimits,
  longBytes: Math.min(defaultKeyLimits.longBytes, heapBytes / 32),
})

/** Pieces shift the indexes of commands. A small `maxCommandBytes` alone must not cause that. */
const maxEntryBytesOf = (tuning: Tuning, { everyBytes = defaultSnapshots.everyBytes }: SnapshotOptions = {}): number =>
  Math.max(
    tuning.maxCommandBytes,
    Math.min(tuning.maxBytesPerMessage, Math.floor(tuning.maxUncommittedBytes / 2), tuning.maxLogBytes - everyBytes),
  )
