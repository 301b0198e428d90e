import { lineOf } from '../../../../streams/testing/trace/lineOf.js'
import { acceptsTrace } from '../../../../streams/testing/trace/figure2/accepts.js'
import type { TraceLine } from '../../../../streams/testing/trace/line.js'
import { cluster } from '../../../server/cluster.js'
import type { Scenario } from './scenario.js'

/** A leader with `oneWayCommits` commits entries while later ones are in flight. Figure 2 judges its trace. */
export const commitNotices: Scenario = {
  name: 'commit notices',
  checks: ['simulator'],
  run: (seed) => {
    const { servers, elect, run } = cluster({ seed, server: { oneWayCommits: true }, network: { delayMs: { min: 2, max: 2 } } })
    const trace: TraceLine[] = []
    for (const { inspect$ } of servers) inspect$.subscribe((step) => trace.push(lineOf(step)))
    const { leader } = elect()
    for (let command = 0; command < 20; command++) {
      leader.propose('x')
      run(1)
    }
    const verdict = acceptsTrace(trace)
    return verdict._tag === 'Accepted' ? [] : [{ check: 'simulator', why: JSON.stringify(verdict) }]
  },
}
