import { ignoreElements, map, merge, type Observable, of, Subject, Subscription, tap } from 'rxjs'
import { type ClusterRecord, noCluster } from '../../../src/raft/autopilot/clusterRecord.js'
import { defaultHealing } from '../../../src/raft/autopilot/healing.js'
import { logIndex, type NodeId } from '../../../src/raft/ids.js'
import { checkedStep } from '../../../src/raft/invariants.js'
import type { Server } from '../../../src/raft/state/server.js'
import { VirtualScheduler } from '../../../streams/base/time/heapScheduler.js'
import { healthOf, type ReplicaHealth } from '../../../streams/replica/health.js'
import { defaultPort } from '../../../streams/replica/peers.js'
import { Autopilot } from '../../../streams/replica/autopilot/autopilot.js'
import type { Inspection } from '../../../streams/loop/run.js'
import { Conditions } from '../../../streams/server/life/conditions.js'
import { createWiredRaft, type Raft } from '../../../streams/server/createRaft.js'
import type { StateMachine } from '../../../streams/stateMachine/stateMachine.js'
import { type MemoryStorage, memoryStorage } from '../../../streams/storage/memory/memoryStorage.js'
import type { Storage } from '../../../streams/storage/storage.js'
import { utf8 } from '../../../streams/wire/codec.js'
import { type Packet, SimulatedPort } from '../../../streams/products/store/simulate/cluster/port.js'
import { seeded } from '../../../streams/testing/random.js'

/** A data directory. */
export interface Volume {
  readonly storage: MemoryStorage
  readonly record: ClusterRecord
}

export const emptyVolume = (incarnation: string): Volume => ({ storage: memoryStorage([], { incarnation }), record: noCluster })

/** All that decides what a process does, beside its inputs. */
export interface Origin {
  readonly id: NodeId
  readonly peers: ReadonlyArray<NodeId>
  readonly volume: Volume
  readonly seed: number
  readonly snapshotEvery: number
  /** The time of its wall clock at its start. */
  readonly wallMs: number
}

/** A packet that arrives, or a word that a client proposes. */
export type Input = Packet | string

/** The memory of a process. The same inputs at the same times make the same process again. */
export interface Memory {
  readonly origin: Origin
  readonly inputs: ReadonlyArray<readonly [atMs: number, input: Input]>
  readonly nowMs: number
}

interface Commit {
  readonly command: string
  readonly term: number
}

export const isPrefix = (words: ReadonlyArray<string>, of: ReadonlyArray<string>): boolean => words.every((word, i) => word === of[i])

/** A replica with an autopilot, whose state is a list of words. It has a clock of its own, which can be set back. */
export class Process {
  words: string[] = []
  /** True once a snapshot has replaced words that it had applied. */
  hasLostWords = false
  /** Null once it has stopped. */
  server: Server | null = null
  stopReason: string | undefined
  /** Its rejections, and why it has stopped. */
  readonly reports: string[] = []
  /** The words that it has applied. The search takes them out. */
  readonly commits: Commit[] = []
  /** Its steps. The search takes them out. */
  readonly steps: Inspection[] = []
  /** The packets that it has sent. The network takes them out. */
  readonly outbox: Packet[] = []
  private readonly inputs: [atMs: number, input: Input][] = []
  private readonly scheduler: VirtualScheduler
  private readonly arrived$ = new Subject<unknown>()
  private readonly storage: MemoryStorage
  private record: ClusterRecord
  private index = logIndex(0)
  private readonly autopilot: Autopilot
  private readonly raft: Raft<string>

