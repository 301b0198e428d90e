import { createRaft, memoryNetwork, utf8 } from 'rxraft'
import { nodeId, votersOnly } from 'rxraft/core'
import { bootstrap, diskStorage } from 'rxraft/node'
import { lastValueFrom } from 'rxjs'

// Once, on each server:
export const prepare = (directory: string) => {
  const configuration = votersOnly([nodeId('n1')])
  return lastValueFrom(bootstrap(directory, { id: 'n1', clusterId: 'demo', configuration }))
}

// At every start:
export const createServer = (directory: string) => {
  const storage = diskStorage(directory, { id: 'n1', clusterId: 'demo' })
  return createRaft({ id: 'n1', network: memoryNetwork().join('n1'), storage, codec: utf8 })
}
