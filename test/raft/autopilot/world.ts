import { defer, Observable, type SchedulerLike, type Subscriber, tap, timer } from 'rxjs'
import { defaultHealing } from '../../../src/raft/autopilot/healing.js'
import type { Status } from '../../../src/raft/autopilot/status.js'
import { type Incarnation, nodeId } from '../../../src/raft/ids.js'
import type { Message } from '../../../src/raft/messages.js'
import type { Address } from '../../../src/raft/state/address.js'
import { type Configuration, membersOf, noMembers, voterSets } from '../../../src/raft/state/configuration.js'
import type { Run } from '../../../src/raft/state/runs.js'
import type { Server } from '../../../src/raft/state/server.js'
import { newestVersion } from '../../../src/raft/state/version.js'
import { present } from '../../../streams/base/rx/present.js'
import { VirtualScheduler } from '../../../streams/base/time/heapScheduler.js'
import { Autopilot, type AutopilotOptions } from '../../../streams/raft/autopilot/autopilot.js'
import { type ClusterRecord, noCluster } from '../../../src/raft/autopilot/clusterRecord.js'
import type { ReplicaEvent } from '../../../src/raft/autopilot/events.js'
import type { PeerAddresses } from '../../../src/raft/autopilot/state.js'
import type { PeerPort } from '../../../streams/raft/autopilot/peerPort.js'
import { addressMap } from '../../../streams/raft/network/addressMap.js'
import type { NetworkEvent, NetworkUser } from '../../../streams/raft/network/network.js'
import { type MemoryStorage, memoryStorage } from '../../../streams/raft/storage/memory/memoryStorage.js'
import { createStore, slice, type Store } from '../../../streams/store.js'
import { seeded } from '../../../streams/testing/random.js'
import * as t from 'io-ts'

/* Machines with disks, addresses and a name service, in virtual time. Each runs a store with an autopilot. */

export const writes = slice({
  name: 'writes',
  initial: '',
  reducers: (reducer) => ({ made: reducer(t.string, (all, token) => `${all} ${token}`) }),
})

export interface Disk {
  readonly incarnation: Incarnation
  readonly storage: MemoryStorage
  record: ClusterRecord
  /** A write of its log that begins before this time ends only then. */
  hangsUntil: number
}

export interface Machine {
  readonly id: string
  ip: string
  /** Its founders name it by a host name. A further replica, and a twin, has only its IP. */
  readonly hasName: boolean
  disk: Disk
  options: Partial<AutopilotOptions>
  store: Store<{ readonly writes: string }> | null
  autopilot: Autopilot | null
}

interface Endpoint {
  readonly machine: Machine
  readonly clusterId: string
  readonly user: NetworkUser
  readonly events: Subscriber<NetworkEvent>
  readonly answer: (status: Status) => Status
  /** A caller without an address is answered over its own connection. */
  readonly callers: Map<string, string>
}

const port = 7501
export const peersOf = (...ids: ReadonlyArray<string>) => new Map(ids.map((id) => [nodeId(id), { host: `${id}.example`, port }]))

export class World {
  readonly scheduler = new VirtualScheduler()
  readonly random: () => number
  readonly machines: Machine[] = []
  readonly events: (ReplicaEvent & { readonly at: number; readonly machine: Machine })[] = []
  /** Host names that resolve to another IP than their machine's, or with null to none. */
  readonly wrongNames = new Map<string, string | null>()
  /** The pairs of machines between which nothing passes in this direction. */
  isCut: (from: Machine, to: Machine) => boolean = () => false
  /** The machines whose requests for votes pass. */
  mayStand: (machine: Machine) => boolean = () => true
  /** The machines whose messages of Raft pass. Probes pass in any case. */
  maySpeak: (machine: Machine) => boolean = () => true
  /** The newest cluster version that a machine reports. */
  versionOf: (machine: Machine) => number = () => newestVersion
  /** The share of messages and probes that take up to two seconds. */
  slowness = 0
  /** The newest configuration that any server has committed. */
  committed: { readonly index: number; readonly configuration: Configuration } | null = null
  onEvent: (event: ReplicaEvent, machine: Machine) => void = () => undefined
  onStart: (store: NonNullable<Machine['store']>) => void = () => undefined
  onState: (server: Server, machine: Machine) => void = () => undefined
  /** The run with which each machine last opened its network. */
  readonly runs = new Map<Machine, Run>()
  private readonly endpoints = new Map<string, Endpoint>()
  private ips = 0

