import { withSlowMachines } from '../../../server/hungMachines.js'
import type { Scenario } from './scenario.js'

/** The state machines of the leader and of one follower hang at a command. Only the third server may take over. */
export const hungMachines: Scenario = {
  name: 'hungMachines',
  checks: ['successor of a hung leader'],
  run: (seed) => {
    const healthy = seed % 2 === 0 ? 'n2' : 'n3'
    const { propose, pass, leaders } = withSlowMachines((id) => (id === healthy ? 0 : Infinity))
    propose('hang')
    pass(60_000)
    const why = `only ${healthy} has applied the command, and these led: ${leaders.join(' ')}`
    return leaders.join() === `n1,${healthy}` ? [] : [{ check: 'successor of a hung leader', why }]
  },
}
