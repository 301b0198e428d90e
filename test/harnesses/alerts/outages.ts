import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { filter, firstValueFrom, lastValueFrom, NEVER } from 'rxjs'
import { createKvServer } from '../../../streams/products/kv/server/kvServer.js'
import { diskStorage } from '../../../streams/storage/disk/diskStorage.js'
import { spoiling } from '../../products/service/hashCheck/spoiling.js'
import type { Cluster, Setup } from './cluster.js'

export interface Outage extends Setup {
  /** Waits until all is well. Default: until every server knows a leader. */
  readonly settle?: (cluster: Cluster) => Promise<unknown>
  readonly cause: (cluster: Cluster) => Promise<unknown>
  /** How often it is scraped afterwards. Default 3. */
  readonly scrapes?: number
  /** All alerts that fire in the end. */
  readonly fires: ReadonlyArray<string>
  /** When that is. Default: when the slowest rule has waited its time. */
  readonly afterSeconds?: number
}

/** Enough for a follower to be silent for more than 30 seconds. */
const long = 9

const leaderOf = async (cluster: Cluster): Promise<string> => (await cluster.until(1, 'rxraft_role{role="Leader"}', 1))[0]!

const followersOf = async (cluster: Cluster): Promise<ReadonlyArray<string>> => {
  const leader = await leaderOf(cluster)
  return cluster.ids.filter((id) => id !== leader)
}

const shard = 'rxraft_has_leader{group="2"}'
const sharded = {
  size: 5,
  flags: ['--shards', '/users/'],
  settle: async (cluster: Cluster) => {
    await cluster.until(3, shard, 1)
    await cluster.until(3, 'rxraft_has_leader', 1)
  },
}

/** Opens one more connection than an address may have. */
const crowd = (of: 'http' | 'etcd'): Outage => ({
  size: 1,
  cause: async (cluster) => {
    const sockets = []
    for (let i = 0; i < 2_100; i++) {
      const socket = connect(cluster.port('n1', of), '127.0.0.1')
      await new Promise((resolve) => socket.on('connect', resolve).on('error', resolve))
      sockets.push(socket)
    }
    await cluster.scrape()
    for (const socket of sockets) socket.destroy()
  },
  fires: ['ClientConnectionsRefused'],
  afterSeconds: 60,
})

