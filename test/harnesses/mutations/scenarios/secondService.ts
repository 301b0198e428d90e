import { withSecondService } from '../../../products/store/versions/secondService.js'
import { findings, type Scenario } from './scenario.js'

/** The voters migrate a counter, and a service without a vote leaves it as it is. The service reads meanwhile. */
export const secondService: Scenario = {
  name: 'second service',
  checks: ['activation', 'fresh reads'],
  run: (seed) => {
    const { say, violations } = findings()
    const { deploy, run, counters } = withSecondService({ seed })
    const service = deploy((state) => state)
    for (let ms = 0; ms < 5_000 && !counters().includes(300); ms++) run(1)
    service.read$().subscribe(({ counter }) => {
      if (counter !== 300) say('fresh reads', `the service has read ${counter} after the migration`)
    })
    run(5_000)
    if (counters().some((counter) => counter !== 300)) say('activation', `the counters are ${counters().join(', ')}`)
    return violations()
  },
}
