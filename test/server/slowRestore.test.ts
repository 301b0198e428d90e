import { expect, it } from '@jest/globals'
import { EMPTY, of, Subject } from 'rxjs'
import { noMembers } from '../../src/raft/state/configuration.js'
import { createRaft, memoryNetwork, memoryStorage } from '../../streams/index.js'
import type { AppliedCommand, OpenStateMachine } from '../../streams/stateMachine/durableStateMachine.js'
import { VirtualScheduler } from '../../streams/base/time/heapScheduler.js'
import { seededRandom } from '../virtualTime.js'

it('a new server that reads its snapshot for long gets no second one, and becomes a voter', async () => {
  const scheduler = new VirtualScheduler()
  const network = memoryNetwork({ scheduler, random: seededRandom(1), delayMs: { min: 1, max: 5 } })
  const read$ = new Subject<never>()
  let copies = 0
  const start = (id: string, storage: ReturnType<typeof memoryStorage>) => {
    let applied: AppliedCommand | null = null
    const state: OpenStateMachine = {
      applied: () => applied,
      apply: (commands) => of(commands.map((command) => (applied = command))),
      sync: () => EMPTY,
      read: () => [Uint8Array.of(++copies)],
      replace: () => read$,
    }
    const tuning = {
      scheduler,
      random: seededRandom(2),
      snapshots: { everyEntries: 10 },
      maxUnapplied: 20,
      maxEntriesPerMessage: 5,
      catchUpTimeoutMs: 1_000,
    }
    const server = createRaft({ id, network: network.join(id), storage, stateMachine: { open: () => of(state) }, ...tuning })
    server.start()
    return server
  }
  const leader = start('n1', memoryStorage(['n1']))
  const writeFor = async (seconds: number) => {
    for (let i = 0; i < 10 * seconds; i++) {
      leader.propose(Uint8Array.of(i))
      scheduler.runUntil(scheduler.now() + 100)
      await new Promise(setImmediate)
    }
  }
  await writeFor(6)
  start('n2', memoryStorage(noMembers))
  let stage = ''
  leader.changeMembership({ add: ['n2'] }).subscribe(({ _tag }) => (stage = _tag))
  await writeFor(10)
  expect([stage, copies]).toEqual(['CatchingUp', 1])
  read$.complete()
  await writeFor(2)
  expect([stage, copies]).toEqual(['Committed', 1])
})
