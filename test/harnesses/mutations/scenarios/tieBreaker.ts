import { of } from 'rxjs'
import { json, scanMachine } from '../../../../streams/index.js'
import { scanCluster } from '../../../scan/cluster.js'
import { now } from '../../../server/cluster.js'
import { findings, type Scenario } from './scenario.js'

type Tickets = Record<string, number>

/** Two servers of a scan and a voter without its `scanMachine` are killed in turn. All three take commands. */
export const tieBreaker: Scenario = {
  name: 'tie-breaker',
  checks: ['tickets'],
  run: (seed) => {
    const { say, violations } = findings()
    const { deploy, start, servers, send, run, random, leader } = scanCluster({ seed })
    let drawn = 0
    const scan = { stateMachine: scanMachine((tickets: Tickets, name: string) => void (tickets[name] = ++drawn), {}) }
    const take = (index: number) => of({ index, data: json().encode({}) })
    const optionsOf = (i: number) =>
      i < 2 ? { ...scan, snapshots: { everyEntries: 4 } } : { codec: json(), snapshots: { everyEntries: 2, take } }
    const below = (count: number) => Math.floor(random() * count)
    deploy(optionsOf)
    const acknowledged: Tickets = {}
    const propose = (i: number, name: string): void => {
      const [ending] = send(i, [name], 50)
      if (ending?._tag === 'Applied' && i < 2) acknowledged[name] = (ending.result as Tickets)[name]!
    }
    propose(0, 'first')
    for (let round = 0; round < 6; round++) {
      const down = below(2)
      servers[down]!.kill()
      run(1_500)
      for (let n = below(5); n > 0; n--) propose(1 - down, `a${round}.${n}`)
      servers[1 - down]!.kill()
      for (const i of [down, 2]) start(i, optionsOf(i))
      run(1_500)
      for (const i of [2, down]) propose(i, `b${round}.${i}`)
      start(1 - down, optionsOf(1 - down))
      run(6_000)
      if (leader()?.id === 'n3') say('tickets', 'the tie-breaker has kept the lead')
      const [first, second] = servers.slice(0, 2).map(({ value$ }) => now(value$) as Tickets)
      if (JSON.stringify(first) !== JSON.stringify(second)) say('tickets', 'the two servers of the scan differ')
      for (const [name, ticket] of Object.entries(acknowledged)) if (first![name] !== ticket) say('tickets', `${name} has lost its ticket`)
    }
    return violations()
  },
}
