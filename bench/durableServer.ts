import { firstValueFrom, lastValueFrom } from 'rxjs'
import { createRaft, type Raft } from '../streams/index.js'
import { nodeId, votersOnly } from '../streams/core.js'
import { bootstrap, diskStorage, openRaft, tcpNetwork } from '../streams/node.js'
import { readIdentity } from '../streams/storage/disk/identity.js'
import { proposeAll } from './memory.js'
import { perSecond } from './measure.js'

/** The parent's task for a server: if it leads, propose `total` commands of 256 bytes, `concurrency` at a time. */
export interface Task {
  readonly concurrency: number
  readonly total: number
}

/** The function that makes the server, with its default settings. */
export type Maker = 'createRaft' | 'openRaft'

const [id, directory, ports, , maker] = process.argv.slice(2) as [string, string, string, string, Maker]
const peers = JSON.parse(ports) as Record<string, number>

const created = async (): Promise<Raft> => {
  const configuration = votersOnly(Object.keys(peers).map(nodeId))
  await lastValueFrom(bootstrap(directory, { id, clusterId: 'bench', configuration }))
  const { incarnation } = await firstValueFrom(readIdentity(directory))
  const addresses = Object.fromEntries(Object.entries(peers).map(([peer, port]) => [peer, { host: '127.0.0.1', port }]))
  const network = tcpNetwork({ id, clusterId: 'bench', incarnation, listen: addresses[id]!, peers: addresses })
  const raft = createRaft<Uint8Array, unknown>({ id, storage: diskStorage(directory), network })
  raft.start()
  return raft
}

const opened = (): Promise<Raft> => {
  const addresses = Object.entries(peers).map(([peer, port]) => `${peer}=127.0.0.1:${port}`)
  return openRaft<Uint8Array, unknown>({ id, peers: addresses.join(), data: directory, log: null })
}

const server = await (maker === 'openRaft' ? opened() : created())
server.role$.subscribe((role) => process.send?.({ role }))
server.stopped$.subscribe((why) => process.send?.({ why }))

const command = new Uint8Array(256).fill(7)
process.on('message', ({ concurrency, total }: Task) => {
  void perSecond((n) => proposeAll(server, command, concurrency, n), total, 3).then((rate) => process.send?.({ rate }))
})
process.on('disconnect', () => process.exit(0))
