import * as shape from '../format/shape.js'

/*
 * The plan of a schedule is code, and the next holder may have other code. So each claim records the ticks that its
 * holder has planned after it. The next holder can then tell a tick that was missed from one that was never planned.
 */

/** A function cannot be stored, so the log gets this many of its ticks. It is part of the log's format. */
export const maxPlannedTicks = 8

/** The ticks after a claim. */
export const Plan = shape.union([
  shape.type({ everyMs: shape.number }),
  /** A list of fewer than `maxPlannedTicks` says that the plan ends there. */
  shape.type({ ticks: shape.readonlyArray(shape.number) }),
  /** The function has changed its answer while it ran, as one that reads the state does. Any list could be outdated. */
  shape.literal('Varies'),
])
export type Plan = shape.TypeOf<typeof Plan>

/** The first tick after a time. Infinity if there is none, and null if the user's function has failed. */
export type TickAfter = (ms: number) => number | null

export const multipleAfter = (everyMs: number, ms: number): number => (Math.floor(ms / everyMs) + 1) * everyMs

/** Lists the ticks after a time. The list ends where `after` fails. */
export const listedPlan = (after: TickAfter, ms: number): Plan => {
  const ticks: number[] = []
  while (ticks.length < maxPlannedTicks) {
    const at = after(ticks.at(-1) ?? ms) ?? Infinity
    if (at === Infinity) break
    ticks.push(at)
  }
  return { ticks }
}

/** The first tick of a plan after a time. Infinity if there is none, and null if the record does not tell. */
export const plannedAfter = (plan: Plan | null, ms: number): number | null => {
  if (plan === null || plan === 'Varies') return null
  if ('everyMs' in plan) return multipleAfter(plan.everyMs, ms)
  return plan.ticks.find((at) => at > ms) ?? (plan.ticks.length < maxPlannedTicks ? Infinity : null)
}

export const isSamePlan = (a: Plan | null, b: Plan): boolean => JSON.stringify(a) === JSON.stringify(b)
