import { concatMap, map, NEVER, of, timer } from 'rxjs'
import { present } from '../../streams/base/rx/present.js'
import { memoryStorage, type RaftOptions, type StateMachine, utf8 } from '../../streams/index.js'
import { createWiredRaft } from '../../streams/server/createRaft.js'
import { virtualTime } from '../virtualTime.js'

/** Three servers, of which n1 leads. `delayMs` is the time that a state machine takes for a command. */
export const withSlowMachines = (
  delayMs: (id: string, command: string) => number,
  optionsOf: (given: RaftOptions<string, null>) => Partial<RaftOptions<string, null>> = () => ({}),
  ids = ['n1', 'n2', 'n3'],
) => {
  const { scheduler, network, run: pass } = virtualTime(() => 0, { delayMs: { min: 1, max: 1 } })
  const warnings: string[] = []
  const leaders: string[] = []
  const after = (ms: number) => (ms === Infinity ? NEVER : ms === 0 ? of(0) : timer(ms, scheduler))
  const servers = ids.map((id, i) => {
    const stateMachine: StateMachine<string, null> = (apply$) =>
      apply$.pipe(concatMap(({ index, command }) => after(delayMs(id, command)).pipe(map(() => ({ index, result: null })))))
    const parts = { id, network: network.join(id), storage: memoryStorage(ids), scheduler, codec: utf8, stateMachine }
    const warn = (message: string) => warnings.push(`${id}: ${message}`)
    const server = createWiredRaft<string, null>(
      { ...parts, random: () => 0, electionPriority: Math.max(0, 100 - 50 * i), ...optionsOf(parts) },
      { warn },
    )
    server.role$.subscribe((role) => role === 'Leader' && leaders.push(id))
    server.start()
    return server
  })
  const propose = (command: string) => servers.find(({ role$ }) => present(role$) === 'Leader')!.propose(command)
  pass(2_000)
  return { scheduler, network, servers, warnings, leaders, pass, propose }
}
