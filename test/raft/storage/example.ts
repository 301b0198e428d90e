import { createRaft, memoryNetwork, utf8 } from 'rxraft'
import { nodeId, votersOnly } from 'rxraft/core'
import { bootstrap, diskStorage } from 'rxraft/node'
import { lastValueFrom } from 'rxjs'

export const firstDayAndSecond = async (directory: string): Promise<ReadonlyArray<string>> => {
  // Once, on each server:
  const configuration = votersOnly([nodeId('n1')])
  await lastValueFrom(bootstrap(directory, { id: 'n1', clusterId: 'demo', configuration }))

  // At every start:
  const start = () => {
    const storage = diskStorage(directory, { id: 'n1', clusterId: 'demo' })
    const network = memoryNetwork().join('n1')
    const server = createRaft({ id: 'n1', network, storage, codec: utf8 })
    server.start()
    return server
  }
  const seen: string[] = []
  for (const day of ['first', 'second']) {
    const server = start()
    for await (const role of server.role$) if (role === 'Leader') break
    server.propose(`the ${day} day`)
    for await (const { command } of server.applyFrom(1)) {
      seen.push(command)
      if (command === `the ${day} day`) break
    }
    await lastValueFrom(server.close())
  }
  return seen // the first day, the first day, the second day
}
