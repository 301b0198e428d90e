import assert from 'node:assert/strict'
import { it } from 'node:test'
import { firstValueFrom } from 'rxjs'
import { createRaft, leaderAmong, memoryNetwork, memoryStorage } from 'rxraft'
import * as store from 'rxraft/store'
import * as testing from 'rxraft/testing'
import { kits } from './kits.mjs'
import { simulated } from './simulated.cjs'

kits(it)
it('an application is simulated', () => simulated(store, testing))

it('a server closes with a command in flight, while mock timers stand still', async ({ mock }) => {
  const server = createRaft({ id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(['n1']) })
  server.start()
  await firstValueFrom(leaderAmong([server]))
  mock.timers.enable()
  server.propose(Uint8Array.of(1))
  assert.deepEqual(await firstValueFrom(server.close()), { _tag: 'Closed' })
})
