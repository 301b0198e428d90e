import { seededRandom } from '../../../virtualTime.js'
import { poisoned } from '../../../products/store/jobs/poison.js'
import { findings, type Scenario } from './scenario.js'

/** One due row among others kills each replica that runs it, and one row is made anew during its run. */
export const poisonRows: Scenario = {
  name: 'poisonRows',
  checks: ['rule of an application'],
  run: (seed) => {
    const { say, violations } = findings()
    const rule = (holds: boolean, why: string): void => (holds ? undefined : say('rule of an application', why))
    const random = seededRandom(seed)
    const { set, remake, run, runs, ended } = poisoned(({ id }) => id === 'x', { seed })
    set({ r: 0 })
    run(100)
    remake('r', 0)
    run(1_000)
    rule(runs.length === 2, `a row that was made anew has ${runs.length} runs in all`)
    set(Object.fromEntries(Array.from('abcdefx').map((id) => [id, Math.floor(1_000 * random())])))
    run(9_000)
    const deaths = runs.filter((one) => one.startsWith('x')).length
    rule(deaths <= 4, `one row has ended ${deaths} holders`)
    rule(ended('Paused').join() === 'x', `the paused rows are: ${ended('Paused').join()}`)
    rule(new Set(ended('Done')).size === 7, `only these rows are done: ${ended('Done').join()}`)
    return violations()
  },
}