  constructor(seed: number) {
    this.random = seeded(seed)
  }

  get now(): number {
    return this.scheduler.now()
  }

  run(ms: number): void {
    this.scheduler.runUntil(this.now + ms)
  }

  /** Runs until it is so, and returns how long that took; null if it is not so within `ms`. */
  until(isSo: () => boolean, ms = 30_000): number | null {
    const began = this.now
    while (this.now - began <= ms) {
      if (isSo()) return this.now - began
      this.run(100)
    }
    return null
  }

  whole(min: number, max: number): number {
    return min + Math.floor(this.random() * (max - min + 1))
  }

  newDisk(members: Configuration = noMembers, onAbandon = (['kept', 'lost', 'torn'] as const)[this.whole(0, 2)]!): Disk {
    const { random } = this
    const schedule: VirtualScheduler['schedule'] = (work, ms, state) =>
      this.scheduler.schedule(work, Math.max(ms ?? 0, disk.hangsUntil - this.now), state)
    const scheduler: SchedulerLike = { now: () => this.now, schedule }
    const incarnation = Array.from({ length: 32 }, () => this.whole(0, 15).toString(16)).join('') as Incarnation
    const disk: Disk = {
      incarnation,
      hangsUntil: 0,
      record: noCluster,
      storage: memoryStorage(members, { incarnation, scheduler, random, onAbandon, writeMs: this.whole(1, 20) }),
    }
    return disk
  }

  newIp(): string {
    return `10.0.0.${++this.ips}`
  }

  add(id: string, options: Partial<AutopilotOptions> = {}): Machine {
    const isFounder = (options.peers ?? peersOf('n1', 'n2', 'n3')).has(nodeId(id))
    const hasName = isFounder && !this.machines.some((other) => other.id === id)
    const machine = { id, ip: this.newIp(), hasName, disk: this.newDisk(), options, store: null, autopilot: null }
    this.machines.push(machine)
    return machine
  }

  /** A machine at another address, with a copy of that disk as it is now. It is not among `machines`. */
  clone({ id, disk, options }: Machine): Machine {
    return { id, ip: this.newIp(), hasName: false, disk: { ...disk, storage: disk.storage.copy() }, options, store: null, autopilot: null }
  }

  start(machine: Machine): Machine {
    if (machine.store !== null) return machine
    const { scheduler, random } = this
    const { id, disk } = machine
    const write = (record: ClusterRecord) =>
      defer(() => {
        if (random() < 0.5) disk.record = record // A crash may come before or after the rename.
        return timer(this.whole(1, 30), scheduler).pipe(tap(() => (disk.record = record)))
      })
    const autopilot = new Autopilot({
      id: nodeId(id),
      cluster: 'shop',
      peers: peersOf('n1', 'n2', 'n3'),
      mayFound: true,
      heals: null,
      healing: defaultHealing,
      port: this.portOf(machine),
      storage: disk.storage,
      record: { read: () => defer(() => [disk.record]), write },
      scheduler,
      ...machine.options,
    })
    const { network, storage } = autopilot
    const store = createStore({
      onTrouble: () => undefined, // Faults cut runs off.
      id,
      network,
      storage,
      slices: { writes },
      scheduler,
      random,
      snapshots: { everyEntries: 20 },
      hashCheckMs: null,
    })
    Object.assign(machine, { store, autopilot })
    autopilot.steer(store.raft)
    autopilot.events.event$.subscribe((event) => {
      this.events.push({ ...event, at: this.now, machine })
      this.onEvent(event, machine)
    })
    store.raft.state$.subscribe((server) => {
      const { commitIndex: index, log } = server
      if (index > (this.committed?.index ?? 0)) this.committed = { index, configuration: log.configurationAt(index) }
      this.onState(server, machine)
    })
    this.onStart(store)
    store.start()
    return machine
  }

  crash(machine: Machine): void {
    machine.store?.kill()
    Object.assign(machine, { store: null, autopilot: null })
  }

