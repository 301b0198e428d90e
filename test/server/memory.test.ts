import { expect, it } from '@jest/globals'
import { map, of } from 'rxjs'
import { logIndex } from '../../src/raft/ids.js'
import type { Log } from '../../src/raft/state/log.js'
import { bytes } from '../../streams/wire/codec.js'
import { createRaft } from '../../streams/server/createRaft.js'
import { VirtualScheduler } from '../../streams/base/time/heapScheduler.js'
import { memoryNetwork } from '../../streams/network/memory/memoryNetwork.js'
import { memoryStorage } from '../../streams/storage/memory/memoryStorage.js'
import { collect, collectUntil } from '../collector.js'
import { now } from './cluster.js'

it('commands that the log has dropped are freed', async () => {
  const scheduler = new VirtualScheduler()
  const everyEntries = 3_000 // This is not a multiple of the log's chunk length.
  let last = logIndex(0)
  const commands: WeakRef<Uint8Array>[] = []
  const server = createRaft({
    id: 'n1',
    network: memoryNetwork({ scheduler }).join('n1'),
    storage: memoryStorage(['n1']),
    scheduler,
    random: () => 0,
    codec: bytes,
    // The log has a copy of each command, and applies that one.
    stateMachine: (msg$) =>
      msg$.pipe(map(({ index, command }) => ({ index: (last = index), result: commands.push(new WeakRef(command)) }))),
    snapshots: { everyEntries, take: () => of({ index: last, data: new Uint8Array(1) }) },
  })
  const run = (): void => scheduler.runUntil(scheduler.now() + 1_000)
  const propose = (count: number): void => {
    for (let i = 0; i < count; i++) server.propose(new Uint8Array(100))
    run()
  }
  const alive = (): number => commands.filter((command) => command.deref() !== undefined).length

  server.start()
  run()
  propose(2_000)
  await collect()
  expect(alive()).toBe(2_000)

  const held: { log?: Log } = { log: now(server.state$)!.log }
  propose(1_000)
  scheduler.runUntil(scheduler.now() + 60_000) // The snapshot waits.
  expect(now(server.state$)!.log).toMatchObject({ base: { index: 3_001 }, bytes: 0 })
  await collect()
  expect(alive()).toBeGreaterThanOrEqual(2_000)
  expect(held.log?.lastIndex).toBe(2_001)

  delete held.log
  propose(10)
  await collectUntil(() => alive() === 10)
  expect(alive()).toBe(10)
})
