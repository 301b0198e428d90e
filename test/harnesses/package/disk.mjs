import { mkdtempSync } from 'node:fs'
import { lastValueFrom } from 'rxjs'
import { nodeId, votersOnly } from 'rxraft/core'
import { createClient, createKvServer, memoryTransport } from 'rxraft/kv'
import { bootstrap, diskState, diskStorage, tcpNetwork } from 'rxraft/node'

/* A server with its state on disk appends to a key. Then it starts again, appends, and prints the value. */

const [id, clusterId, data] = ['n1', 'disk', mkdtempSync('data-')]
await lastValueFrom(bootstrap(data, { id, clusterId, configuration: votersOnly([nodeId(id)]) }))

const append = async (text) => {
  const network = tcpNetwork({ id, clusterId, listen: { host: '127.0.0.1', port: 0 }, peers: {} })
  const server = createKvServer({ id, network, storage: diskStorage(data), state: diskState() })
  const watching = server.raft.stopped$.subscribe(({ message }) => {
    console.error(message)
    process.exit(1)
  })
  server.start()
  const client = createClient({ transport: memoryTransport([server]), endpoints: [id] })
  await client.append('key', text)
  const { value } = await client.get('key')
  watching.unsubscribe()
  client.close()
  await lastValueFrom(server.close(), { defaultValue: null })
  return value
}

await append('on ')
console.log(Buffer.from(await append('disk')).toString())
