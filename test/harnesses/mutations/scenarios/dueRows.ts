import { resolvedOptions } from '../../../../streams/products/store/simulate/checkOptions.js'
import { runOnce } from '../../../../streams/products/store/simulate/run.js'
import { optionsOf, remindersOf } from '../../../products/store/jobs/reminders.js'
import type { Scenario } from './scenario.js'

/** `due` in `simulateStore`, without its second run and its shrinking. */
export const dueRows: Scenario = {
  name: 'dueRows',
  checks: ['rule of an application'],
  run: async (seed) => {
    const { failure } = await runOnce(seed, remindersOf(seed) as never, resolvedOptions(optionsOf(seed)))
    return failure === null ? [] : [{ check: 'rule of an application', why: `${failure.rule}: ${failure.message}` }]
  },
}
