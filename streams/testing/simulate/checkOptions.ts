import { InvalidOption } from '../../../src/options/invalidOption.js'
import { fn, optional } from '../../../src/options/checks.js'
import { checkNames } from '../../../src/options/names.js'
import { resolveTuning } from '../../server/options/options.js'
import { faultNames } from './faults/index.js'
import type { SimulateOptions } from './options.js'
import type { PlannedRound } from './plan.js'
import type { Workload } from './workload.js'

/**
 * A cluster of fewer than three servers survives no failure. The numbers of clients, and of those that replace clients
 * that gave up, must fit the codec of the registers.
 */
const bounds = {
  seed: { min: 0, max: Number.MAX_SAFE_INTEGER, whole: true },
  servers: { min: 3, max: 9, whole: true },
  groups: { min: 1, max: 100, whole: true },
  forMs: { min: 1, max: Number.MAX_SAFE_INTEGER, whole: true },
  operationsPerSecond: { min: 0, max: 1_000_000, whole: false },
  clients: { min: 1, max: 10_000, whole: true },
} as const

const others = ['faults', 'checks', 'tuning', 'workload', 'disk', 'plan', 'history', 'linearizable', 'tell', 'inspect', 'step'] as const

type Bounded = keyof typeof bounds

const checkNumber = (name: Bounded, value: number): void => {
  const { min, max, whole } = bounds[name]
  if ((whole ? Number.isSafeInteger(value) : Number.isFinite(value)) && value >= min && value <= max) return
  throw new InvalidOption(name, `must be a ${whole ? 'whole ' : ''}number from ${min} to ${max}, not ${value}`)
}

const isTime = (ms: number): boolean => Number.isSafeInteger(ms) && ms >= 0

const isPlan = (plan: NonNullable<SimulateOptions['plan']>): boolean =>
  Array.isArray(plan) &&
  plan.every(
    (round: PlannedRound) =>
      isTime(round.chaosMs) && round.faults.every(({ name, atMs, forMs }) => faultNames.includes(name) && isTime(atMs) && isTime(forMs)),
  )

/**
 * Throws `InvalidOption` if a simulation cannot run as asked. A mistake of the caller must not look like a mistake of
 * Raft.
 */
export const checkOptions = (seed: number, options: SimulateOptions & { readonly step?: unknown }): void => {
  const { servers, groups, forMs, operationsPerSecond, clients, faults = {}, tuning = {}, plan } = options
  checkNumber('seed', seed)
  checkNames(options, ['servers', 'groups', 'forMs', 'operationsPerSecond', 'clients', ...others])
  optional(fn)('step', options.step)
  for (const [name, value] of Object.entries({ servers, groups, forMs, operationsPerSecond, clients }))
    if (value !== undefined) checkNumber(name as Bounded, value)
  for (const [name, weight] of Object.entries(faults)) {
    if (!(faultNames as ReadonlyArray<string>).includes(name))
      throw new InvalidOption('faults', `${name} is none: ${faultNames.join(', ')}`)
    if (!Number.isFinite(weight) || weight < 0) throw new InvalidOption('faults', `the weight of ${name} must be at least 0, not ${weight}`)
  }
  if (plan !== undefined && !isPlan(plan))
    throw new InvalidOption('plan', 'must be the plan of a result: rounds with chaosMs and known faults')
  resolveTuning(tuning)
}

/** Throws `InvalidOption` if a workload lacks what it must have. */
export const checkWorkload = (workload: Pick<Workload<unknown, unknown>, 'linearizable' | 'operation'>): void => {
  for (const name of ['codec', 'stateMachine', 'command'])
    if (!(name in workload))
      throw new InvalidOption('workload', `must give an object with codec, stateMachine and command: ${name} is not there`)
  const { linearizable, operation } = workload
  if (linearizable !== undefined && operation === undefined)
    throw new InvalidOption('workload', 'must have operation beside linearizable: without it there is no history to check')
}
