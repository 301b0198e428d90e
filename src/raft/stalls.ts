import type { Condition } from './conditions.js'
import type { NodeId } from './ids.js'

/* A *stall* is a time in which an event loop did not turn. This file says what the stalls of one replica amount to. */

/** A length that fades from the time `at` on. */
export interface Fading {
  readonly ms: number
  readonly at: number
}

export const faded: Fading = { ms: 0, at: -Infinity }

/** A shorter stall is no lag. Lags are rounded down to this step, so that the state of a server changes seldom. */
export const lagStepMs = 50
/** A longer stall counts as this, so a process that was suspended does not slow failovers for hours. */
export const maxLagMs = 5_000
/** A length is gone after this many times itself. */
const fadingTimes = 8

export const leftOf = ({ ms, at }: Fading, now: number): number => Math.max(0, ms - (now - at) / fadingTimes)

/** The one of which more is left when `later` begins to fade. */
export const higher = (earlier: Fading, later: Fading): Fading => (later.ms > leftOf(earlier, later.at) ? later : earlier)

export interface Stalls {
  /** The last stall, which has ended at `at`. `hasLed`: it has blocked a leader. */
  readonly last: Fading & { readonly hasLed: boolean }
  /** The length that two stalls in a row have reached. */
  readonly recurring: Fading
}

export const noStalls: Stalls = { last: { ...faded, hasLed: false }, recurring: faded }

/** A stall may be told several times while it grows, and then does not count as recurring. */
export const withStall = (stalls: Stalls, forMs: number, leads: boolean, now: number): Stalls => {
  if (forMs < lagStepMs) return stalls
  const { last, recurring } = stalls
  const begunAt = now - forMs
  const ms = Math.min(forMs, maxLagMs)
  const isKnown = last.at > begunAt
  const formerMs = isKnown ? 0 : leftOf(last, begunAt)
  return {
    // The work that has piled up in a long stall causes a shorter one, which must not hide it.
    last: 2 * ms < formerMs && isInAftermath(stalls, now) ? last : { ms, at: now, hasLed: isKnown ? last.hasLed : leads },
    recurring: higher(recurring, { ms: Math.min(ms, formerMs), at: now }),
  }
}

/** After a single stall, a replica needs at most this time to read what has arrived, and to connect again. */
const aftermathMs = 2_000

export const isInAftermath = ({ last }: Stalls, now: number): boolean => now - last.at <= Math.min(aftermathMs, 4 * last.ms)

/** The lag of a replica. A single stall counts only for its aftermath, so one pause slows no later failover. */
export const lagOf = (stalls: Stalls, now: number): number =>
  Math.max(leftOf(stalls.recurring, now), isInAftermath(stalls, now) ? stalls.last.ms : 0)

/** The stalls of a replica fill a bucket, which a tenth of its free time drains. It is busy from full until empty. */
export interface Busyness {
  readonly stalledMs: number
  /** A moving average of the stalls. */
  readonly meanMs: number
  /** About the length of the stalls that fill the bucket. Null unless the replica is busy. */
  readonly stallMs: number | null
}

export const notBusy: Busyness = { stalledMs: 0, meanMs: 0, stallMs: null }

/** One stall does not fill the bucket, however long it is. */
const bucket = { minStallMs: 2 * lagStepMs, maxStallMs: 900, fullMs: 1_000, drainsIn: 10 }

/** After a stall, which may have no length, and the free time before it. */
export const stepBusyness = (before: Busyness, stallMs: number, freeMs: number): Busyness => {
  const moreMs = stallMs < bucket.minStallMs ? -freeMs / bucket.drainsIn : Math.min(stallMs, bucket.maxStallMs)
  const stalledMs = Math.min(before.stalledMs + moreMs, bucket.fullMs)
  if (stalledMs <= 0) return notBusy
  if (stallMs < bucket.minStallMs) return { ...before, stalledMs }
  const meanMs = before.meanMs === 0 ? stallMs : Math.round((3 * before.meanMs + stallMs) / 4)
  const isNews = stalledMs === bucket.fullMs && !isAbout(meanMs, before.stallMs ?? 0)
  return { stalledMs, meanMs, stallMs: isNews ? meanMs : before.stallMs }
}

/** The sentence of the condition should not change with each stall. */
const isAbout = (a: number, b: number): boolean => a <= 1.5 * b && b <= 1.5 * a

/** It only informs. A busy leader still serves, and its work would often follow the lead. */
export const busyEventLoop = (id: NodeId, stallMs: number): Condition => ({
  _tag: 'BusyEventLoop',
  message: `The event loop of ${id} stands still again and again, for about ${stallMs} ms, which slows commands, reads and failovers. Find the code that blocks it with \`node --cpu-prof\`, and move that to a worker thread. If none does, give the process fewer requests or more processor time.`,
})
