import { weighted } from '../../../../testing/simulate/plan.js'
import { oneOf, whole } from '../../../../testing/simulate/random.js'
import type { AnyApp } from '../application.js'
import type { PlannedStoreFault, StoreFaultName, ResolvedOptions } from '../options.js'
import { randomFor } from '../../../../testing/runtime/process.js'
import type { StoreFault } from './fault.js'
import { jobFaults } from './jobs.js'
import { leaderFaults } from './leaders.js'
import { machineFaults } from './machines.js'
import { operatorActs } from './operator.js'
import { pageFaults } from './pages.js'
import { sinkFaults } from './sinks.js'

export const faults: Readonly<Record<StoreFaultName, StoreFault>> = {
  ...machineFaults,
  ...leaderFaults,
  ...pageFaults,
  ...operatorActs,
  ...jobFaults,
  ...sinkFaults,
}

export const faultNames = Object.keys(faults) as ReadonlyArray<StoreFaultName>

const weights = Object.fromEntries(faultNames.map((name) => [name, faults[name].weight]))

/** The option that the application lacks for this fault; null if there is none. */
export const lackOf = (name: StoreFaultName, { serve, previous, archive }: AnyApp): string | null => {
  const { needs } = faults[name]
  const has = {
    serve: serve !== undefined,
    'serve.offline': serve?.offline === true,
    previous: previous !== undefined,
    archive: archive !== undefined,
  }
  return needs === undefined || has[needs] ? null : needs
}

/** The longest time from one fault to the next: runs are dense or sparse. */
const gapsMs = [1_500, 3_000, 6_000]

/** The faults of a seed. It leaves out half of the kinds, so that the others meet more often (swarm testing). */
export const planOf = (
  seed: number,
  app: AnyApp,
  { faults: asked, disasters, durationMs }: ResolvedOptions,
): ReadonlyArray<PlannedStoreFault> => {
  const random = randomFor(seed, 'plan')
  const isAllowed = (name: StoreFaultName): boolean =>
    lackOf(name, app) === null && (disasters || (name !== 'restore' && name !== 'recover'))
  // The sink's faults draw no number here, so that seeds without an archive keep their plans.
  const names = asked ?? faultNames.filter((name) => (name in sinkFaults || random() < 0.5) && isAllowed(name))
  const gapMs = { min: 1, max: Math.min(oneOf(random, gapsMs), Math.ceil(durationMs / 4)) }
  const plan: PlannedStoreFault[] = []
  for (let atMs = whole(random, gapMs); atMs < durationMs && names.length > 0; atMs += whole(random, gapMs)) {
    const name = weighted(random, names, weights)
    // These hold up all the rest of a run.
    if ((name === 'longIsolation' || name in jobFaults) && plan.some(([earlier]) => earlier === name)) continue
    plan.push([name, atMs, whole(random, faults[name].forMs ?? { min: 0, max: 0 }), whole(random, { min: 0, max: 999_999 })])
  }
  return plan
}
