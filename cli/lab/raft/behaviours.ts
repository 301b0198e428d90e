import type { Behaviour, LabMetrics } from '../behaviour.js'
import type { Script } from '../script.js'
import * as agreement from './agreement.js'
import { churn } from './churn.js'
import * as elections from './elections.js'
import { Lab } from './lab.js'
import * as persistence from './persistence.js'
import * as snapshots from './snapshots.js'

const metrics = (seconds: number, rpcs: number, bytes: number, commits: number): LabMetrics => ({ seconds, rpcs, bytes, commits })

interface Options {
  readonly reliable?: boolean
  readonly snapshots?: boolean
  readonly limits?: Behaviour['limits']
  /** If it is not that of the part. */
  readonly section?: string
}

/** A behaviour of a Raft: a script for a `Lab`. */
export const raftBehaviour =
  (part: string, sectionOfPart: string) =>
  (
    name: string,
    title: string,
    servers: number,
    script: (lab: Lab) => Script,
    handout: LabMetrics | null,
    { reliable = true, snapshots = part === '3D', limits = ['bytes'], section = sectionOfPart }: Options = {},
  ): Behaviour => ({
    name,
    part,
    section,
    title,
    servers,
    begin: (setting) => {
      const cluster = new Lab(setting, { servers, reliable, snapshots })
      return { cluster, script: script(cluster) }
    },
    handout,
    limits,
  })

const a = raftBehaviour('3A', '§5.2')
const b = raftBehaviour('3B', '§5.3')
const c = raftBehaviour('3C', '§5.5')
const d = raftBehaviour('3D', '§7')
const economical: Options = { limits: ['rpcs', 'bytes'] }
const unreliable: Options = { reliable: false }
const figure8: Options = { section: '§5.4.2' }

/** The behaviours of a Raft in the lab's order, each with the handout's line. */
export const raftBehaviours: ReadonlyArray<Behaviour> = [
  a('InitialElection', 'initial election', 3, elections.initialElection, metrics(3.5, 58, 16_840, 0)),
  a('ReElection', 'election after network failure', 3, elections.reElection, metrics(5.4, 118, 25_269, 0)),
  a('ManyElections', 'multiple elections', 7, elections.manyElections, metrics(7.3, 624, 138_014, 0)),

  b('BasicAgree', 'basic agreement', 3, agreement.basicAgree, metrics(0.9, 16, 4_572, 3), economical),
  b('RPCBytes', 'RPC byte count', 3, agreement.rpcBytes, metrics(1.7, 48, 114_536, 11), economical),
  b('FollowerFailure', 'progressive failure of followers', 3, agreement.followerFailure, null),
  b('LeaderFailure', 'failure of leaders', 3, agreement.leaderFailure, null),
  b('FailAgree', 'agreement after follower reconnects', 3, agreement.failAgree, metrics(3.6, 78, 22_131, 7)),
  b('FailNoAgree', 'no agreement if too many followers disconnect', 5, agreement.failNoAgree, metrics(3.8, 172, 40_935, 3)),
  b('ConcurrentStarts', 'concurrent Start()s', 3, agreement.concurrentStarts, metrics(1.1, 24, 7_379, 6), economical),
  b('Rejoin', 'rejoin of partitioned leader', 3, agreement.rejoin, metrics(5.1, 152, 37_021, 4)),
  b(
    'Backup',
    'leader backs up quickly over incorrect follower logs',
    5,
    agreement.backup,
    metrics(17.2, 2_080, 1_587_388, 102),
    economical,
  ),
  b('Count', "RPC counts aren't too high", 3, agreement.count, metrics(2.2, 60, 20_119, 12), economical),

  c('Persist1', 'basic persistence', 3, persistence.persist1, metrics(5, 86, 22_849, 6)),
  c('Persist2', 'more persistence', 5, persistence.persist2, metrics(17.6, 952, 218_854, 16)),
  c('Persist3', 'partitioned leader and one follower crash, leader restarts', 3, persistence.persist3, metrics(2, 34, 8_937, 4)),
  c('Figure8', 'Figure 8', 5, persistence.figure8, metrics(31.2, 580, 130_675, 32), figure8),
  c('UnreliableAgree', 'unreliable agreement', 5, persistence.unreliableAgree, metrics(1.7, 1_044, 366_392, 246), unreliable),
  c('Figure8Unreliable', 'Figure 8 (unreliable)', 5, persistence.figure8Unreliable, metrics(33.6, 10_700, 33_695_245, 308), {
    ...unreliable,
    ...figure8,
  }),
  c('ReliableChurn', 'churn', 5, churn, metrics(16.1, 8_864, 44_771_259, 1_544), { limits: [] }),
  c('UnreliableChurn', 'unreliable churn', 5, churn, metrics(16.5, 4_220, 6_414_632, 906), { ...unreliable, limits: [] }),

  d('SnapshotBasic', 'snapshots basic', 3, snapshots.snapshotBasic, metrics(11.6, 176, 61_716, 192)),
  d('SnapshotInstall', 'install snapshots (disconnect)', 3, snapshots.snapshotInstall, metrics(64.2, 878, 320_610, 336)),
  d(
    'SnapshotInstallUnreliable',
    'install snapshots (disconnect+unreliable)',
    3,
    snapshots.snapshotInstall,
    metrics(81.1, 1_059, 375_850, 341),
    unreliable,
  ),
  d('SnapshotInstallCrash', 'install snapshots (crash)', 3, snapshots.snapshotInstallCrash, metrics(53.5, 601, 256_638, 339)),
  d(
    'SnapshotInstallUnCrash',
    'install snapshots (unreliable+crash)',
    3,
    snapshots.snapshotInstallCrash,
    metrics(63.5, 687, 288_294, 336),
    unreliable,
  ),
  d('SnapshotAllCrash', 'crash and restart all servers', 3, snapshots.snapshotAllCrash, metrics(19.5, 268, 81_352, 58)),
  d('SnapshotInit', 'snapshot initialization after crash', 3, snapshots.snapshotInit, null),
]