/** At a signal, the only thread for files waits for a pipe without a writer. So no write of the server ends. */
const hangingDisk = `import { open } from 'node:fs'; process.on('SIGUSR2', () => open('pipe', 'r', () => undefined))`
const withHangingDisk = { UV_THREADPOOL_SIZE: '1', NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(hangingDisk)}` }

const apps = {
  size: 3,
  isApp: true,
  settle: async (cluster: Cluster) => {
    await cluster.until(3, 'rxraft_failure_tolerance', 1)
    await cluster.until(3, 'rxraft_ready', 1)
  },
} as const

export const outages: Readonly<Record<string, Outage>> = {
  'all-down': { size: 3, cause: (cluster) => cluster.kill(), fires: ['ClusterDown'] },
  'majority-down': { size: 3, cause: (cluster) => cluster.kill(['n1', 'n2']), fires: ['NoLeader', 'ServerDown'] },
  'follower-down': {
    size: 3,
    cause: async (cluster) => {
      await cluster.kill((await followersOf(cluster)).slice(0, 1))
      writeFileSync(join(cluster.cwd, 'keys'), Array.from({ length: 11_000 }, (_, i) => `k${i}\n`).join(''))
      await cluster.rxraft('load', 'keys')
    },
    scrapes: long,
    fires: ['FollowerFallsBehind', 'ServerDown', 'ServerUnreachable'],
  },
  'shard-without-majority': {
    ...sharded,
    cause: async (cluster) => {
      const ofRoot = await cluster.having('rxraft_has_leader', 1)
      const replicas = await cluster.having(shard, 1)
      await cluster.kill(replicas.toSorted((a, b) => Number(ofRoot.includes(a)) - Number(ofRoot.includes(b))).slice(0, 2))
    },
    scrapes: long,
    fires: ['NoLeader', 'ServerDown', 'ServerUnreachable'],
  },
  'shard-down': {
    ...sharded,
    cause: async (cluster) => cluster.kill(await cluster.having(shard, 1)),
    fires: ['NoLeader', 'ServerDown', 'ShardDown'],
  },
  'disk-hangs': {
    size: 3,
    env: withHangingDisk,
    cause: async (cluster) => {
      execFileSync('mkfifo', [join(cluster.cwd, 'pipe')])
      cluster.running.get((await followersOf(cluster))[0]!)!.child.kill('SIGUSR2')
      for (const key of ['a', 'b', 'c']) await cluster.put(await leaderOf(cluster), key, '1')
    },
    scrapes: 4,
    fires: ['DiskHangs'],
  },
  'quota-reached': {
    size: 1,
    flags: ['--quota-bytes', '2000000', '--state', 'disk'],
    cause: async (cluster) => {
      await cluster.rxraft('put', 'first', '1')
      await Promise.all(['a', 'b', 'c'].map((key) => cluster.put('n1', key, 'x'.repeat(1_000_000))))
      await cluster.until(1, 'rxraft_kv_disk_alarms', 1)
    },
    fires: ['DiskNearlyFull'],
  },
  'replica-differs': {
    size: 3,
    flags: ['--hash-check-ms', '500'],
    cause: async (cluster) => {
      for (const value of ['spoil n3', 'b', 'c']) await cluster.put('n3', value[0]!, value)
      await cluster.until(3, 'rxraft_kv_keys', 3)
      await cluster.running.get('n3')!.kill('SIGTERM')
      const storage = diskStorage(join(cluster.cwd, 'n3'))
      const server = createKvServer({ id: 'n3', network: () => NEVER, storage, state: spoiling('n3') })
      server.start()
      await firstValueFrom(server.store$.pipe(filter(({ revision }) => revision > 1)))
      await lastValueFrom(server.shrink())
      await lastValueFrom(server.close())
      cluster.start('n3')
      await cluster.until(1, 'rxraft_kv_outvoted', 1)
    },
    fires: ['ReplicaOutvoted', 'ReplicasDiffer'],
  },
  'leader-changes': {
    size: 3,
    cause: async (cluster) => {
      for (let i = 0; i < 7; i++) await cluster.rxraft('transfer')
    },
    fires: ['LeaderChangesOften'],
  },
  'wrong-secret': {
    size: 3,
    env: { RXRAFT_SECRET: 'a'.repeat(32) },
    cause: async (cluster) => {
      const [follower] = await followersOf(cluster)
      await cluster.kill([follower!])
      cluster.start(follower!, { RXRAFT_SECRET: 'b'.repeat(32) })
    },
    scrapes: long,
    fires: ['PeerMessagesRejected', 'ServerUnreachable'],
  },
  'too-many-http-clients': crowd('http'),
  'too-many-etcd-clients': crowd('etcd'),
  'app-replica-down': {
    ...apps,
    cause: async (cluster) => cluster.kill((await followersOf(cluster)).slice(0, 1)),
    scrapes: long,
    fires: ['NoFailureTolerance', 'ServerDown', 'ServerUnreachable'],
  },
  'app-majority-down': {
    ...apps,
    cause: (cluster) => cluster.kill(['n1', 'n2']),
    fires: ['NoFailureTolerance', 'NoLeader', 'ReplicaNotReady', 'ServerDown'],
  },
  'app-disks-hang': {
    ...apps,
    env: withHangingDisk,
    cause: async (cluster) => {
      execFileSync('mkfifo', [join(cluster.cwd, 'pipe')])
      for (const id of await followersOf(cluster)) cluster.running.get(id)!.child.kill('SIGUSR2')
      await cluster.atReplicas('dispatch', 'note/written', '"waits"')
    },
    scrapes: 4,
    fires: ['DiskHangs', 'NoCommits', 'NoFailureTolerance', 'ReplicaUnwell'],
  },
  'app-state-nearly-full': {
    ...apps,
    cause: (cluster) => cluster.atReplicas('dispatch', 'note/written', JSON.stringify('x'.repeat(9_000))),
    fires: ['StateNearlyFull'],
  },
  'app-reducer-throws': {
    ...apps,
    cause: (cluster) => cluster.atReplicas('dispatch', 'note/decoded', '"%"'),
    fires: ['ReducerThrows'],
  },
  'scan-reducer-throws': {
    ...apps,
    isScan: true,
    cause: (cluster) => cluster.put('n1', 'note', '%'),
    fires: ['ReducerThrows'],
  },
  'app-clock-wrong': {
    ...apps,
    cause: async (cluster) => {
      await cluster.kill(['n3'])
      cluster.start('n3', { CLOCK_ERROR_MS: '3600000' })
      await cluster.until(3, 'rxraft_ready', 1)
    },
    fires: ['ClockWrong'],
  },
  'app-job-hangs': {
    ...apps,
    env: { HOUR_MS: '3000' },
    cause: (cluster) => cluster.atReplicas('dispatch', 'note/written', '"hang"'),
    fires: ['JobHangs'],
  },
  'app-backups-end': {
    ...apps,
    cause: (cluster) => cluster.atReplicas('backup', 'last.backup'),
    afterSeconds: 27 * 3_600,
    fires: ['BackupMissing'],
  },
  'app-archive-fails': {
    ...apps,
    cause: async (cluster) => {
      await cluster.kill(['n3'])
      cluster.start('n3', { SINK_ERROR: 'Access denied' })
      await cluster.until(3, 'rxraft_ready', 1)
    },
    afterSeconds: 27 * 3_600,
    fires: ['ArchiveFailing'],
  },
  'app-all-down': { ...apps, cause: (cluster) => cluster.kill(), fires: ['ClusterDown'] },
}
