import { expect, it } from '@jest/globals'
import { layoutOf } from '../../../../src/products/kv/image.js'
import { anonymous, key } from '../../../../src/products/kv/index.js'
import { digest } from '../../../../src/products/kv/snapshot.js'
import { type Incarnation, nodeId } from '../../../../src/raft/ids.js'
import type { KvServer, KvServerOptions } from '../../../../streams/products/kv/server/kvServer.js'
import { kvStateMachine } from '../../../../streams/products/kv/server/stateMachine.js'
import { seeded } from '../../../../streams/testing/random.js'
import { directoryDisk } from '../../../../streams/testing/simulate/directoryDisk.js'
import { Gate } from '../../../../streams/testing/simulate/gate.js'
import type { DiskFaults } from '../../../../streams/testing/simulate/machineDisk.js'
import { ids, virtualCluster } from './cluster.js'

/** The time of simulated disks. Each call to a disk is one action. */
class WatchedGate extends Gate {
  onCall = (): void => undefined

  override schedule: Gate['schedule'] = (work, delay, state) => {
    this.onCall()
    return super.schedule(work, delay, state)
  }
}

/** Three servers on the data directories of the simulator. n3 is down, and lacks all keys. */
const clusterFor = (form: string, onCrash: DiskFaults['onCrash'], built: (server: KvServer) => void) => {
  const own = new Map<string, Partial<KvServerOptions>>()
  const cluster = virtualCluster(1, { imagesFromBytes: 0, maxSnapshotChunkBytes: 1_000 }, built, (id) => own.get(id) ?? {})
  const gate = new WatchedGate(cluster.scheduler)
  for (const [i, id] of ids.entries()) {
    const owner = { id: nodeId(id), incarnation: `${i + 1}`.repeat(32) as Incarnation, members: ids.map(nodeId) }
    const storage = directoryDisk(owner, gate, seeded(i), { onCrash })
    own.set(id, { storage, ...(form === 'portable' && id === 'n3' && { state: kvStateMachine }) })
  }
  cluster.renew()
  cluster.run(1_000)
  cluster.crash('n3')
  cluster.run(1_000)
  for (const bytes of [3, 30, 1_100]) {
    const command = { _tag: 'Put', key: key(`k${bytes}`), value: new Uint8Array(bytes), prevKv: false } as const
    cluster.leader().submit({ caller: anonymous, command })
  }
  cluster.run(100)
  return { cluster, gate }
}

/** Two servers take images, and feed n3. All crash during one call to a disk. False if there are fewer calls. */
const feedsAfterCrash = (form: string, onCrash: DiskFaults['onCrash'], crashAt: number): boolean => {
  const forms = new Set<string>()
  const { cluster, gate } = clusterFor(form, onCrash, ({ raft }) =>
    raft.inspect$.subscribe(({ event }) => {
      if (event._tag === 'ChunkRead' && event.offset === 0) forms.add(layoutOf(event.data) ?? 'portable')
    }),
  )
  const expected = digest(cluster.leader().store())
  const restartAll = (): void => {
    ids.forEach(cluster.crash)
    ids.forEach(cluster.start)
  }
  let calls = 0
  gate.onCall = () => {
    if (calls++ === crashAt) cluster.scheduler.schedule(restartAll)
  }
  for (const server of cluster.servers()) server.shrink().subscribe()
  cluster.start('n3')
  const isFed = (): boolean => cluster.servers().every((server) => server.store().keys.size === 3)
  for (let ms = 0; ms < 10_000 && !isFed(); ms += 100) cluster.run(100)
  expect([crashAt, ...cluster.servers().map((server) => digest(server.store()))]).toEqual([crashAt, expected, expected, expected])
  if (calls <= crashAt) expect([...forms]).toEqual([form])
  return calls > crashAt
}

it.each([
  { form: 'blocks 1', onCrash: 'lost' },
  { form: 'portable', onCrash: 'torn' },
] as const)('a follower gets the form $form, if the power fails at any call to a disk and writes are $onCrash', ({ form, onCrash }) => {
  let call = 0
  while (feedsAfterCrash(form, onCrash, call)) call++
  expect(call).toBeGreaterThan(50)
})
