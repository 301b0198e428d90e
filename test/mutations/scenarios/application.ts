import { tunedOptions } from '../../../streams/testing/app/checkOptions.js'
import { operatorActs } from '../../../streams/testing/app/faults/operator.js'
import { pageFaults } from '../../../streams/testing/app/faults/pages.js'
import { faultNames, lackOf } from '../../../streams/testing/app/faults/plan.js'
import type { StoreFaultName } from '../../../streams/testing/app/options.js'
import { runOnce } from '../../../streams/testing/app/run.js'
import { bankOf, options } from '../../app/bank.js'
import { tillOf } from '../../app/till.js'
import type { Scenario } from './scenario.js'

/** `simulateStore`, without its second run and its shrinking. */
const applicationUnder = (
  name: string,
  isChosen?: (fault: StoreFaultName) => boolean,
  appOf: (seed: number) => unknown = bankOf,
): Scenario => ({
  name,
  checks: [`rule of an ${name}`],
  run: async (seed) => {
    const app = appOf(seed) as () => never
    const faults = isChosen && faultNames.filter((fault) => isChosen(fault) && lackOf(fault, app()) === null)
    const { failure } = await runOnce(seed, app, tunedOptions({ ...options, ...(faults && { faults, durationMs: 10_000 }) }))
    return failure === null ? [] : [{ check: `rule of an ${name}`, why: `${failure.rule}: ${failure.message}` }]
  },
})

/** Seeds that draw from one family of faults find its mistakes sooner than those that draw from all. */
export const applications: ReadonlyArray<Scenario> = [
  applicationUnder('application with pages', (fault) => fault in pageFaults || fault === 'longIsolation'),
  applicationUnder('application with clocks', (fault) => fault === 'wrongClock' || fault === 'clockRate'),
  applicationUnder('application with an operator', (fault) => fault in operatorActs),
  applicationUnder('application with two versions', (fault) => fault === 'deploy' || fault === 'reload', tillOf),
  applicationUnder('application'),
]
