import { resolvedOptions } from '../../../../streams/products/store/simulate/checkOptions.js'
import { handOvers } from '../../../../streams/products/store/simulate/faults/handOvers.js'
import { leaderFaults } from '../../../../streams/products/store/simulate/faults/leaders.js'
import { operatorActs } from '../../../../streams/products/store/simulate/faults/operator.js'
import { pageFaults } from '../../../../streams/products/store/simulate/faults/pages.js'
import { faultNames, lackOf } from '../../../../streams/products/store/simulate/faults/plan.js'
import { journalOf } from '../../../../streams/products/store/simulate/journal/app.js'
import type { StoreFaultName } from '../../../../streams/products/store/simulate/options.js'
import { runOnce } from '../../../../streams/products/store/simulate/run.js'
import { archivedOf, singleChainOf, threatensArchive } from '../../../products/store/simulate/archived.js'
import { bankOf, bankWithLoginsOf, options } from '../../../products/store/simulate/bank.js'
import { canvasOf } from '../../../products/store/simulate/canvas.js'
import { chatOf } from '../../../products/store/simulate/chat.js'
import { jobsOf } from '../../../products/store/simulate/jobs.js'
import { restartingOf } from '../../../products/store/simulate/restarting.js'
import { tillOf } from '../../../products/store/simulate/till.js'
import { erasure } from './erasure.js'
import { erasureAfterRestart, restartInOutage } from './restarts.js'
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
    const { failure } = await runOnce(seed, app, resolvedOptions({ ...options, ...(faults && { faults, durationMs: 10_000 }) }))
    return failure === null ? [] : [{ check: `rule of an ${name}`, why: `${failure.rule}: ${failure.message}` }]
  },
})

/** Each lets another replica take the jobs, perhaps from a snapshot. */
const jobFaults: ReadonlyArray<StoreFaultName> = ['crash', 'blackout', 'isolate', 'pause', 'transfer', 'emptyDisk']

/** What happens to a user's laptop and login. */
const loginFaults: ReadonlyArray<StoreFaultName> = ['silentSocket', 'sleep', 'missingToken', 'otherToken', 'secondTab', 'logout']

const isPageFault = (fault: StoreFaultName): boolean => fault in pageFaults && !loginFaults.includes(fault)

const isAbsence = (fault: StoreFaultName): boolean => loginFaults.includes(fault) || jobFaults.includes(fault)

/** Its replies expire within a run. */
const forgetfulBankOf = (seed: number) => () => Object.assign(bankWithLoginsOf(seed)(), { forgetAfterMs: 4_000 })

/** Seeds that draw from one family of faults find its mistakes sooner than those that draw from all. */
export const applications: ReadonlyArray<Scenario> = [
  erasure,
  applicationUnder('application with pages', (fault) => isPageFault(fault) || fault === 'longIsolation'),
  applicationUnder('application with logins', (fault) => loginFaults.includes(fault), bankWithLoginsOf),
  applicationUnder('application that forgets', isAbsence, forgetfulBankOf),
  applicationUnder('application with leaders', (fault) => fault in leaderFaults || ['crash', 'isolate', 'transfer'].includes(fault)),
  applicationUnder('application with clocks', (fault) => fault === 'wrongClock' || fault === 'clockRate'),
  applicationUnder('application with one wrong clock', (fault) => fault === 'wrongLeaderClock', jobsOf),
  applicationUnder('application with a slow job', (fault) => fault === 'slowJob', jobsOf),
  applicationUnder('application with an operator', (fault) => fault in operatorActs),
  applicationUnder('application with hand-overs', (fault) => fault in handOvers),
  applicationUnder('application with two versions', (fault) => fault === 'deploy' || fault === 'reload', tillOf),
  applicationUnder('application with jobs', (fault) => jobFaults.includes(fault), jobsOf),
  applicationUnder('application with queries', (fault) => isPageFault(fault) || fault === 'crash', chatOf),
  applicationUnder('application with stale rights', (fault) => ['reload', 'isolate', 'longIsolation'].includes(fault), chatOf),
  applicationUnder('application with bursts', (fault) => isPageFault(fault) || fault === 'crash', canvasOf),
  applicationUnder('application with an archive', threatensArchive, archivedOf),
  applicationUnder('application with a failing sink', (fault) => fault === 'failingSink', singleChainOf),
  applicationUnder('application with a hung sink', (fault) => fault === 'hungSink' || fault === 'blackout', singleChainOf),
  applicationUnder('application with restarts', (fault) => ['restart', 'crash', 'blackout', 'failingSink'].includes(fault), restartingOf),
  restartInOutage,
  erasureAfterRestart,
  applicationUnder('application'),
]

/** Ten seconds of the application of `rxraft sim --workload store`. */
export const replicatedStore: Scenario = {
  name: 'replicated store',
  checks: ['replicated store'],
  run: async (seed) => {
    const { failure } = await runOnce(
      seed,
      journalOf(seed, 5, seed % 4 === 3) as never,
      resolvedOptions({ durationMs: 10_000, pauseMs: 400 }),
    )
    return failure === null ? [] : [{ check: 'replicated store', why: `${failure.rule}: ${failure.message}` }]
  },
}
