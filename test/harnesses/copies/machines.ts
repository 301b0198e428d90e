import { type NodeId, nodeId } from '../../../src/raft/ids.js'
import type { Packet } from '../../../streams/products/store/simulate/cluster/port.js'
import { incarnationOf } from '../../../streams/testing/simulate/names.js'
import { oneOf, whole } from '../../../streams/testing/simulate/random.js'
import { emptyVolume, type Memory, Process, type Volume } from './process.js'

export const ids = ['n1', 'n2', 'n3'].map(nodeId)

/** What a backup tool or a hypervisor keeps of a machine. */
export type Copy = { readonly volume: Volume } | { readonly memory: Memory }

const tickMs = 5
const yearMs = 365 * 86_400_000

/** A host with a wrong clock. Its wall clock is off by up to two years, and both of its clocks are fast or slow. */
export class Machine {
  running: Process | null = null
  isCutOff = false
  peers: ReadonlyArray<NodeId> = ids
  private volume: Volume
  private readonly msPerTick: number

  constructor(
    readonly id: NodeId,
    private readonly snapshotEvery: number,
    private readonly random: () => number,
  ) {
    this.volume = emptyVolume(incarnationOf(ids.indexOf(id) + 1, 0))
    this.msPerTick = tickMs + oneOf(random, [-1, 0, 0, 0, 1])
  }

  /** Starts its replica, unless that runs. */
  start(): void {
    if (this.running?.stopReason !== undefined) this.kill()
    const { id, peers, volume, snapshotEvery, random } = this
    const wallMs = Date.UTC(2027, 0, 1) + whole(random, { min: -2 * yearMs, max: 2 * yearMs })
    this.running ??= new Process({ id, peers, volume, snapshotEvery, wallMs, seed: whole(random, { min: 1, max: 2 ** 31 }) })
  }

  kill(): void {
    this.volume = this.running?.volume ?? this.volume
    this.running = null
  }

  tick(): void {
    this.running?.pass(this.msPerTick)
  }

  copy(withMemory: boolean): Copy {
    return withMemory && this.running !== null ? { memory: this.running.memory } : { volume: this.running?.volume ?? this.volume }
  }

  putBack(copy: Copy): void {
    this.running = 'memory' in copy ? Process.from(copy.memory) : null
    if ('volume' in copy) this.volume = copy.volume
  }
}

/** Three machines and their network, which keeps the order of packets, as TCP does. */
export class Machines {
  readonly all: ReadonlyArray<Machine>
  nowMs = 0
  /** Is called after each tick. */
  onTick = (): void => undefined
  private inFlight: Packet[] = []

  constructor(random: () => number) {
    const snapshotEvery = oneOf(random, [5, 20, 100_000])
    this.all = ids.map((id) => new Machine(id, snapshotEvery, random))
  }

  get processes(): ReadonlyArray<Process> {
    return this.all.flatMap(({ running }) => running ?? [])
  }

  pass(ms: number): void {
    for (const until = this.nowMs + ms; this.nowMs < until; this.nowMs += tickMs) {
      for (const packet of this.inFlight) this.deliver(packet)
      for (const machine of this.all) machine.tick()
      this.inFlight = this.processes.flatMap(({ outbox }) => outbox.splice(0))
      this.onTick()
    }
  }

  private deliver(packet: Packet): void {
    const [from, to] = [packet.from, packet.to].map((id) => this.all[ids.indexOf(id)]!) as [Machine, Machine]
    if (from.isCutOff || to.isCutOff) return
    if (to.running === null) from.running?.take({ _tag: 'Unreachable', from: to.id, to: from.id })
    else to.running.take(packet)
  }
}
