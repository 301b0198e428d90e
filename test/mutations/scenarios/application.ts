import { tunedOptions } from '../../../streams/testing/app/checkOptions.js'
import { runOnce } from '../../../streams/testing/app/run.js'
import { bankOf, options } from '../../app/bank.js'
import type { Scenario } from './scenario.js'

/** `simulateStore`, without its second run and its shrinking. */
export const application: Scenario = {
  name: 'application',
  checks: ['rule of an application'],
  run: async (seed) => {
    const { failure } = await runOnce(seed, bankOf(seed) as never, tunedOptions(options))
    return failure === null ? [] : [{ check: 'rule of an application', why: `${failure.rule}: ${failure.message}` }]
  },
}
