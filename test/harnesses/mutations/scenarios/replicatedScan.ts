import { tap, timer } from 'rxjs'
import {
  type Change,
  concatMapWithBackpressure,
  memoryNetwork,
  memoryStorage,
  scanMachine,
  type ScanRaft,
  VirtualScheduler,
} from '../../../../streams/index.js'
import { createWiredRaft } from '../../../../streams/server/createRaft.js'
import { seeded } from '../../../../streams/testing/random.js'
import { codecChecks, runCodecOracle } from '../../../scan/codecOracle.js'
import { partialStateChecks, runPartialStateOracle } from '../../../scan/partialStateOracle.js'
import { keyOutageChecks, runKeyOutage } from '../../../scan/keyOutage.js'
import { runSchemaDeployments, schemaDeploymentChecks } from '../../../scan/schemaDeployments.js'
import { checks, runModel } from '../../../scan/model.js'
import { reducerChecks, runReducerOracle } from '../../../scan/reducerOracle.js'
import { findings, type Scenario, spread } from './scenario.js'

export const deployedScan: Scenario = { name: 'deployed scan', checks, run: (seed) => runModel(seed) }
export const scanCodecs: Scenario = { name: 'scan codecs', checks: codecChecks, run: (seed) => runCodecOracle(seed) }
export const scanPartialStates: Scenario = { name: 'scan partial states', checks: partialStateChecks, run: runPartialStateOracle }
export const scanSchemas: Scenario = { name: 'scan schemas', checks: schemaDeploymentChecks, run: runSchemaDeployments }

export const scanKeys: Scenario = { name: 'scan keys', checks: keyOutageChecks, run: (seed) => runKeyOutage(seed) }
export const scanReducers: Scenario = { name: 'scan reducers', checks: reducerChecks, run: (seed) => runReducerOracle(seed) }

const ids = ['n1', 'n2', 'n3']

/** JSON would turn the `NaN` of these commands into null, so they must fail. */
const fails = (n: number): boolean => n % 7 === 0
const list = scanMachine((numbers: number[], n: number) => void numbers.push(fails(n) ? NaN : n), [])

/**
 * A `scanMachine` under kills, cuts and frequent snapshots. Each server has a slow projection, which resumes after a
 * restart. In the end all states and projections are equal, and have what was acknowledged.
 */
export const replicatedScan: Scenario = {
  name: 'replicated scan',
  checks: ['stopped', 'backpressure', 'state', 'acknowledged'],
  run: (seed) => {
    const random = seeded(spread(seed))
    const scheduler = new VirtualScheduler()
    const network = memoryNetwork({ scheduler, random, delayMs: { min: 1, max: 20 } })
    const { say, violations } = findings()
    const options = { scheduler, random, forwardProposals: true, leaderWaitMs: 500 }

    const machines = ids.map((id) => {
      const storage = memoryStorage(ids, { scheduler, random, writeMs: 5 })
      const saved: { state: number[]; rows: number[]; position?: string } = { state: [], rows: [] }
      const save = (change: Change<number>): void => {
        if (change._tag === 'State') saved.rows = [...list.codec.decode(change.data)]
        else saved.rows.push(change.command)
        saved.position = change.position
      }
      const start = (): ScanRaft<number, number[]> => {
        const server = createWiredRaft(
          {
            ...options,
            id,
            storage,
            network: network.join(id),
            stateMachine: list,
            snapshots: { everyEntries: 12 },
          } as never,
          { warn: () => undefined },
        ) as ScanRaft<number, number[]>
        let lastRead = saved.position
        const checkPause = ({ position }: Change<number>): void => {
          if (lastRead !== saved.position) say('backpressure', `${id} reads on while its projection is busy`)
          lastRead = position
        }
        const slowSave = concatMapWithBackpressure((change: Change<number>) => timer(30, scheduler).pipe(tap(() => save(change))))
        const projection = server.changes({ after: saved.position }).pipe(tap(checkPause), slowSave).subscribe()
        server.value$.subscribe((state) => (saved.state = state))
        server.stopped$.subscribe((reason) => {
          projection.unsubscribe()
          if ('message' in reason) say('stopped', `${id}: ${reason.message}`)
        })
        server.start()
        return server
      }
      return { id, saved, start, server: start() }
    })

    const acknowledged: number[] = []
    for (let n = 1; n <= 200; n++) {
      const machine = machines[Math.floor(random() * ids.length)]!
      machine.server.propose(n).subscribe(({ _tag }) => _tag === 'Applied' && acknowledged.push(n))
      scheduler.runUntil(scheduler.now() + 25)
      if (n % 50 === 10) network.isolate(machine.id)
      if (n % 50 === 40) network.heal()
      if (n % 45 !== 0) continue
      machine.server.kill()
      machine.server = machine.start()
    }
    scheduler.runUntil(scheduler.now() + 10_000)

    const { state } = machines[0]!.saved
    for (const { id, saved, server } of machines) {
      if (String(saved.state) !== String(state) || String(saved.rows) !== String(state)) say('state', `${id} differs from n1`)
      server.kill()
    }
    for (const n of acknowledged) if (!state.includes(n)) say('acknowledged', `${n} was acknowledged and is not there`)
    return violations()
  },
}
