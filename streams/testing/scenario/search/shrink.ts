import { minimal } from '../../simulate/shrink.js'
import type { Failure } from '../userProgram.js'
import type { Choice, Plan, Space } from './plan.js'

/** A plan, and the first thing that goes wrong with it. */
export interface Failing {
  readonly plan: Plan
  readonly failure: Failure
}

const maxRuns = 400

/** The fewest and earliest choices that fail in the same way, and no later. The result was run, and fails. */
export const shrinkPlan = (failing: Failing, space: Space, failureOf: (plan: Plan, lengthMs: number) => Failure | undefined): Failing => {
  let best = failing
  let runs = 0
  const fails = (plan: Plan): boolean => {
    // A later failure would not count. One more column keeps a rule that judges the end of a run from coming earlier.
    const lengthMs = Math.min(best.failure.at + 1 + space.columnMs, space.setup.lengthMs)
    const failure = runs++ < maxRuns && distinctTimeouts(plan) >= distinctTimeouts(best.plan) ? failureOf(plan, lengthMs) : undefined
    if (failure?._tag !== best.failure._tag || failure.at > best.failure.at) return false
    best = { plan, failure }
    return true
  }
  for (let before: Failing | null = null; before !== best;) {
    before = best
    const timeouts = best.plan.filter(({ _tag }) => _tag === 'Timeouts')
    minimal(
      best.plan.filter((choice) => !timeouts.includes(choice)),
      (rest) => fails([...timeouts, ...rest]),
    )
    for (const at of best.plan.keys()) while (simpler(best.plan[at]!, space).some((choice) => fails(best.plan.with(at, choice))));
  }
  return best
}

/** Servers that always draw the same timeout may never elect a leader. The code under test is not at fault. */
const distinctTimeouts = (plan: Plan): number => {
  const repeated = plan.flatMap((choice) => (choice._tag === 'Timeouts' ? choice.timeoutsMs.slice(-1) : []))
  return new Set(repeated).size
}

const stepsInColumns = [8, 3, 1]

const simpler = (choice: Choice, { setup, columnMs }: Space): Plan => {
  if (choice._tag === 'Timeouts') {
    const { timeoutsMs } = choice
    const single = timeoutsMs.length > 1 ? timeoutsMs.map((ms) => [ms]) : []
    const shorter = stepsInColumns.flatMap((step) => timeoutsMs.map((ms, i) => timeoutsMs.with(i, ms - step * columnMs)))
    return [...single, ...shorter]
      .filter((all) => Math.min(...all) >= setup.tuning.electionTimeoutMs.min)
      .map((timeoutsMs) => ({ ...choice, timeoutsMs }))
  }
  const earlier = stepsInColumns.filter((step) => step < choice.from).map((step) => ({ ...choice, from: choice.from - step }))
  if (choice._tag === 'Command') return earlier
  const shorter = stepsInColumns.map((step) => ({ ...choice, until: choice.until - step }))
  return [...earlier, ...shorter.filter(({ from, until }) => from < until)]
}
