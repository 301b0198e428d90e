import {
  afterGraces,
  afterPreVote,
  afterStep,
  type ElectionWait,
  noElectionWait,
  waitsWithElection,
} from '../../../../src/raft/electionWait.js'
import { InvariantViolation } from '../../../../src/raft/error.js'
import type { RaftEvent } from '../../../../src/raft/event.js'
import { logIndex, type NodeId, type Term } from '../../../../src/raft/ids.js'
import type { checkedStep } from '../../../../src/raft/invariants.js'
import type { Message } from '../../../../src/raft/messages.js'
import type { Settings } from '../../../../src/raft/settings.js'
import type { Configuration } from '../../../../src/raft/state/configuration.js'
import { restart, type Server } from '../../../../src/raft/state/server.js'
import { emptyDisk } from '../../../../streams/testing/disk.js'
import { changeOf } from '../../../../streams/testing/transcriptCommands.js'
import { noHistory, observed } from '../../../../streams/testing/search/history.js'
import type { SearchedHost } from '../../../../streams/testing/search/host.js'
import { type HostEvent, takeTurn } from '../../../../streams/testing/search/hostStep.js'
import { commandOf } from '../../../../streams/testing/search/tables.js'

/** The part of a cluster that moves in an exchange of messages. */
export interface Exchange {
  readonly among: ReadonlyArray<NodeId>
  /** The disks of these servers do nothing. */
  readonly slowDisks?: ReadonlyArray<NodeId>
  /** Ends the exchange early. It is asked before each message. */
  readonly until?: () => boolean
}

const maxMessagesPerExchange = 100_000

/**
 * One way through the model of the search, with a clock. Hosts are values, so a copy of the cluster costs little. Each
 * move is named like its command in a transcript, and `tell` gets that command. A server waits with an election as it
 * does in the loop.
 */
export class Walker {
  now = 0
  /** The number of timeouts and pre-votes that have passed because a server waited. */
  waited = 0
  private hosts = new Map<NodeId, SearchedHost>()
  private waits = new Map<NodeId, ElectionWait>()
  private inFlight: Message[] = []
  private history = noHistory
  private requests = 0

  constructor(
    private readonly step: typeof checkedStep,
    private readonly tell?: (command: string) => void,
  ) {}

  get ids(): ReadonlyArray<NodeId> {
    return [...this.hosts.keys()]
  }

  server(id: NodeId): Server {
    return this.hosts.get(id)!.server
  }

  leads(id: NodeId): boolean {
    return this.server(id).role._tag === 'Leader'
  }

  isWriting(id: NodeId): boolean {
    return this.server(id).writeProgress.pending.length > 0
  }

  /** The time at which the last grace runs out. */
  get endOfGraces(): number {
    return Math.max(this.now, ...[...this.waits.values()].flatMap(({ graces }) => graces.map(({ since, ms }) => since + ms)))
  }

  /** A copy that goes its own way, and reports no commands. */
  fork(): Walker {
    const { now, hosts, waits, inFlight, history, requests } = this
    return Object.assign(new Walker(this.step), {
      now,
      hosts: new Map(hosts),
      waits: new Map(waits),
      inFlight: [...inFlight],
      history,
      requests,
    })
  }

  /** Throws an `InvariantViolation` if a property of Figure 3 does not hold. */
  checkSafety(): void {
    this.history = observed(this.history, [...this.hosts.values()])
  }

  start(id: NodeId, settings: Settings, configuration: Configuration): void {
    const disk = emptyDisk(configuration, null)
    this.hosts.set(id, { server: restart(id, settings, disk), disk, unsynced: [], waiting: [], flushDue: false })
    this.happens(id, { _tag: 'Started' })
  }

  wait(ms: number): void {
    this.tell?.(`wait ${ms}`)
    this.now += ms
  }

  timeout(id: NodeId): void {
    if (this.waitsWithElection(id)) return
    this.tell?.(`timeout ${id}`)
    this.happens(id, { _tag: 'ElectionTimedOut', generation: this.server(id).counters.electionTimer })
  }

  heartbeat(id: NodeId): void {
    this.tell?.(`heartbeat ${id}`)
    this.happens(id, { _tag: 'HeartbeatDue', generation: this.server(id).counters.heartbeat })
  }

  propose(id: NodeId): void {
    const request = ++this.requests
    this.tell?.(`propose ${id} ${request}`)
    this.happens(id, { _tag: 'Proposed', request, commands: [commandOf(request)] })
  }

