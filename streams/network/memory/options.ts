import type { SchedulerLike } from 'rxjs'
import { flag, fn, probability, scheduler, span, whole } from '../../../src/options/checks.js'
import { checked } from '../../../src/options/given.js'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import { defaultClock, withClock } from '../../base/time/defaultClock.js'
import { type Faults, noFaults } from './faults.js'

/** The options of `memoryNetwork`: its initial faults, its clock and its random numbers. */
export interface MemoryNetworkOptions extends Partial<Faults> {
  /** The clock for its timers. Default: real time, or the virtual time inside `TestScheduler.run`. */
  readonly scheduler?: SchedulerLike
  /** Uniform in [0, 1). Only faults with a probability above 0 draw from it. Default `Math.random`. */
  readonly random?: () => number
  /**
   * The most messages in flight from one server to another. The next one is dropped, and its sender gets `Unreachable`.
   * Default 16,384.
   */
  readonly maxInFlight?: number
  /**
   * Notify a server when the process of another has ended, as `tcpNetwork` does: then a leader that was killed is
   * replaced at once, not after an election timeout. Default false.
   */
  readonly tellsEnds?: boolean
}

const faultChecks = { delayMs: span(0), loss: probability, duplication: probability, reordering: probability }

const defaults = {
  ...noFaults,
  scheduler: defaultClock,
  random: Math.random,
  maxInFlight: 16_384,
  tellsEnds: false,
}

/** Fills in the defaults and checks the options. Throws `InvalidOption`. */
export const resolvedMemoryNetwork = (options: MemoryNetworkOptions): Required<MemoryNetworkOptions> => {
  return withClock(checked(options, defaults, { ...faultChecks, scheduler, random: fn, maxInFlight: whole(), tellsEnds: flag }))
}

/** Changes some faults and checks them. Throws `InvalidOption`. */
export const changedFaults = (faults: Faults, changed: Partial<Faults>): Faults => checked(changed, faults, faultChecks)

/** The delay of `slow`. Throws `InvalidOption`, because a delay of NaN would cancel every other delay of the link. */
export const addedDelayOf = (moreMs: number | Faults['delayMs'] | undefined): Faults['delayMs'] => {
  const delayMs = typeof moreMs === 'number' ? { min: moreMs, max: moreMs } : moreMs
  if (delayMs !== undefined && delayMs.min >= 0 && delayMs.max >= 0) return delayMs
  throw new InvalidOption('moreMs', 'must be milliseconds from 0 on, as a number or as { min, max }. Give null to end the delay')
}
