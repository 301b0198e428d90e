import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { firstValueFrom } from 'rxjs'
import { nodeId, votersOnly } from '../streams/core.js'
import { createRaft, leaderAmong, memoryNetwork, memoryStorage, type Raft, type Storage } from '../streams/index.js'
import { bootstrap, diskStorage } from '../streams/node.js'
import { proposeAll } from './memory.js'
import { keepUnderWay, perSecond } from './measure.js'

const ids = ['n1', 'n2', 'n3']
const clients = 64

type Consistency = 'linearizable' | 'lease'

/** On a machine with other work, this process can wait for longer than a default election timeout. */
const patient = { electionTimeoutMs: { min: 2_000, max: 4_000 } }

/** Reads `total` times. Each client begins its next read when the last one is answered. */
const readAll = (server: Raft, total: number, consistency: Consistency): Promise<void> =>
  keepUnderWay(clients, total, (done, failed) => () => {
    server.readIndex({ consistency }).subscribe({ next: () => queueMicrotask(done), error: failed })
  })

/**
 * Reads per second of three servers in this process, for each kind of read and server. Beside it: commands of the same
 * clients in the log.
 */
const rates = async (storageOf: (id: string) => Storage, reads: number, commands: number): Promise<Record<string, number>> => {
  const network = memoryNetwork()
  const servers = ids.map((id) =>
    createRaft<Uint8Array, unknown>({
      id,
      network: network.join(id),
      storage: storageOf(id),
      leases: { maxClockDrift: 0.1 },
      ...patient,
    }),
  )
  for (const server of servers) server.start()
  const leader = await firstValueFrom(leaderAmong(servers))
  const follower = servers.find((server) => server !== leader)!
  const command = new Uint8Array(16)
  const figures = {
    throughTheLog: await perSecond((n) => proposeAll(leader, command, clients, n), commands),
    atTheLeader: await perSecond((n) => readAll(leader, n, 'linearizable'), reads),
    atAFollower: await perSecond((n) => readAll(follower, n, 'linearizable'), reads),
    withALease: await perSecond((n) => readAll(leader, n, 'lease'), reads),
  }
  for (const server of servers) await server.close()
  return figures
}

/** With disks in memory, and with real ones: a command waits for the disk, and a read does not. */
export const reads = async (): Promise<Readonly<Record<'memory' | 'disk', Record<string, number>>>> => {
  const memory = await rates(() => memoryStorage(ids), 200_000, 200_000)
  const directory = mkdtempSync(join(tmpdir(), 'rxraft-reads-'))
  try {
    for (const id of ids)
      await firstValueFrom(bootstrap(join(directory, id), { id, clusterId: 'bench', configuration: votersOnly(ids.map(nodeId)) }), {
        defaultValue: null,
      })
    return { memory, disk: await rates((id) => diskStorage(join(directory, id)), 200_000, 20_000) }
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
}
