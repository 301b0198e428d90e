import { smallerLists } from '../../../testing/simulate/shrink.js'
import type { PlannedStoreFault, SimulateStoreOptions, ResolvedOptions } from './options.js'
import type { SimulationOutcome } from './run.js'

interface Failing {
  readonly options: SimulateStoreOptions
  readonly outcome: SimulationOutcome
}

/** The fewest faults and visits that break the same rule. The result was run, and fails. */
export const shrink = async (
  run: (options: SimulateStoreOptions, lineBudget: number) => Promise<SimulationOutcome>,
  failing: Failing,
  { maxShrinkRuns }: ResolvedOptions,
): Promise<Failing> => {
  let best = failing
  let runs = 0
  const sizeOf = ({ plan, result }: SimulationOutcome): number => 20 * plan.length + result.story.length
  /** True if the run with this change fails too, and is no longer. It is then the best one. */
  const fails = async (change: SimulateStoreOptions): Promise<boolean> => {
    if (runs++ >= maxShrinkRuns) return false
    const options = { ...best.options, ...change }
    const outcome = await run(options, sizeOf(best.outcome)) // A longer run could not win, so it need not end.
    if (outcome.failure?.rule !== failing.outcome.failure!.rule || sizeOf(outcome) > sizeOf(best.outcome)) return false
    best = { options, outcome }
    return true
  }
  const fewerFaults = async (): Promise<void> => {
    await fails({ plan: best.outcome.plan })
    const plans = smallerLists(best.outcome.plan)
    for (let plan = plans.next(); plan.done !== true;) plan = plans.next(await fails({ plan: plan.value }))
  }
  const fewerVisits = async (user: string): Promise<void> => {
    const failsWith = (count: number): Promise<boolean> => fails({ visits: { ...best.outcome.visits, [user]: count } })
    if (await failsWith(0)) return
    for (let count = 1; count < best.outcome.visits[user]! && !(await failsWith(count));) count *= 2
  }

  if (!(await fails({ plan: [] }))) await fewerFaults()
  for (const atMs of [500, 1_000, 2_000, 4_000]) {
    const { plan } = best.outcome
    if ((plan[0]?.[1] ?? 0) > atMs) await fails({ plan: beginningAt(plan, atMs) })
  }
  for (const user of Object.keys(best.outcome.visits)) await fewerVisits(user)
  if (best.outcome.plan.length > 1) await fewerFaults()
  return best
}

const beginningAt = (plan: ReadonlyArray<PlannedStoreFault>, firstMs: number): ReadonlyArray<PlannedStoreFault> =>
  plan.map(([name, atMs, forMs, seed]) => [name, atMs - plan[0]![1] + firstMs, forMs, seed])