  constructor(readonly origin: Origin) {
    const { id, peers, volume, seed, snapshotEvery, wallMs } = origin
    const random = seeded(seed)
    const scheduler = Object.assign(new VirtualScheduler(), { wallNow: (): number => wallMs + scheduler.now() })
    const conditions = new Conditions()
    this.scheduler = scheduler
    this.storage = volume.storage.copy()
    this.record = volume.record
    this.autopilot = new Autopilot({
      ...{ id, cluster: 'words', mayFound: true, heals: null, healing: defaultHealing, conditions, scheduler },
      peers: new Map(peers.map((host) => [host, { host, port: defaultPort }])),
      port: this.port(random),
      storage: withNonce(this.storage, seed.toString(16).padStart(32, '0')),
      record: { read: () => of(this.record), write: (record) => of((this.record = record)) },
    })
    const { network, storage, isHeld$ } = this.autopilot
    const snapshots = { everyEntries: snapshotEvery, take: () => of({ index: this.index, data: utf8.encode(this.words.join()) }) }
    this.raft = createWiredRaft(
      {
        id,
        network,
        storage,
        scheduler,
        random,
        snapshots,
        codec: utf8,
        stateMachine: this.stateMachine,
        forwardProposals: true,
        step: checkedStep,
      },
      { conditions, isHeld$, standsAtOnce: true, warn: () => undefined },
    )
    this.raft.rejected$.subscribe(({ reason }) => this.reports.push(reason))
    this.raft.inspect$.subscribe(({ after }) => (this.server = this.stopReason === undefined ? after : null))
    this.raft.inspect$.subscribe((step) => this.steps.push(step))
    this.raft.stopped$.subscribe((reason) => {
      this.server = null
      this.stopReason = reason._tag
      if ('message' in reason) this.reports.push(reason.message)
    })
    this.autopilot.steer(this.raft)
    this.raft.start()
  }

  /** Reverts a machine to a snapshot with its memory. */
  static from({ origin, inputs, nowMs }: Memory): Process {
    const process = new Process(origin)
    for (const [atMs, input] of inputs) {
      process.scheduler.runUntil(atMs)
      process.take(input)
    }
    process.scheduler.runUntil(nowMs)
    process.outbox.length = 0
    process.commits.length = 0
    process.steps.length = 0
    return process
  }

  get memory(): Memory {
    return { origin: this.origin, inputs: [...this.inputs], nowMs: this.scheduler.now() }
  }

  /** A copy of its directory as it is now. */
  get volume(): Volume {
    return { storage: this.storage.copy(), record: this.record }
  }

  get health(): ReplicaHealth {
    return healthOf(this.autopilot, this.raft)
  }

  /** True if a packet of another replica has reached it. */
  get hasHeardOthers(): boolean {
    return this.inputs.some(([, input]) => typeof input !== 'string' && input._tag !== 'Unreachable' && input._tag !== 'Ended')
  }

  pass(ms: number): void {
    this.scheduler.runUntil(this.scheduler.now() + ms)
  }

  take(input: Input): void {
    this.inputs.push([this.scheduler.now(), input])
    if (typeof input === 'string') this.raft.propose(input)
    else if (input._tag === 'Unreachable' || input._tag === 'Ended') this.arrived$.next({ _tag: input._tag, peer: input.from })
    else this.arrived$.next({ _tag: 'Received', message: input })
    this.pass(0)
  }

  private readonly stateMachine: StateMachine<string, null> = (apply$, snapshot) => {
    const words = (snapshot === null ? '' : utf8.decode(snapshot.data)).split(',').filter(Boolean)
    this.hasLostWords ||= !isPrefix(this.words, words)
    this.words = words
    this.index = snapshot?.index ?? logIndex(0)
    return apply$.pipe(
      tap(({ index, command }) => ((this.index = index), words.push(command))),
      tap((commit) => this.commits.push(commit)),
      map(({ index }) => ({ index, result: null })),
    )
  }

  private port(random: () => number): SimulatedPort {
    const { id } = this.origin
    const sending = (packet$: Observable<Packet>) =>
      packet$.pipe(
        tap((packet) => this.outbox.push(packet)),
        ignoreElements(),
      )
    const network = { join: () => (packet$: Observable<Packet>) => merge(sending(packet$), this.arrived$) }
    const process = { lifetime: new Subscription(), enter: (work: () => void) => work(), random }
    return new SimulatedPort(id, id, process as never, this.scheduler, { network: network as never, observer: { unreachable: 0 } })
  }
}

/** A process that is made again must have the same run. */
const withNonce = (storage: MemoryStorage, nonce: string): Storage => ({
  open: () => storage.open().pipe(map((open) => ({ ...open, run: () => ({ ...open.run!(), nonce }) }))),
})
