import { seeded } from '../random.js'
import { oneOf, type NumberRange, whole } from './random.js'
import { type FaultName, faultNames, faults } from './faults/index.js'

/**
 * A planned fault: its beginning within the round, its length, and the seed of the generator that chooses its servers.
 */
export interface PlannedFault {
  readonly name: FaultName
  readonly atMs: number
  readonly forMs: number
  readonly seed: number
}

/**
 * Faults for a while; then everything is healed, and the cluster must recover.
 *
 * @example
 * const crash: PlannedFault = { name: 'crash', atMs: 2_000, forMs: 1, seed: 1 }
 * const round: PlannedRound = { chaosMs: 10_000, faults: [crash] }
 * simulate(7, { servers: 3, plan: [round] })
 */
export interface PlannedRound {
  readonly chaosMs: number
  readonly faults: ReadonlyArray<PlannedFault>
}

const chaosMs: NumberRange = { min: 10_000, max: 40_000 }
/** The longest time from one fault to the next: rounds are dense or sparse. */
const gapsMs = [300, 1_000, 3_000, 8_000] as const

export type Weights = Partial<Readonly<Record<FaultName, number>>>

/** The relative frequencies that a seed chooses. Each fault is left out with a chance of a quarter. */
export const swarm = (random: () => number): Weights =>
  Object.fromEntries(faultNames.filter(() => random() >= 0.25).map((name) => [name, faults[name].weight]))

/** Draws a round. It depends only on the random numbers, and not on events in the cluster. */
export const planRound = (seed: number, weights: Weights, longestMs: number): PlannedRound => {
  const random = seeded(seed)
  const names = faultNames.filter((name) => (weights[name] ?? 0) > 0)
  const round = { chaosMs: Math.min(longestMs, whole(random, chaosMs)), faults: [] as PlannedFault[] }
  const gapMs = oneOf(random, gapsMs)
  if (names.length === 0) return round
  let atMs = 0
  for (;;) {
    atMs += whole(random, { min: 1, max: gapMs })
    const name = weighted(random, names, weights)
    const forMs = whole(random, faults[name].forMs)
    const seed = Math.floor(random() * 2 ** 32)
    if (atMs + Math.min(forMs, 500) > round.chaosMs) return round
    round.faults.push({ name, atMs, forMs, seed })
  }
}

export const weighted = <Name extends string>(
  random: () => number,
  names: ReadonlyArray<Name>,
  weights: Partial<Readonly<Record<Name, number>>>,
): Name => {
  let left = random() * names.reduce((sum, name) => sum + weights[name]!, 0)
  for (const name of names) {
    left -= weights[name]!
    if (left < 0) return name
  }
  return names[names.length - 1]!
}
