import * as t from 'io-ts'
import { lastValueFrom, filter, type Observable } from 'rxjs'
import type { ReplicaEvent } from '../../../src/raft/autopilot/events.js'
import type { Chance } from '../../../src/raft/autopilot/permission.js'
import { nodeId } from '../../../src/raft/ids.js'
import type { Message } from '../../../src/raft/messages.js'
import { type Configuration, membersOf, voterSets } from '../../../src/raft/state/configuration.js'
import type { Server } from '../../../src/raft/state/server.js'
import type { ReplicaOptions } from '../../../streams/replica/options.js'
import { bootstrap } from '../../../streams/storage/disk/bootstrap.js'
import { clusterRecordOnDisk } from '../../../streams/storage/disk/clusterFile.js'
import { simulatedPath } from '../../../streams/storage/simulated/simulatedFiles.js'
import { slice } from '../../../streams/store.js'
import { Cluster } from '../../../streams/products/store/simulate/cluster/cluster.js'
import { AppMachine, type Running } from '../../../streams/products/store/simulate/cluster/machine.js'
import type { Packet } from '../../../streams/products/store/simulate/cluster/port.js'
import { filesOf, type Volume } from '../../../streams/products/store/simulate/cluster/volume.js'
import type { Process } from '../../../streams/testing/runtime/process.js'
import { Time } from '../../../streams/testing/runtime/time.js'
import { inVirtualTime } from '../../../streams/testing/runtime/virtual.js'
import { Story } from '../../../streams/testing/runtime/story.js'
import type { StoreRun } from '../../../streams/products/store/simulate/story.js'

export const writes = slice({
  name: 'writes',
  initial: '',
  reducers: (reducer) => ({ made: reducer(t.string, (all, token) => `${all} ${token}`) }),
})

const app = { slices: { writes }, snapshots: { everyEntries: 20 }, hashCheckMs: null }

/** The cluster of `simulateStore`, with all its checks. A test is its operator: no machine starts by itself. */
export class ClusterByHand extends Cluster {
  events: ReplicaEvent[] = []
  /** The newest configuration that any server has committed. */
  committed: { readonly index: number; readonly configuration: Configuration } | null = null
  /** Says if a packet is sent. It has a message if it is one of Raft, and no probe. */
  passes: (from: AppMachine, to: AppMachine | undefined, message?: Message) => boolean = () => true
  onEvent: (event: ReplicaEvent, machine: AppMachine) => void = () => undefined
  onState: (server: Server, machine: AppMachine) => void = () => undefined
  private readonly incarnations = new WeakMap<Volume, string | null>()

  constructor(run: StoreRun, operator: Process) {
    super(app, run, operator)
    this.disturbances = 1 // The protocol never rests.
    const join = this.network.join.bind(this.network)
    this.network.join = (host) => (packet$) => join(host)(this.filtered(packet$ as unknown as Observable<Packet>) as never)
    this.opened$.subscribe((running) => this.follow(running))
  }

  /** A further machine with an empty volume. Only the first one with a name is found under that name. */
  machine(name: string, options: Partial<ReplicaOptions> = {}): AppMachine {
    const host = this.at(name) === undefined ? name : `${name}-${this.machines.length}`
    const machine = new AppMachine(nodeId(host), nodeId(name), app, this)
    const log = (event: ReplicaEvent): void => {
      this.events.push(event)
      this.onEvent(event, machine)
    }
    Object.assign(machine, { isInUse: false, options: { log, ...options } })
    this.machines.push(machine)
    return machine
  }

  /** Gives a machine the directory that `rxraft init` makes. */
  async init({ name: id, volume }: AppMachine, configuration: Configuration): Promise<void> {
    await lastValueFrom(bootstrap(simulatedPath, { id, clusterId: 'rxraft', configuration }, filesOf(volume)))
  }

  /** Sends a machine the request of `rxraft found`. Null if its replica does not run. */
  found(machine: AppMachine): Chance['_tag'] | null {
    let chance = null as Chance | null
    machine.running?.process.enter(() => void (chance = machine.found!()))
    return chance?._tag ?? null
  }

  /** Takes the removals out of the `cluster.json` of a stopped machine. */
  async forgetExpelled({ volume }: AppMachine): Promise<void> {
    const file = clusterRecordOnDisk(simulatedPath, filesOf(volume))
    await lastValueFrom(file.write({ ...(await lastValueFrom(file.read())), expelled: [] }), { defaultValue: null })
  }

  /** The checks know one cluster, and one host for each name. With more, only a throw fails the run. */
  turnChecksOff(): void {
    const { story } = this.run
    const fail = story.fail.bind(story)
    story.fail = (rule, ...rest) => {
      if (rule === 'no throw') fail(rule, ...rest)
    }
  }

  hangDisk({ disk }: AppMachine, ms: number): void {
    disk.setFaults({ hung: true })
    this.operator.after(ms, () => disk.setFaults({ hung: false }))
  }

  wait(ms: number): Promise<void> {
    return this.operator.sleep(ms)
  }

  /** False if it is not so within `ms`. */
  until(isSo: () => boolean, ms = 30_000): Promise<boolean> {
    return this.operator.until(isSo, ms)
  }

  override leader(): AppMachine | null {
    return this.machines.find((machine) => isReady(machine) && machine.server!.role._tag === 'Leader') ?? null
  }

  /** True if the committed configuration has this machine with its present volume. */
  isMember({ volume }: AppMachine): boolean {
    const members = this.committed === null ? [] : membersOf(this.committed.configuration)
    return members.some(({ incarnation }) => incarnation === this.incarnations.get(volume))
  }

  /** The committed voters whose volumes exist. */
  voters(): ReadonlyArray<string> {
    const names: ReadonlyArray<string> = this.committed === null ? [] : voterSets(this.committed.configuration).flat()
    const voting = this.machines.filter((machine) => this.isMember(machine) && names.includes(machine.name))
    return [...new Set(voting.map(({ name }) => name))].sort()
  }

  private follow({ host, store, process }: Running): void {
    const machine = this.at(host)!
    store.raft.state$.pipe(process.whileAlive()).subscribe((server) => {
      const { commitIndex: index, log } = server
      if (index > (this.committed?.index ?? 0)) this.committed = { index, configuration: log.configurationAt(index) }
      this.incarnations.set(machine.volume, server.incarnation)
      this.onState(server, machine)
    })
  }

  private at(host: string): AppMachine | undefined {
    return this.machines.find(({ id }) => id === host)
  }

  private filtered(packet$: Observable<Packet>): Observable<Packet> {
    return packet$.pipe(
      filter((packet) => this.passes(this.at(packet.from)!, this.at(packet.to), packet._tag === 'Raft' ? packet.event.message : undefined)),
    )
  }
}

export const isReady = (machine: AppMachine): boolean => machine.whyNotReady() === null

/** Plays a history in virtual time. Resolves with its failure; null if there is none. */
export const playByHand = async (
  seed: number,
  history: (cluster: ClusterByHand) => Promise<void>,
  startsAt = 0,
): Promise<string | null> => {
  const time = new Time()
  const run: StoreRun = { seed, time, story: new Story(time), startsAt }
  await inVirtualTime(run, (operator) => history(new ClusterByHand(run, operator)))
  const { failure } = run.story
  return failure && `${failure.rule} at ${failure.atMs} ms: ${failure.message}`
}
