import type { Observable } from 'rxjs'
import { encodeResult } from '../../../../src/products/kv/resultCodec.js'
import type { KvResult } from '../../../../src/products/kv/result.js'
import { layoutOf } from '../../../../src/products/kv/image.js'
import { decodeSnapshot, encodeSnapshot } from '../../../../src/products/kv/snapshot.js'
import { commandVersion } from '../../../../src/products/kv/versions.js'
import { gateway } from '../gateway/gateway.js'
import { peersOf } from '../gateway/peers.js'
import { rebuilding } from '../gateway/rebuilding.js'
import { type KvServerOptions, kvServerOver } from '../server/kvServer.js'
import { kvStateMachine } from '../server/stateMachine.js'
import { bytes, type Codec } from '../../../wire/codec.js'
import { sameBytes } from '../../../testing/checkers/logMatching.js'
import { erased } from '../../../testing/linearizability/model.js'
import type { SimulationContext } from '../../../testing/simulate/context.js'
import type { Host, Process } from '../../../testing/simulate/process.js'
import type { Software } from '../../../testing/simulate/software.js'
import type { JudgedWorkload, WorkloadModel } from '../../../testing/simulate/workload.js'
import { LeaseJudge } from './leaseJudge.js'
import { ServiceNetwork } from './network.js'
import { isAlarmed } from '../../../../src/products/service/hashCheck/hashCheck.js'
import type { HashChecked } from '../../service/hashCheck/checking.js'
import { prefixes, type ServiceOperation } from './operation.js'
import { pairModel } from './pairModel.js'
import { ServiceClients } from './serviceClients.js'
import { waits } from './transport.js'
import { Truth } from './truth.js'
import { hashCheckMs, sessionTtls } from '../../service/simulated.js'
import type { Tuning } from '../../../server/options/options.js'
import { oneOf } from '../../../testing/simulate/random.js'

const bounds = { maxRequests: 1_024, maxWatches: 100, maxWatchBehind: 1_000, watchHeartbeatMs: 500 }

/** The key/value service as the software of a simulation: the real servers, gateways and clients. */
export const keyValueService = (): Software => {
  const truth = new Truth((command) => leases.ends(command))
  // The clients are there before the first server starts.
  let network: ServiceNetwork
  let tuning: ServiceTuning
  let leases: LeaseJudge
  let run: SimulationContext
  return {
    judged: judgedBy(truth),
    firstRelease: commandVersion,
    serve: (host) => serve(host, network, tuning, run),
    clients: (options, machines, context) => {
      const { scheduler, conditions } = context
      run = context
      tuning = drawServiceTuning(options.random)
      network = new ServiceNetwork({ scheduler, random: options.random, delayMs: conditions.calmDelayMs })
      leases = new LeaseJudge(() => context.machines.map(({ clock }) => clock.ranMs))
      return new ServiceClients(options, machines, context, { network, truth, leases, remembersKeys: remembersKeys(tuning) })
    },
  }
}

const serve = (
  { options, snapshotEvery: everyEntries, applier, gate }: Host,
  network: ServiceNetwork,
  tuning: ServiceTuning,
  run: SimulationContext,
): Process => {
  const snapshots = everyEntries === null ? {} : { snapshots: { everyEntries } }
  // The machine says which release runs there, and so which commands its server knows.
  const release = { stateMachineVersion: options.stateMachineVersion ?? 1 }
  const server = kvServerOver((raftOptions, wiring) => applier.createRaft({ ...raftOptions, ...release }, wiring, portable), {
    ...options,
    ...tuning,
    ...snapshots,
    ...formsOf(options.id),
    ...longerPieces(options),
  })
  const { raft } = server
  expectNoAlarm(server.id, server.store$, run)
  return {
    raft,
    start: () => {
      const clock = options.scheduler
      const peers = peersOf({ server, scheduler: clock, isRebuilding: rebuilding(server) })
      const endpoint = { server, gate, clock, gateway: gateway({ server, peers, scheduler: clock, ...waits, ...bounds }) }
      raft.stopped$.subscribe(() => endpoint.gateway.stop())
      server.start()
      network.open(server.id, endpoint)
    },
  }
}

/** Even the smallest store has images. One server takes only the portable form, so its leaders make copies. */
const formsOf = (id: string): Partial<KvServerOptions> => ({ imagesFromBytes: 0, ...(id === 'n3' && { state: kvStateMachine }) })

/** An image that cannot be read differs from the snapshots of the other servers. */
const portable = (snapshot: Uint8Array): Uint8Array => {
  const store = layoutOf(snapshot) === null ? null : decodeSnapshot(snapshot)
  return store?._tag === 'Right' ? encodeSnapshot(store.right) : snapshot
}

const judgedBy = (truth: Truth): JudgedWorkload => ({
  codec: bytes as Codec<unknown>,
  model: () => truth as WorkloadModel<unknown, unknown>,
  same: (a, b) => sameBytes(encodeResult(a as KvResult), encodeResult(b as KvResult)),
  operation: (command, output) => {
    const { key, input } = command as ServiceOperation
    const side = key.startsWith(prefixes[0]) ? 0 : 1
    return { key, input: input._tag === 'Txn' ? input : { _tag: 'One', side, input }, output }
  },
  linearizable: erased(pairModel),
})

/** No fault of a simulation makes replicas differ. So the run fails if any store ever says so, however briefly. */
const expectNoAlarm = (id: string, store$: Observable<HashChecked>, { observer }: SimulationContext): void =>
  void store$.subscribe(({ hashCheck }) => {
    if (isAlarmed(hashCheck))
      observer.fail('replicas that have applied the same log have the same hash', `${id} has ${JSON.stringify(hashCheck)}`)
  })

/** A history that is so short that a watch may fall behind it, in a third of the runs. */
const compactions = [null, null, { keepRevisions: 20, everyMs: 1_000 }] as const

/** What all servers of a run have in common. Each seed draws its own. */
type ServiceTuning = Required<Pick<KvServerOptions, 'sessionTtlMs' | 'compaction' | 'firstLimits' | 'hashCheckMs'>>

const drawServiceTuning = (random: () => number): ServiceTuning => ({
  sessionTtlMs: oneOf(random, sessionTtls),
  compaction: oneOf(random, compactions),
  firstLimits: {},
  hashCheckMs,
})

/** True if no idempotency key ends while its write may still be tried, however fast the clock of the leader runs. */
const remembersKeys = ({ sessionTtlMs }: ServiceTuning): boolean => sessionTtlMs === 600_000

/**
 * Snapshots with sessions are some twenty times as long as the registers' snapshots, and so are their pieces. Otherwise
 * no leader could send a whole one where servers without pre-vote end its term again and again.
 */
const longerPieces = ({ maxSnapshotChunkBytes = 1 << 20 }: Partial<Tuning>): Partial<Tuning> => ({
  maxSnapshotChunkBytes: Math.min(1 << 20, 20 * maxSnapshotChunkBytes),
})
