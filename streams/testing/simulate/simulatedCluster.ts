import type { NodeId } from '../../../src/raft/ids.js'
import { checkedStep } from '../../../src/raft/invariants.js'
import type { Configuration } from '../../../src/raft/state/configuration.js'
import type { Server } from '../../../src/raft/state/server.js'
import type { Inspection } from '../../loop/run.js'
import { memoryNetwork, type MemoryNetwork } from '../../network/memory/memoryNetwork.js'
import type { Membership } from '../../server/contract/membershipRequest.js'
import { defaultTuning, type Tuning } from '../../server/options/options.js'
import { VirtualScheduler } from '../../base/time/heapScheduler.js'
import { takesPartIn } from '../checkers/majority.js'
import { newestLeader } from '../checkers/recovers.js'
import { seeded } from '../random.js'
import { type Conditions, drawConditions } from './conditions.js'
import type { SimulationContext } from './context.js'
import { seedsFrom } from './random.js'
import type { MakeDisk } from './machineDisk.js'
import { nameOf, ordinalOf } from './names.js'
import { Observer } from './observer.js'
import { OtherGroup } from './otherGroups.js'
import type { Serve } from './process.js'
import { SimulatedServer } from './simulatedServer.js'
import type { SimulatedClients, Software } from './software.js'
import { Watcher } from './watcher.js'

export interface SimulatedClusterOptions {
  readonly seed: number
  readonly servers: number
  readonly groups?: number
  readonly clients: number
  readonly operationsPerSecond: number
  readonly checks: boolean
  readonly tuning: Partial<Tuning>
  readonly software: Software
  readonly step?: typeof checkedStep | undefined
  readonly makeDisk: MakeDisk
  readonly keepsHistory: boolean
  readonly tell: ((line: string) => void) | null
  readonly inspect: ((step: Inspection, atMs: number) => void) | null
}

/** Machines for newcomers, beside those of the first members. */
const spareMachines = 2

/** A cluster with its network, disks, clients and clocks, all in one virtual time. */
export class SimulatedCluster implements SimulationContext {
  /** How many voters the cluster begins with, and comes back to when it is healed. */
  readonly firstSize: number
  readonly scheduler = new VirtualScheduler()
  readonly serve: Serve
  readonly step: typeof checkedStep
  readonly conditions: Conditions
  readonly observer: Observer
  readonly makeDisk: MakeDisk
  readonly firstRelease: number
  readonly network: MemoryNetwork
  /** One for each name: those of the first members, and spare ones. */
  readonly machines: ReadonlyArray<SimulatedServer>
  readonly otherGroups: ReadonlyArray<OtherGroup>
  readonly clients: SimulatedClients
  /** The changes of members that a leader has in progress. */
  readonly changes = new Set<Membership>()
  private readonly claims = new Set<string>()

  constructor({
    seed,
    servers: firstSize,
    groups = 1,
    clients,
    operationsPerSecond,
    tuning,
    software,
    step = checkedStep,
    ...options
  }: SimulatedClusterOptions) {
    this.firstSize = firstSize
    const subSeed = seedsFrom(seed)
    const { scheduler } = this
    this.serve = software.serve
    this.step = step
    this.firstRelease = software.firstRelease ?? 1
    this.makeDisk = options.makeDisk
    this.conditions = drawConditions(seeded(subSeed()), tuning, operationsPerSecond)
    const { tuning: drawn, firstPriority } = this.conditions
    const { electionTimeoutMs, electionPriority } = { ...defaultTuning, ...drawn }
    const longestMs = (id: NodeId): number => {
      const priority = ordinalOf(id) === 1 ? (drawn.electionPriority ?? firstPriority) : electionPriority
      return electionTimeoutMs.max + Math.ceil((electionTimeoutMs.max * (100 - priority)) / 100)
    }
    this.observer = new Observer({ ...options, judged: software.judged, now: () => scheduler.now(), longestMs })
    const { calmDelayMs: delayMs, tellsEnds } = this.conditions
    this.network = memoryNetwork({ scheduler, random: seeded(subSeed()), delayMs, tellsEnds })
    const random = seeded(subSeed())
    const otherSeed = seedsFrom(seed + 1)
    this.otherGroups = Array.from({ length: groups - 1 }, (_, i) => new OtherGroup(i + 1, otherSeed(), this))
    const members = Array.from({ length: firstSize }, (_, i) => nameOf(i + 1))
    this.machines = Array.from({ length: firstSize + spareMachines }, (_, i) => new SimulatedServer(i + 1, members, subSeed(), this))
    new Watcher(this, () => this.servers.filter((server) => server.isUp && this.isMember(server)), seeded(subSeed()))
    const seeds = Array.from({ length: clients }, subSeed)
    this.clients = software.clients({ seeds, operationsPerSecond, random }, () => this.servers, this)
  }

  /** The machines on which a server is meant to run: members, newcomers, and servers that were just removed. */
  get servers(): ReadonlyArray<SimulatedServer> {
    return this.machines.filter(({ isInUse }) => isInUse)
  }

  get now(): number {
    return this.scheduler.now()
  }

  /** Runs until `timeMs`, or until a violation. */
  runUntil(timeMs: number): void {
    while (this.observer.violation === null && this.scheduler.step(timeMs));
    if (this.observer.violation === null) this.scheduler.runUntil(timeMs)
  }

  /** The states of the servers that run. */
  running(): ReadonlyArray<Server> {
    const { servers } = this.observer.checks.record
    return this.servers.flatMap(({ isUp, id }) => (isUp ? (servers.get(id)?.now ?? []) : []))
  }

  /** The leader's configuration; without a leader the last one that was committed, null before the first. */
  get configuration(): Configuration | null {
    const { record } = this.observer.checks
    return this.latestLeader()?.log.configuration ?? record.configuration?.configuration ?? null
  }

  /** True if the server gets the log. A server that lost its disk does not, until it is admitted again. */
  readonly isMember = ({ id, incarnation }: Pick<Server, 'id' | 'incarnation'>): boolean => {
    const { configuration } = this
    return configuration === null || takesPartIn(configuration, { id, incarnation })
  }

  /** The state of the server that leads in the newest term. */
  latestLeader(): Server | null {
    return newestLeader(this.running())
  }

  leader(): SimulatedServer | null {
    const latest = this.latestLeader()
    return latest === null ? null : this.machine(latest.id)
  }

  /** The newest release that runs on any machine, or will when it starts. */
  get newestRelease(): number {
    return Math.max(...this.machines.map(({ release }) => release))
  }

  machine(id: NodeId): SimulatedServer {
    return this.machines[ordinalOf(id) - 1]!
  }

  readonly isClaimed = (what: string): boolean => this.claims.has(what)

  /**
   * Reserves something that only one fault at a time may have. Returns the function that releases it; null if it is
   * taken.
   */
  readonly claim = (what: string): (() => void) | null => {
    if (this.claims.has(what)) return null
    this.claims.add(what)
    return () => void this.claims.delete(what)
  }
}
