import type { SchedulerLike } from 'rxjs'
import { checkedStep } from '../../../src/raft/invariants.js'
import { fn, having, scheduler, span, whole } from '../../../src/options/checks.js'
import { checked } from '../../../src/options/given.js'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import { defaultClock } from '../../server/options/options.js'
import { type Codec, json } from '../../wire/codec.js'

/**
 * The options of `make`. `C` is the type of the commands for `start`.
 *
 * @example
 * import { utf8 } from 'rxraft'
 * import { checkedStep } from 'rxraft/core'
 *
 * // C is string.
 * const options: LabOptions<string> = {
 *   codec: utf8, scheduler, random, step: checkedStep,
 *   heartbeatMs: 100, electionTimeoutMs: { min: 500, max: 900 }, commitNoticeMs: 0,
 * }
 */
export interface LabOptions<C = unknown> {
  /** Default: the real clock. */
  readonly scheduler?: SchedulerLike
  /** Uniform in [0, 1). Default `Math.random`. */
  readonly random?: () => number
  /** The codec, the same on every server. Default: JSON. */
  readonly codec?: Codec<C>
  /**
   * The time without other messages after which a leader sends a heartbeat. Default 120: at most ten a second, as the
   * lab asks.
   */
  readonly heartbeatMs?: number
  /**
   * The bounds of the election timeout, both included. Default 400 to 800: long enough for a few heartbeats, and short
   * enough for several elections in 5 s.
   */
  readonly electionTimeoutMs?: { readonly min: number; readonly max: number }
  /**
   * How long a commit may wait for a command to carry it. Default 10: half of the interval at which the lab's tests
   * look.
   */
  readonly commitNoticeMs?: number
  /** The rules. Default `checkedStep`. A test may pass a wrong `step`, to see that the mistake is found. */
  readonly step?: typeof checkedStep
}

/** Fills in the defaults and checks the options. Throws `InvalidOption`. */
export const resolvedLab = <C>(options: LabOptions<C>): Required<LabOptions<C>> => {
  const resolved = checked(options, defaults<C>(), {
    scheduler,
    random: fn,
    codec: having('encode', 'decode'),
    heartbeatMs: whole(),
    electionTimeoutMs: span(),
    commitNoticeMs: whole(0),
    step: fn,
  })
  if (resolved.heartbeatMs >= resolved.electionTimeoutMs.min)
    throw new InvalidOption('heartbeatMs', `must be below electionTimeoutMs.min (${resolved.electionTimeoutMs.min})`)
  return resolved
}

const defaults = <C>() => ({
  scheduler: defaultClock,
  random: Math.random,
  codec: json<C>(),
  heartbeatMs: 120,
  electionTimeoutMs: { min: 400, max: 800 },
  commitNoticeMs: 10,
  step: checkedStep,
})
