import { expect, it } from '@jest/globals'
import { createClient, createKvServer, memoryTransport } from '../../../streams/kv.js'
import { memoryNetwork, memoryStorage } from '../../../streams/index.js'

it('a client that writes into a value does not change the store', async () => {
  const server = createKvServer({ id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(['n1']) })
  server.start()
  const client = createClient({ transport: memoryTransport([server]), endpoints: ['n1'] })
  await client.put('a', Uint8Array.of(1, 2))
  ;(await client.get('a'))!.value.fill(0)
  const again = await client.get('a')
  client.close()
  server.kill()
  expect([...again!.value]).toEqual([1, 2])
})
