import { type Configuration, noMembers, votersOnly } from '../../src/raft/state/configuration.js'
import type { Effect } from '../../src/raft/effect.js'
import { InvariantViolation } from '../../src/raft/error.js'
import type { RaftEvent } from '../../src/raft/event.js'
import { byCodeUnit, logIndex, type LogIndex, type NodeId, nodeId, type WriteSeq } from '../../src/raft/ids.js'
import { checkedStep } from '../../src/raft/invariants.js'
import type { Message } from '../../src/raft/messages.js'
import { printEffect, printEvent, printMessage } from '../../src/raft/print.js'
import { type Recovered, restart, type Server } from '../../src/raft/state/server.js'
import { figure2Settings, type Settings } from '../../src/raft/settings.js'
import type { Step } from '../../src/raft/step.js'
import { whole } from '../../src/options/checks.js'
import { checkNames, namesIn } from '../../src/options/names.js'
import { known } from '../../src/options/given.js'
import { type DiskRecord, emptyDisk, isOnDisk, recordsOf, written } from './disk.js'
import { HandNetwork } from './handNetwork.js'
import { discard, down, type HandServer } from './handServer.js'
import { watch } from './properties.js'

export { lastIndexOf } from './handServer.js'

/**
 * The options of `ClusterByHand`.
 *
 * @example
 * const options: ClusterOptions = { size: 5, namedDisks: true, settings: { leaderNoop: false }, step: immerStep }
 * new ClusterByHand(options).ids // ['n1', 'n2', 'n3', 'n4', 'n5']
 */
export interface ClusterOptions {
  /** Servers n1, n2, …; all vote. */
  readonly size: number
  /** The settings of the protocol that differ from Figure 2 of the paper. Default: none. */
  readonly settings?: Partial<Settings>
  /** True: data directories have names, so that a new disk under an old name is noticed (§6). Default false. */
  readonly namedDisks?: boolean
  /** The rules. Default `checkedStep`. */
  readonly step?: typeof checkedStep
}

/**
 * A cluster in which nothing happens by itself: every timeout, delivery, write and crash is a call.
 * The servers run the real `step`. After every call the invariants of each server and the properties
 * of the cluster are checked: `InvariantViolation` is thrown if one does not hold.
 *
 * @example
 * const cluster = new ClusterByHand({ size: 3 })
 * cluster.happens(nodeId('n1'), { _tag: 'ElectionTimedOut', generation: 1 })
 * cluster.persist(nodeId('n1'))
 * cluster.between(nodeId('n1'), nodeId('n2')) // [RequestVote]
 */
export class ClusterByHand {
  /** The names of its servers, with those that have joined. */
  ids: ReadonlyArray<NodeId>
  private readonly settings: Settings
  private readonly step: typeof checkedStep
  private readonly servers: Map<NodeId, HandServer>
  private readonly network = new HandNetwork()
  private readonly watch = watch()
  private requests = 0
  private restarts = 0
  private disks = 0
  private readonly namedDisks: boolean
  private now = 0

  constructor(options: ClusterOptions) {
    const { size, settings = {}, namedDisks = false, step = checkedStep } = known(options, ['size', 'settings', 'namedDisks', 'step'])
    checkSettings(settings)
    whole()('size', size)
    this.namedDisks = namedDisks
    this.step = step
    this.settings = { ...figure2Settings, ...settings }
    this.ids = Array.from({ length: size }, (_, i) => nodeId(`n${i + 1}`)).sort(byCodeUnit)
    this.servers = new Map(this.ids.map((id) => [id, down(id, this.newDisk(votersOnly(this.ids)))]))
    for (const id of this.ids) this.restart(id)
  }

  /** Starts one more server, which knows no members yet: it waits for a leader to add it (§6). */
  join(id: NodeId): Step {
    if (this.servers.has(id)) throw new Error(`there is a server ${id} already: give the newcomer another name`)
    this.servers.set(id, down(id, this.newDisk(noMembers)))
    this.ids = [...this.servers.keys()].sort(byCodeUnit)
    return this.restart(id)
  }

  /** The server loses its disk, and starts with a new, empty one. Messages in flight from it are lost. */
  wipe(id: NodeId): Step {
    this.crash(id)
    for (const other of this.ids) while (this.between(id, other).length > 0) this.take(id, other)
    Object.assign(this.at(id), down(id, this.newDisk(noMembers)))
    return this.restart(id)
  }

