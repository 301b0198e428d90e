import type { Simulated, SimulateOptions } from './options.js'
import type { PlannedFault, PlannedRound } from './plan.js'

/** A failing run after shrinking. */
export interface Shrunk {
  readonly options: SimulateOptions
  readonly result: Simulated
  /** The number of runs that it took. */
  readonly runs: number
}

/**
 * Shrinks a failing run: the fewest rounds, then the fewest faults (delta debugging), the fewest operations and the
 * shortest faults with which the same property still fails, within `maxRuns` runs. The result was run and fails.
 */
export const shrinkWith = (
  run: (options: SimulateOptions) => Simulated,
  options: SimulateOptions,
  failing: Simulated,
  maxRuns = 300,
): Shrunk => {
  const name = failing.violation?.name
  let best: Shrunk = { options: { ...options, servers: failing.servers, plan: withoutWhatCame(failing) }, result: failing, runs: 0 }
  let runs = 0

  /** True if it fails in the same way. It is then the best result so far. */
  const fails = (candidate: SimulateOptions): boolean => {
    if (runs >= maxRuns) return false
    runs++
    const result = run(candidate)
    if (result.violation?.name !== name || name === undefined) return false
    best = { options: { ...candidate, plan: withoutWhatCame(result) }, result, runs }
    return true
  }
  const withPlan = (plan: ReadonlyArray<PlannedRound>): boolean => fails({ ...best.options, plan })

  /** Fewer servers are faster to run, so they are tried first and last. */
  const fewerServers = (): void => {
    for (const servers of [3, 5]) if (servers < best.options.servers! && fails({ ...best.options, servers })) return
  }
  /** Removes rounds without faults: first all of them, then one by one. A round that must stay is made short. */
  const withoutEmpty = (): void => {
    const isEmpty = ({ faults }: PlannedRound): boolean => faults.length === 0
    if (!best.options.plan!.some(isEmpty) || withPlan(best.options.plan!.filter((round) => !isEmpty(round)))) return
    for (let at = best.options.plan!.length - 1; at >= 0; at--) {
      const { plan } = best.options
      const round = plan![at]
      if (round === undefined || !isEmpty(round) || withPlan(plan!.filter((_, i) => i !== at)) || round.chaosMs <= momentMs) continue
      withPlan(plan!.map((other, i) => (i === at ? { ...other, chaosMs: momentMs } : other)))
    }
  }

  // Faults that had not begun cannot matter. But without them the run ends in another way, so this must be tried like
  // everything else.
  if (!fails(best.options)) return { options: { ...options, servers: failing.servers, plan: failing.plan }, result: failing, runs }
  fewerServers()
  if (!withPlan(best.options.plan!.slice(-1))) minimal(best.options.plan!, withPlan)
  minimal(flat(best.options.plan!), (faults) => withPlan(rounds(best.options.plan!, faults)))
  withoutEmpty()
  for (const start of [0, 1_000, 3_000]) if (withPlan(beginningAt(best.options.plan!, start))) break
  for (const operationsPerSecond of [0, 1, 3]) if (fails({ ...best.options, operationsPerSecond })) break
  if (fails({ ...best.options, clients: 1 })) fewerServers()
  for (let at = 0; at < flat(best.options.plan!).length; at++) {
    // The plan itself may end earlier if it fails earlier.
    while ((flat(best.options.plan!)[at]?.fault.forMs ?? 0) >= 20 && withPlan(shortened(best.options.plan!, at)));
  }
  // A round that was needed at first may not be needed any more.
  withoutEmpty()
  return { ...best, runs }
}

const momentMs = 1_000

interface FaultInRound {
  readonly round: number
  readonly fault: PlannedFault
}

const flat = (plan: ReadonlyArray<PlannedRound>): ReadonlyArray<FaultInRound> =>
  plan.flatMap(({ faults }, round) => faults.map((fault) => ({ round, fault })))

const rounds = (plan: ReadonlyArray<PlannedRound>, kept: ReadonlyArray<FaultInRound>): ReadonlyArray<PlannedRound> =>
  plan.map(({ chaosMs }, i) => ({ chaosMs, faults: kept.filter(({ round }) => round === i).map(({ fault }) => fault) }))

/** Each round with its first fault at `startMs`, and no longer than its faults. */
const beginningAt = (plan: ReadonlyArray<PlannedRound>, startMs: number): ReadonlyArray<PlannedRound> =>
  plan.map(({ chaosMs, faults }) => {
    const earlierMs = Math.max(0, (faults[0]?.atMs ?? chaosMs) - startMs)
    return { chaosMs: chaosMs - earlierMs, faults: faults.map((fault) => ({ ...fault, atMs: fault.atMs - earlierMs })) }
  })

const shortened = (plan: ReadonlyArray<PlannedRound>, at: number): ReadonlyArray<PlannedRound> =>
  rounds(
    plan,
    flat(plan).map((kept, i) => (i === at ? { ...kept, fault: { ...kept.fault, forMs: kept.fault.forMs >> 1 } } : kept)),
  )

/** The plan of a run that ended early: the faults of the last round that had not begun are left out. */
const withoutWhatCame = ({ plan, violation, simulatedMs, lastRoundAt }: Simulated): ReadonlyArray<PlannedRound> => {
  const last = plan[plan.length - 1]
  if (last === undefined || violation === null) return plan
  const reachedMs = simulatedMs - lastRoundAt
  return [...plan.slice(0, -1), { ...last, faults: last.faults.filter(({ atMs }) => atMs <= reachedMs) }]
}

/**
 * Zeller's ddmin: leaves out smaller and smaller parts of `all`. It yields each rest, and is told whether that still
 * fails. The caller remembers the best one.
 */
export function* smallerLists<T>(all: ReadonlyArray<T>): Generator<ReadonlyArray<T>, void, boolean> {
  let left = all
  let parts = 2
  while (left.length > 0) {
    const size = Math.ceil(left.length / Math.min(parts, left.length))
    let smaller: ReadonlyArray<T> | null = null
    for (let from = 0; from < left.length && smaller === null; from += size) {
      const rest = [...left.slice(0, from), ...left.slice(from + size)]
      if (yield rest) smaller = rest
    }
    if (smaller !== null) {
      left = smaller
      parts = Math.max(2, parts - 1)
    } else if (size === 1) return
    else parts *= 2
  }
}

/** Offers `holds` smaller and smaller parts of `all`. The caller remembers the best one. */
export const minimal = <T>(all: ReadonlyArray<T>, holds: (rest: ReadonlyArray<T>) => boolean): void => {
  const lists = smallerLists(all)
  for (let rest = lists.next(); rest.done !== true;) rest = lists.next(holds(rest.value))
}
