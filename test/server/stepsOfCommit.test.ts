import { expect, it } from '@jest/globals'
import { memoryNetwork } from '../../streams/network/memory/memoryNetwork.js'
import { createRaft } from '../../streams/server/createRaft.js'
import { memoryStorage } from '../../streams/storage/memory/memoryStorage.js'
import { utf8 } from '../../streams/wire/codec.js'
import { now } from './cluster.js'
import { seededRandom } from '../virtualTime.js'
import { eventLoop } from './eventLoop.js'

it('a client that awaits each result needs twelve steps for a commit: its next command carries the news of the commit', async () => {
  const loop = eventLoop()
  const [ids, scheduler, random] = [['n1', 'n2', 'n3'], loop.clock, seededRandom(1)]
  const network = memoryNetwork({ scheduler })
  const servers = ids.map((id) =>
    createRaft({ id, network: network.join(id), storage: memoryStorage(ids), codec: utf8, scheduler, random }),
  )
  for (const server of servers) server.start()
  for (let ms = 0; ms < 2_000; ms++) {
    loop.pass(1)
    loop.turn()
  }
  const leader = servers.find(({ role$ }) => now(role$) === 'Leader')!
  let steps = 0
  for (const server of servers) server.inspect$.subscribe(() => steps++)

  const stepsAtResults: number[] = []
  const client = async (): Promise<void> => {
    for (let i = 0; i < 5; i++) {
      await leader.propose('x').result()
      stepsAtResults.push(steps)
    }
  }
  void client()
  for (let turn = 0; turn < 20; turn++) {
    loop.turn()
    await new Promise((resolve) => process.nextTick(resolve)) // The callbacks of all promises run between two turns.
  }

  expect(stepsAtResults.slice(1).map((count, i) => count - stepsAtResults[i]!)).toEqual([12, 12, 12, 12])
  expect(servers.map(({ state$ }) => now(state$)!.lastApplied)).toEqual([6, 6, 6])
})