  private newDisk(configuration: Configuration): Recovered {
    return emptyDisk(configuration, this.namedDisks ? ++this.disks : null)
  }

  /** The server of that name. */
  at(id: NodeId): HandServer {
    const handServer = this.servers.get(id)
    if (handServer === undefined) throw new Error(`there is no server ${id}: the servers are ${this.ids.join(' ')}`)
    return handServer
  }

  /** The server at `id`, which must be running. */
  server(id: NodeId): Server {
    const { server } = this.at(id)
    if (server === null) throw new Error(`${id} is down: restart it first`)
    return server
  }

  /** Steps the server at `id`, and performs the effects that need no further call. */
  happens(id: NodeId, event: RaftEvent): Step {
    const handServer = this.at(id)
    const stepped = this.step(this.server(id), this.named(event), this.now)
    handServer.server = stepped.server
    for (const effect of stepped.effects) this.perform(handServer, effect)
    this.check(printEvent(event))
    return stepped
  }

  /** A message arrives with the name of its sender's data directory, or null. */
  private named(event: RaftEvent): RaftEvent {
    return event._tag === 'Received' ? { incarnation: this.at(event.message.from).disk.incarnation ?? null, ...event } : event
  }

  /** Time passes for all servers, and no timer fires by itself. */
  wait(ms: number): void {
    this.now += ms
  }

  /** A number that no earlier batch of commands had. */
  nextRequest(): number {
    return ++this.requests
  }

  /** Messages in flight, oldest first. */
  between(from: NodeId, to: NodeId): ReadonlyArray<Message> {
    return this.network.between(from, to)
  }

  /** Takes the n-th oldest message off its link. */
  take(from: NodeId, to: NodeId, n = 1): Message {
    return this.network.take(from, to, n)
  }

  /** Puts a message on its link, as the youngest; false if the link is cut. */
  post(message: Message): boolean {
    return this.network.post(message)
  }

  /** Cuts all links between the two groups. Messages in flight on them are lost. */
  cut(some: ReadonlyArray<NodeId>, others: ReadonlyArray<NodeId>): void {
    for (const id of [...some, ...others]) this.at(id)
    this.network.cut(some, others)
  }

  /** Mends all links. */
  heal(): void {
    this.network.heal()
  }

  /** True if no message can pass from one to the other. */
  isCut(from: NodeId, to: NodeId): boolean {
    return this.network.isCut(from, to)
  }

  /**
   * The disk has done every write up to `seq`, by default all of them: messages that waited are sent, and the server is
   * notified.
   */
  persist(
    id: NodeId,
    seq: WriteSeq = this.server(id).writeProgress.written,
  ): { readonly step: Step; readonly released: ReadonlyArray<Message> } {
    const handServer = this.at(id)
    this.sync(handServer, (record) => record.seq <= seq)
    const free = handServer.waiting.filter(({ after }) => after! <= seq)
    handServer.waiting = handServer.waiting.filter(({ after }) => after! > seq)
    const released = free.flatMap((effect) => (effect._tag === 'Send' ? [effect.message] : []))
    for (const effect of free) {
      if (effect._tag === 'Send') this.leave(handServer, effect.message)
      else discard(handServer, effect)
    }
    return { step: this.happens(id, { _tag: 'Persisted', seq }), released }
  }

  /** The disk does its next piece of snapshot work: it stores a piece, or reads a chunk. */
  store(id: NodeId): Step {
    const handServer = this.at(id)
    const [work, ...rest] = handServer.snapshotWork
    if (work === undefined) throw new Error(`the disk of ${id} has nothing to do about snapshots`)
    handServer.snapshotWork = rest
    const { ref, offset } = work
    if (work._tag === 'ReadChunk') {
      const data = handServer.snapshots.get(ref)!.slice(offset, offset + work.maxBytes)
      return this.happens(id, { _tag: 'ChunkRead', peer: work.peer, ref, offset, data })
    }
    const whole = Uint8Array.of(...(offset === 0 ? [] : handServer.snapshots.get(ref)!), ...work.data)
    handServer.snapshots = new Map(handServer.snapshots).set(ref, whole)
    return this.happens(
      id,
      work.last ? { _tag: 'SnapshotStored', ref, size: whole.length } : { _tag: 'ChunkStored', ref, offset: whole.length },
    )
  }