  /** `words` are those of a transcript: `promote n4 remove n2`. */
  change(id: NodeId, words: ReadonlyArray<string>): void {
    this.tell?.(`change ${id} ${words.join(' ')}`)
    this.happens(id, { _tag: 'MembershipRequested', request: ++this.requests, change: changeOf(words) })
  }

  /** The server learns that the leader of this term asks for a grace. */
  grant(id: NodeId, term: Term, ms: number): void {
    this.tell?.(`# ${id} grants the leader of term ${term} a grace of ${ms} ms`)
    this.waits.set(id, afterGraces(this.waitOf(id), [{ marker: {}, term, ms }], this.now))
  }

  persist(id: NodeId): void {
    const count = this.server(id).writeProgress.pending.length
    if (count === 0) return
    this.tell?.(`persist ${id}`)
    this.turn(id, { _tag: 'Persists', count })
  }

  /** The server loses what is not on its disk, and starts again. */
  crash(id: NodeId): void {
    this.tell?.(`crash ${id}\nrestart ${id}`)
    this.turn(id, { _tag: 'Crashes', survive: 0 })
  }

  /** A crash after which the disk has no commit hint. A torn write may leave the hint behind its entries. */
  loseHint(id: NodeId): void {
    const host = this.hosts.get(id)!
    this.tell?.(`crash ${id}\nrestart ${id} commit 0`)
    this.hosts.set(id, { ...host, disk: { ...host.disk, commitIndex: logIndex(0) } })
    this.turn(id, { _tag: 'Crashes', survive: 0 })
  }

  /** All messages in flight are lost. */
  drop(): void {
    for (const { from, to } of this.inFlight.splice(0)) this.tell?.(`drop ${from} → ${to}`)
  }

  /** Disks write and messages arrive, until nothing is left to do. Messages from or to other servers stay in flight. */
  exchange({ among, slowDisks = [], until }: Exchange): void {
    for (let count = 0; count < maxMessagesPerExchange; count++) {
      for (const id of among) while (!slowDisks.includes(id) && this.isWriting(id)) this.persist(id)
      const next = this.inFlight.findIndex(({ from, to }) => among.includes(from) && among.includes(to))
      if (next < 0 || until?.() === true) return
      this.deliver(this.inFlight.splice(next, 1)[0]!)
    }
    throw new InvariantViolation('without timers, a cluster comes to rest', `${maxMessagesPerExchange} messages have arrived`)
  }

  private deliver(message: Message): void {
    const { _tag, from, to } = message
    if (_tag === 'PreVote') this.waits.set(to, afterPreVote(this.waitOf(to), from, this.server(to), this.now))
    if (_tag === 'PreVote' && this.waitsWithElection(to)) return this.tell?.(`drop ${from} → ${to}`)
    this.tell?.(`deliver ${from} → ${to}`)
    this.happens(to, { _tag: 'Received', message })
  }

  private waitOf(id: NodeId): ElectionWait {
    return this.waits.get(id) ?? noElectionWait
  }

  private waitsWithElection(id: NodeId): boolean {
    const waits = waitsWithElection(this.waitOf(id), this.server(id), this.now)
    this.waited += Number(waits)
    return waits
  }

  /** The step of Raft, from which its server also gathers the evidence of slow votes. */
  private readonly watchedStep: typeof checkedStep = (before, event, at) => {
    const stepped = this.step(before, event, at)
    this.waits.set(before.id, afterStep(this.waitOf(before.id), { at, event, before, after: stepped.server }))
    return stepped
  }

  private happens(id: NodeId, event: RaftEvent): void {
    this.turn(id, { _tag: 'Happens', event })
  }

  private turn(id: NodeId, event: HostEvent): void {
    const before = this.hosts.get(id)!
    if (event._tag === 'Crashes') this.waits.delete(id)
    const { host, sent } = takeTurn(before, event, { step: this.watchedStep, longTurns: true }, this.now)
    this.hosts.set(id, host)
    this.inFlight.push(...sent)
    if (event._tag === 'Crashes' || host.server.lastApplied > before.server.lastApplied) this.tell?.(`apply ${id}`)
    if (!host.flushDue) return
    this.tell?.(`flush ${id}`)
    this.happens(id, { _tag: 'Flush' })
  }
}
