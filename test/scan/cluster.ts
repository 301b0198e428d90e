import type { Declined, Threw } from '../../streams/server/scanRaft.js'
import type { ProposalProgress } from '../../streams/sinks/proposal.js'
import { map, mergeMap, of, timer } from 'rxjs'
import { logIndex, nodeId, term } from '../../src/raft/ids.js'
import { votersOnly } from '../../src/raft/state/configuration.js'
import { commandEntry } from '../../src/raft/state/entry.js'
import { createRaft, json, memoryStorage, type scanMachine, type ScanServer } from '../../streams/index.js'
import { Conditions } from '../../streams/server/life/conditions.js'
import { reporting } from '../../streams/server/members/reports.js'
import { newestVersion } from '../../src/raft/state/version.js'
import { createWiredRaft } from '../../streams/server/createRaft.js'
import type { MemoryNetworkOptions } from '../../streams/network/memory/options.js'
import type { Network } from '../../streams/network/network.js'
import { seeded } from '../../streams/testing/random.js'
import { Gate } from '../../streams/testing/simulate/gate.js'
import { virtualTime } from '../virtualTime.js'
import { persist } from '../raft/servers.js'
import { now } from '../server/cluster.js'

export type Server = ScanServer<unknown, unknown, unknown, unknown, unknown>
/** The last event of a proposal, also if that is its error. */
export type ScanEnding = ProposalProgress | Declined<unknown> | Threw

export const ids = ['n1', 'n2', 'n3']

export type Create = (options: { readonly network: Network; readonly logWarning: (message: string) => void }) => Server
/** Former releases read their log from the options. A snapshot does not wait, so that a few commands cause one. */
export const thisRelease: Create = ({ logWarning: warn, ...options }) =>
  createWiredRaft(options as never, { warn, compactsAtOnce: true }) as Server

/** A server whose snapshots wait, as those of `createRaft` do. */
export const withWaitingSnapshots: Create = ({ logWarning: warn, ...options }) => createWiredRaft(options as never, { warn }) as Server

/** A server that hands over by conditions and reports, as with `openRaft`. */
export const asReplica =
  (conditions = new Conditions()): Create =>
  ({ logWarning: warn, ...options }) =>
    createWiredRaft(options as never, { warn, conditions, compactsAtOnce: true, handOver: { reporting: reporting() } }) as Server

/** This build, or the build of a former release. */
export interface Library {
  readonly createRaft: typeof createRaft
  readonly scanMachine: typeof scanMachine
}

export const createOf = (build: Library, isReplica = false): Create => {
  if (build.createRaft !== createRaft) return build.createRaft as unknown as Create
  return isReplica ? asReplica() : thisRelease
}

/** Three processes in virtual time. `block` stalls the process whose code calls it, while the others go on. */
export const scanCluster = ({
  seed = 1,
  version = newestVersion,
  ...faults
}: { seed?: number; version?: number } & MemoryNetworkOptions = {}) => {
  const { scheduler, random, network, run } = virtualTime(seeded(seed), { delayMs: { min: 1, max: 5 }, tellsEnds: true, ...faults })
  const warnings: string[] = []
  const stops: string[] = []
  const servers: Server[] = []
  let diskCount = 0
  const newDisk = (voters: ReadonlyArray<string>) =>
    memoryStorage(
      { ...votersOnly(voters.map(nodeId)), version },
      { scheduler, writeMs: 1, incarnation: String(++diskCount).padStart(32, '0') },
    )
  const disks = ids.map(() => newDisk(ids))
  const gates = ids.map(() => new Gate(scheduler))
  const blockedUntil = ids.map(() => 0)
  const wallNow = (i: number) => Math.max(scheduler.now(), blockedUntil[i]!)

  const block = (i: number, ms: number) => {
    gates[i]!.stopUntil((blockedUntil[i] = wallNow(i) + ms))
    network.hold(ids[i]!)
    gates[i]!.schedule(() => network.release(ids[i]!))
  }
  const start = (i: number, options: object, create = thisRelease) => {
    servers[i]?.kill()
    const id = ids[i]!
    const clock = Object.assign(gates[i]!, { wallNow: () => wallNow(i) })
    const logWarning = (message: string) => warnings.push(`${id}: ${message}`)
    const port = network.join(id)
    // A message leaves when its sender's block has ended.
    const delayed: Network = (message$, user) =>
      port(message$.pipe(mergeMap((one) => (clock.isStopped ? timer(0, clock).pipe(map(() => one)) : of(one)))), user)
    const parts = { id, network: delayed, storage: disks[i], scheduler: clock, random, logWarning }
    const all = { ...parts, forwardProposals: true, electionPriority: i === 0 ? 100 : 50, ...options }
    const server = (servers[i] = create(all))
    server.stopped$.subscribe((reason) => 'message' in reason && stops.push(`${id}: ${reason.message}`))
    server.start()
    return server
  }
  const leader = () => servers.find(({ role$, stopped$ }) => now(role$) === 'Leader' && now(stopped$) === undefined)
  return {
    ...{ scheduler, random, network, servers, disks, warnings, stops, run, block, start, leader },
    /** Writes committed commands without outcomes to every disk, as a leader of 0.5.0 did. No server may run. */
    writeWithoutOutcomes: (commands: ReadonlyArray<unknown>) => {
      const entries = commands.map((command) => commandEntry(term(1), json().encode(command)))
      const hardState = { currentTerm: term(1), votedFor: null }
      const write = persist(1, { firstIndex: logIndex(1), entries, hardState, commitIndex: logIndex(entries.length) })
      const writing = disks.map((disk) =>
        disk
          .open()
          .pipe(mergeMap((open) => open.write([write])))
          .subscribe(),
      )
      run(10)
      for (const one of writing) one.unsubscribe()
    },
    wipe: (i: number) => (disks[i] = newDisk([])),
    /** Restarts all servers at once, and lets n1 lead. */
    deploy: (options: object | ((i: number) => object), create?: Create) => {
      for (const i of ids.keys()) start(i, typeof options === 'function' ? (options(i) as object) : options, create)
      run(3_000)
      leader()?.transferLeadership('n1').receive()
      run(200)
    },
    /** The last events of commands that are proposed in one turn. */
    send: (i: number, commands: ReadonlyArray<unknown>, ms = 200) => {
      const proposals = commands.map((command) => servers[i]!.propose(command))
      run(ms)
      return proposals.map((proposal) => now<ScanEnding>(proposal))
    },
    values: () => servers.map(({ value$ }) => now(value$)),
  }
}
