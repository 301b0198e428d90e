import type { ObservableInput, SchedulerLike } from 'rxjs'
import { type LabNetwork, labNetwork, type MemoryPersister, memoryPersister, type PeerEnd } from '../../streams/lab.js'
import { checkedReply, loggedEnds } from './ends.js'
import { all, type Script, Task } from './script.js'
import type { LabCall } from './transcript.js'
import { LabFailure, type Setting } from './subject.js'

/** A server that runs. */
export interface Running {
  receive(request: Uint8Array): ObservableInput<Uint8Array>
  kill(): void
}

interface Slot<Server> {
  /** Null while it is crashed. */
  server: Server | null
  persister: MemoryPersister
}

export interface ClusterSetup {
  readonly servers: number
  /** The number of further addresses on the network, for clients. */
  readonly clients?: number
  readonly reliable: boolean
}

/** The longest time for one behaviour. */
const maxTestMs = 120_000

/**
 * Numbered servers on the lab's network. They crash, and come back with what they had saved. A breach ends the script
 * at its next step.
 */
export abstract class Cluster<Server extends Running> {
  readonly network: LabNetwork
  readonly scheduler: SchedulerLike
  readonly warnings: string[] = []
  private readonly slots: ReadonlyArray<Slot<Server>>
  private breach: Error | null = null
  private readonly sinceMs: number

  constructor(
    protected readonly setting: Setting,
    { servers, clients = 0, reliable }: ClusterSetup,
  ) {
    const { scheduler, random } = setting
    this.scheduler = scheduler
    this.sinceMs = scheduler.now()
    this.network = labNetwork({ servers: servers + clients, scheduler, random })
    this.network.reliable = reliable
    this.slots = Array.from({ length: servers }, () => ({ server: null, persister: memoryPersister() }))
  }

  /** Starts server `i` from the state that it saved before it stopped. */
  protected abstract launch(i: number, persister: MemoryPersister): Server

  /** What the run has committed so far, for the table. */
  abstract readonly commits: number

  // Servers.

  get servers(): number {
    return this.slots.length
  }

  get all(): ReadonlyArray<number> {
    return this.slots.map((_, i) => i)
  }

  /** Restarts server `i` from the state that it saved. It stays connected, or cut off, as it was. */
  start(i: number): void {
    this.stop(i)
    this.log(`${this.nameOf(i)} starts`)
    const slot = this.slots[i]!
    const server = this.launch(i, slot.persister)
    slot.server = server
    this.network.serve(i, (request) =>
      checkedReply(
        () => this.calling('receive', i, () => server.receive(request)),
        (error) => {
          if (slot.server === server)
            this.breach ??= error instanceof Error ? error : new LabFailure(`\`receive\` failed: ${String(error)}`)
        },
      ),
    )
  }

  /** Cuts server `i` off and kills it. When it starts again, it finds the state that it has saved by now. */
  crash(i: number): void {
    this.cut(i)
    this.log(`${this.nameOf(i)} crashes`)
    this.stop(i)
  }

  private stop(i: number): void {
    const slot = this.slots[i]!
    this.network.remove(i)
    slot.persister = slot.persister.copy()
    const { server } = slot
    slot.server = null
    if (server !== null) this.calling('kill', i, () => server.kill())
  }

  connect(...servers: ReadonlyArray<number>): void {
    this.log(`${servers.join(', ')} connected`)
    for (const i of servers) this.network.connect(i)
  }

  cut(...servers: ReadonlyArray<number>): void {
    this.log(`${servers.join(', ')} cut off`)
    for (const i of servers) this.network.cut(i)
  }

  /** Splits the network into groups of addresses. Without groups it is whole again. */
  split(...groups: ReadonlyArray<ReadonlyArray<number>>): void {
    this.log(
      groups.length === 0 ? 'the network is whole' : `the network splits: ${groups.map((group) => group.join(' ') || '–').join(' | ')}`,
    )
    this.network.split(...groups)
  }

  /** Starts the crashed servers and connects all. */
  reviveAll(): void {
    for (const i of this.all) {
      if (!this.isUp(i)) this.start(i)
      this.connect(i)
    }
  }

  isUp(i: number): boolean {
    return this.slots[i]!.server !== null
  }

  isConnected(i: number): boolean {
    return this.network.isConnected(i)
  }

  server(i: number): Server {
    return this.slots[i]!.server ?? this.fail(`server ${i} is crashed`)
  }

  /** The bytes that server `i` has saved. */
  savedBytes(i: number): { readonly state: number; readonly snapshot: number } {
    const { persister } = this.slots[i]!
    return { state: persister.raftStateSize(), snapshot: persister.readSnapshot().length }
  }

  /** The bytes that the persisted state of the server with the longest one takes. */
  get longestStateBytes(): number {
    return Math.max(...this.all.map((i) => this.savedBytes(i).state))
  }

  /** The name of server `i` in the transcript. */
  protected nameOf(i: number): string {
    return `server ${i}`
  }

  /** The `n`th server after `i`. The first follows the last. */
  next(i: number, n = 1): number {
    return (i + n) % this.servers
  }

  /** The ends of address `i` to all servers. */
  protected endsOf(i: number): ReadonlyArray<PeerEnd> {
    const ends = this.network.ends(i).slice(0, this.servers)
    return loggedEnds(ends, i, this.setting.reportsCalls ? (line) => this.log(line) : null)
  }

  /** Calls the code that is judged. */
  protected calling<A>(call: LabCall, i: number, act: () => A): A {
    return this.setting.transcript.during(call, i, act)
  }

  // Random numbers and time.

  /** A whole number in [0, n). */
  below(n: number): number {
    return Math.floor(this.setting.random() * n)
  }

  chance(probability: number): boolean {
    return this.setting.random() < probability
  }

  now(): number {
    return this.scheduler.now() - this.sinceMs
  }

  fork<T>(script: Script<T>): Task<T> {
    return new Task(script, this.scheduler, () => this.check())
  }

  waitFor = all

  // Verdicts.

  /** Adds a line to the transcript. */
  log(line: string): void {
    this.setting.transcript.add(`${String(this.now()).padStart(6)} ms  ${line}`)
  }

  fail(message: string): never {
    throw new LabFailure(message)
  }

  /** Something was seen outside of the script that must not be. */
  protected breaks(message: string): void {
    this.breach ??= new LabFailure(message)
  }

  /** Throws if something was seen that must not be, or if the test takes too long. */
  check(): void {
    if (this.breach !== null) throw this.breach
    if (this.now() > maxTestMs) this.fail(`takes longer than ${maxTestMs / 1_000} s${this.waitsFor}`)
  }

  /** What the script waits for, as the end of a sentence. */
  protected get waitsFor(): string {
    return ''
  }

  end(): void {
    for (const i of this.all) if (this.isUp(i)) this.server(i).kill()
  }
}
