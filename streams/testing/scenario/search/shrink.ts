import { smallerLists } from '../../simulate/shrink.js'
import type { Runs } from '../runs.js'
import type { ProgramFailure } from '../userProgram.js'
import type { UserRun } from '../userRun.js'
import type { Choice, Plan, Space } from './plan.js'

/** A plan, and the first thing that goes wrong with it. */
export interface Failing {
  readonly plan: Plan
  readonly failure: ProgramFailure
}

const maxRuns = 400

/** The fewest and earliest choices that fail in the same way, and no later. The result was run, and fails. */
export function* shrinkPlan(failing: Failing, space: Space, run: (plan: Plan, lengthMs: number) => Runs<UserRun>): Runs<Failing> {
  let best = failing
  let runs = 0
  function* fails(plan: Plan): Runs<boolean> {
    // A later failure would not count. One more column keeps a rule that judges the end of a run from coming earlier.
    const lengthMs = Math.min(best.failure.at + 1 + space.columnMs, space.setup.lengthMs)
    if (runs++ >= maxRuns || distinctTimeouts(plan) < distinctTimeouts(best.plan)) return false
    const [failure] = (yield* run(plan, lengthMs)).failures
    if (failure?._tag !== best.failure._tag || failure.at > best.failure.at) return false
    best = { plan, failure }
    return true
  }
  function* simplify(at: number): Runs<boolean> {
    for (const choice of simpler(best.plan[at]!, space)) if (yield* fails(best.plan.with(at, choice))) return true
    return false
  }
  for (let before: Failing | null = null; before !== best;) {
    before = best
    const timeouts = best.plan.filter(({ _tag }) => _tag === 'Timeouts')
    const lists = smallerLists(best.plan.filter((choice) => !timeouts.includes(choice)))
    for (let rest = lists.next(); rest.done !== true;) rest = lists.next(yield* fails([...timeouts, ...rest.value]))
    for (const at of best.plan.keys()) while (yield* simplify(at));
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