  wipe(machine: Machine): void {
    this.crash(machine)
    machine.disk = this.newDisk()
  }

  stateOf({ store }: Machine): Server | null {
    return store === null ? null : present(store.raft.state$)
  }

  isReady(machine: Machine): boolean {
    return this.stateOf(machine) !== null && present(machine.store!.stopped$) === null && machine.autopilot!.whyNotReady() === null
  }

  leader(): Machine | undefined {
    return this.machines.find((machine) => this.isReady(machine) && this.stateOf(machine)!.role._tag === 'Leader')
  }

  /** True if the committed configuration has this machine with its present disk. */
  isMember({ disk }: Machine): boolean {
    return this.committed !== null && membersOf(this.committed.configuration).some(({ incarnation }) => incarnation === disk.incarnation)
  }

  /** The committed voters whose disks exist. */
  voters(): ReadonlyArray<string> {
    const ids: ReadonlyArray<string> = this.committed === null ? [] : voterSets(this.committed.configuration).flat()
    return this.machines
      .filter((machine) => ids.includes(machine.id) && this.isMember(machine))
      .map(({ id }) => id)
      .sort()
  }

  private resolve({ host }: Address): string | null {
    if (this.wrongNames.has(host)) return this.wrongNames.get(host)!
    return host.endsWith('.example') ? (this.machines.find(({ id, hasName }) => hasName && `${id}.example` === host)?.ip ?? null) : host
  }

  /** Calls `arrive` with the endpoint that is at `ip` by then, or with none. */
  private send(from: Machine, ip: string | null, arrive: (endpoint: Endpoint | undefined) => void): void {
    const delayMs = this.slowness > 0 && this.random() < this.slowness ? this.whole(1, 2_000) : this.whole(1, 5)
    const endpoint = ip === null ? undefined : this.endpoints.get(ip)
    this.scheduler.schedule(
      () => arrive(endpoint !== undefined && !endpoint.events.closed && !this.isCut(from, endpoint.machine) ? endpoint : undefined),
      delayMs,
    )
  }

  private portOf(machine: Machine): PeerPort {
    const { id, ip, hasName } = machine
    return {
      address: () => ({ host: hasName ? `${id}.example` : ip, port }),
      network: (clusterId, peers$, answer) => (message$, user) =>
        new Observable((events) => {
          const here: Endpoint = { machine, clusterId, user: user!, events, answer, callers: new Map() }
          let peers: PeerAddresses = {}
          let configuration: Configuration | null = null
          this.endpoints.set(ip, here)
          this.runs.set(machine, user!.run!())
          events.add(peers$.subscribe((now) => (peers = now)))
          events.add(user!.configuration$.subscribe((now) => (configuration = now)))
          events.add(
            message$.subscribe((message) => this.carry(here, message, addressMap(nodeId(id), peers, configuration).get(message.to))),
          )
        }),
      probe: (address, status) =>
        new Observable((subscriber) => {
          const question = status()
          subscriber.add(this.scheduler.schedule(() => subscriber.error(new Error('no answer')), 2_000))
          this.send(machine, this.resolve(address), (there) => {
            if (there === undefined) return this.random() < 0.7 && subscriber.error(new Error('ECONNREFUSED'))
            const answer = there.answer(question)
            this.send(there.machine, ip, (back) => {
              if (back === undefined) return
              subscriber.next(answer)
              subscriber.complete()
            })
          })
        }),
    }
  }

  /** As the handshake of TCP does, it lets a message pass only to its name, and only within a cluster. */
  private carry(here: Endpoint, message: Message, address: Address | undefined): void {
    const { machine, user, clusterId } = here
    const { ip } = machine
    if (!this.maySpeak(machine) || (message._tag === 'PreVote' && !this.mayStand(machine))) return
    const run = { ...user.run!(), version: this.versionOf(machine) }
    const received = { _tag: 'Received', message, incarnation: user.incarnation, run } as const
    this.send(machine, address === undefined ? (here.callers.get(message.to) ?? null) : this.resolve(address), (there) => {
      if (there?.machine.id !== message.to || there.clusterId !== clusterId)
        return here.events.next({ _tag: 'Unreachable', peer: message.to })
      there.callers.set(message.from, ip)
      there.events.next(received)
    })
  }
}