  /**
   * The state machine at `id` gives a snapshot of its state after `index`: all commands that it received up to there.
   */
  takeSnapshot(id: NodeId, index: LogIndex): Step {
    return this.happens(id, { _tag: 'SnapshotTaken', index, data: this.watch.stateAfter(index) })
  }

  /**
   * The server crashes and loses everything that is not on its disk. The first `survive` of the unacknowledged records
   * are on disk.
   */
  crash(id: NodeId, survive = 0): void {
    this.server(id)
    const handServer = this.at(id)
    const survivors = new Set(handServer.unsynced.slice(0, survive))
    this.sync(handServer, (record) => survivors.has(record))
    Object.assign(handServer, down(id, handServer.disk, handServer.snapshots))
    this.check(`${id} crashes`)
  }

  /** The server starts again, from its disk or from the given state. */
  restart(id: NodeId, recovered: Recovered = this.at(id).disk): Step {
    const handServer = this.at(id)
    if (handServer.server !== null) throw new Error(`${id} is running: crash it first`)
    // A new run must not use the numbers of an old one.
    const server = restart(id, this.settings, recovered, { firstMessage: this.restarts++ < this.ids.length ? 0 : this.restarts * 2 ** 20 })
    const { snapshot } = recovered
    const kept = new Map([...handServer.snapshots].filter(([ref]) => ref === snapshot?.ref))
    Object.assign(handServer, down(id, recovered, kept), { server })
    this.watch.restarted(id, snapshot === null ? recovered.log.base.index : logIndex(0))
    return this.happens(id, { _tag: 'Started' })
  }

  private perform(handServer: HandServer, effect: Effect): void {
    switch (effect._tag) {
      case 'Persist':
        handServer.unsynced = [...handServer.unsynced, ...recordsOf(effect)]
        return
      case 'Send':
        if (effect.after !== null && effect.after > handServer.server!.writeProgress.acknowledged)
          handServer.waiting = [...handServer.waiting, effect]
        else this.leave(handServer, effect.message)
        return
      case 'Apply':
        this.watch.applying(handServer.server!, effect)
        handServer.applying = [...handServer.applying, effect]
        return
      case 'Restore':
        this.watch.restoring(handServer.id, effect, handServer.snapshots.get(effect.snapshot.ref))
        handServer.applying = [...handServer.applying, effect]
        return
      case 'StoreSnapshot':
      case 'ReadChunk':
        handServer.snapshotWork = [...handServer.snapshotWork, effect]
        return
      case 'DiscardSnapshots':
        if (effect.after !== null && effect.after > handServer.server!.writeProgress.acknowledged)
          handServer.waiting = [...handServer.waiting, effect]
        else discard(handServer, effect)
        return
      case 'Ignored':
        if (this.namedDisks) return
        // All servers here are members. So a message that a server ignores shows a mistake of another one.
        throw new InvariantViolation('every message of a server is believed', printEffect(effect))
      case 'ArmElectionTimer':
        handServer.electionTimer = effect.generation
        return
      case 'ArmHeartbeat':
        handServer.heartbeatTimer = effect.generation
        return
      case 'ScheduleFlush':
        handServer.flushDue = true
        return
      case 'Appended':
      case 'Refused':
      case 'Unanswered':
      case 'ReadConfirmed':
      case 'ReadRefused':
      case 'ConfigurationAppended':
      case 'MembershipRefused':
      case 'TransferStarted':
      case 'TransferRefused':
      case 'TransferTimedOut':
        return
    }
  }

  private leave({ disk, server }: HandServer, message: Message): void {
    if (!isOnDisk(message, disk, server!))
      throw new InvariantViolation('nothing is promised before it is on disk (Figure 2)', printMessage(message))
    this.post(message)
  }

  private sync(handServer: HandServer, isDone: (record: DiskRecord) => boolean): void {
    handServer.disk = handServer.unsynced.filter(isDone).reduce(written, handServer.disk)
    handServer.unsynced = handServer.unsynced.filter((record) => !isDone(record))
  }

  private check(move: string): void {
    const servers = this.ids.map((id) => this.at(id))
    this.watch.check(servers, move)
  }
}

/** Throws `InvalidOption` for an unknown name. */
export const checkSettings = (settings: Partial<Settings>): void =>
  checkNames(settings, namesIn({ ...figure2Settings, holdsVersion: false, standsAtOnce: false, drawsTerms: false }), { within: 'settings' })
