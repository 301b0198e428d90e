import {
  BehaviorSubject,
  concat,
  concatMap,
  connect,
  defer,
  distinctUntilChanged,
  EMPTY,
  filter,
  ignoreElements,
  map,
  merge,
  mergeAll,
  mergeMap,
  NEVER,
  type Observable,
  of,
  type SchedulerLike,
  Subject,
  switchMap,
  takeUntil,
  tap,
  throwError,
  timer,
} from 'rxjs'
import { toleranceAt } from '../../../src/raft/autopilot/contacts.js'
import { expelledAt, recordsRemovals, unrecordedText } from '../../../src/raft/autopilot/expulsion.js'
import { decideBootstrap, isFounder } from '../../../src/raft/autopilot/bootstrap.js'
import { type Healing, type Prospect, prospectOf } from '../../../src/raft/autopilot/healing.js'
import { type Directory, type Founding, isOfCopy, namesText, type Status } from '../../../src/raft/autopilot/status.js'
import { byCodeUnit, type NodeId } from '../../../src/raft/ids.js'
import type { Message } from '../../../src/raft/messages.js'
import { hearsLeader } from '../../../src/raft/rules/checkQuorum.js'
import { type Address, isSameAddress } from '../../../src/raft/state/address.js'
import { logFrom } from '../../../src/raft/state/chunkedLog.js'
import {
  type Configuration,
  incarnationOf,
  type Member,
  members,
  membersOf,
  type Simple,
  voterSets,
  votersOnly,
} from '../../../src/raft/state/configuration.js'
import { leaderOf, leads, type Server } from '../../../src/raft/state/server.js'
import { carryingAsk, type Network, type NetworkError, type NetworkUser } from '../network/network.js'
import type { OpenStorage, Storage } from '../storage/storage.js'
import { type ClusterRecord, Belongings, type ClusterRecordStorage } from './clusterRecord.js'
import { Events } from './events.js'
import { Healer, type Piloted } from './healer.js'
import type { PeerAddresses, PeerPort } from './peerPort.js'
import { addressText, Probing } from './probing.js'
import { Readiness } from './readiness.js'
import { addressesFor, hasEntries, isMember, maySend } from './standing.js'
import { keptMs, recentMs, Statuses } from './statuses.js'

export interface AutopilotOptions {
  readonly id: NodeId
  readonly cluster: string
  /** The founders. */
  readonly peers: ReadonlyMap<NodeId, Address>
  readonly clientAddress?: Address | undefined
  readonly mayFound: boolean
  /** Null: a cluster heals if it has founded itself. */
  readonly heals: boolean | null
  readonly healing: Healing
  readonly port: PeerPort
  /** It has an incarnation. A new one has no members. */
  readonly storage: Storage
  readonly record: ClusterRecordStorage
  readonly scheduler: SchedulerLike
}

const tickMs = 100
/** The time between two probes of an address: while something is missing, after a while of that, and at rest. */
const probeMs = { eager: 200, patient: 1_000, leader: 2_000, atRest: keptMs / 3 }
const patienceMs = 5_000
/** A founder listens for so long before it founds. By then a member with data that it does not know has called. */
const graceMs = 1.5 * probeMs.patient

/**
 * Lets a Raft server found its cluster, join it and heal it (docs/replicas.md). It stands between the server and its
 * sinks: give the server `network` and `storage`, and call `steer` before it starts.
 *
 *   statuses ──▶ decideBootstrap ──▶ the founding on the disk ──▶ the network of that cluster
 *       └──────▶ nextRemedy, at the leader ──▶ changeMembership
 */
export class Autopilot {
  readonly events: Events
  private readonly belongings: Belongings
  private readonly statuses: Statuses
  private readonly probing: Probing
  private readonly healer: Healer
  private readonly readiness: Readiness
  private readonly peers$ = new BehaviorSubject<PeerAddresses>({})
  /** A value here stops the server, as an error of its network. */
  private readonly stop$ = new Subject<unknown>()
  /** They are known when the storage is open. Nothing asks before. */
  private self!: Directory
  private server!: Server
  private user: NetworkUser | undefined
  /** True for the directory of an operator, which names its members before it has an entry. */
  private isBootstrapped = false
  private startedAt = 0
  private settledAt = 0

  constructor(private readonly options: AutopilotOptions) {
    const { scheduler, port } = options
    this.events = new Events(scheduler)
    this.belongings = new Belongings(options.record)
    this.statuses = new Statuses(scheduler)
    this.probing = new Probing(port, () => this.status(), scheduler)
    this.healer = new Healer(options.healing)
    const { promoteAfterMs } = options.healing
    this.readiness = new Readiness({ prospectIn: (configuration) => this.prospectIn(configuration), promoteAfterMs }, scheduler)
  }

  readonly storage: Storage = {
    open: () =>
      defer(() => this.options.storage.open()).pipe(
        concatMap((opened) => this.options.record.read().pipe(mergeMap((record) => this.begin(opened, record)))),
      ),
  }

  readonly network: Network = carryingAsk((message$, user) => {
    this.user = user
    const sent$ = message$.pipe(filter((message) => this.maySend(message)))
    const peers$ = this.peers$.pipe(distinctUntilChanged((a, b) => JSON.stringify(a) === JSON.stringify(b)))
    const networkOf = (founding: Founding | null): Network =>
      this.options.port.network(founding?.clusterId ?? `none-${this.self.incarnation}`, peers$, (status) => this.answer(status))
    const event$ = this.belongings.open$.pipe(switchMap((founding) => (founding === 'Closed' ? NEVER : networkOf(founding)(sent$, user))))
    return merge(event$, this.belongings.run$, this.stop$.pipe(mergeMap((reason) => throwError(() => reason))))
  })

  /** Steers the server until it stops. */
  steer(raft: Piloted): void {
    const started$ = new Subject<void>()
    raft.state$.subscribe((server) => {
      const before = this.server as Server | undefined
      this.server = server
      if (before === undefined) started$.next()
      else this.moved(before, server)
    })
    started$
      .pipe(
        switchMap(() => timer(0, tickMs, this.options.scheduler)),
        connect((tick$) => merge(this.readiness.reading(raft, tick$), tick$.pipe(mergeMap(() => this.tick(raft))))),
        takeUntil(raft.stopped$),
      )
      .subscribe({ error: (error: unknown) => this.stop$.next(error) })
  }

  /** Why this replica does not serve; null if it does. */
  whyNotReady(): string | null {
    if (this.hasData) return this.readiness.whyNot(this.server)
    return this.whyWaiting() ?? `${this.options.id} is empty, and waits for a leader.`
  }

  /** The number of further voters that may fail, as the leader has last said. 0 without a leader. */
  failureTolerance(): number {
    const { server, now } = this
    if (!hearsLeader(server, now)) return 0
    const ofLeader = this.fellows(keptMs).findLast(({ id }) => id === leaderOf(server))
    return toleranceAt(server, now) ?? ofLeader?.failureTolerance ?? 0
  }

  get heals(): boolean {
    return this.options.heals ?? (this.belongings.value.founding?.founders.length ?? 0) > 0
  }

  private get now(): number {
    return this.options.scheduler.now()
  }

  private get hasData(): boolean {
    return this.isBootstrapped || hasEntries(this.server)
  }

  /** Whether healing will promote this replica. It knows the leader's `peers`, and assumes that `heal` is the same. */
  private prospectIn(configuration: Simple): Prospect {
    if (!this.heals) return 'None'
    const [own, heard] = [this.status(), this.fellows(keptMs)]
    const self = heard.findLast(({ id }) => id === leaderOf(this.server)) ?? own
    const isSilent = (learner: Member): boolean =>
      this.failureOfMember(learner) !== '' && !heard.some(({ incarnation }) => incarnation === learner.incarnation)
    const silent = configuration.learners.filter(isSilent).map(({ id }) => id)
    return prospectOf(own.id, { self, configuration, heard: [own, ...heard] }, silent, this.options.healing)
  }

  /** An empty founder gets the founders as its first configuration. It is not stored, so `peers` may still change. */
  private begin(opened: OpenStorage, stored: ClusterRecord): Observable<OpenStorage> {
    const { id, peers, mayFound, record: storage } = this.options
    const { log, incarnation } = opened.recovered
    this.self = { id, incarnation: incarnation! }
    this.startedAt = this.settledAt = this.now
    this.isBootstrapped = members(log.base.configuration).length > 0
    const { founding } = stored
    const hasJoined = founding !== null && !isFounder(this.self, founding)
    if (this.isBootstrapped || log.lastIndex > 0 || hasJoined || !peers.has(id) || (founding === null && !mayFound)) {
      this.belongings.begin(stored)
      return of(opened)
    }
    const configuration = votersOnly([...peers].map(([name, peerAddress]) => ({ id: name, peerAddress })))
    const ready = { ...opened, recovered: { ...opened.recovered, log: logFrom({ ...log.base, configuration }) } }
    const isSameList = founding?.founders.map((founder) => founder.id).join() === this.names.join()
    const record = { ...stored, founding: isSameList ? founding : null }
    // One founder elects itself without the network. So its founding is durable before it starts.
    const alone = peers.size === 1 ? decideBootstrap({ ...this.facts(), founding: null }, [], true) : null
    if (alone?._tag !== 'Found') {
      this.belongings.begin(record)
      return of(ready)
    }
    this.reportFounding(alone.founding)
    const founded = { ...stored, founding: alone.founding }
    return concat(storage.write(founded).pipe(ignoreElements(), tap({ complete: () => this.belongings.begin(founded) })), of(ready))
  }

  private get names(): ReadonlyArray<NodeId> {
    return [...this.options.peers.keys()].sort(byCodeUnit)
  }

  /** The status of a replica that knows nothing yet. */
  private facts(): Status {
    const { cluster, clientAddress, port } = this.options
    const { founding, expelled } = this.belongings.value
    const given = { cluster, peers: this.names, address: port.address(), clientAddress, run: this.user?.run?.() }
    return { ...this.self, ...given, founding, expelled, hasData: false, referrals: [], failureTolerance: null }
  }

  private status(): Status {
    const { server, hasData } = this
    const { log } = server
    const facts = this.facts()
    return {
      ...facts,
      hasData,
      referrals: membersOf(log.configuration).flatMap(({ id, peerAddress }) => this.peers$.value[id] ?? peerAddress ?? []),
      expelled: expelledAt(server, facts.expelled),
      failureTolerance: toleranceAt(server, this.now),
    }
  }

  /** The statuses of the last `ms` that belong to the founding of this replica. */
  private fellows(ms: number): ReadonlyArray<Status> {
    const clusterId = this.belongings.value.founding?.clusterId
    const all = this.statuses.within(ms).filter(({ founding }) => founding !== null && founding.clusterId === clusterId)
    return all.filter((status) => !isOfCopy(status, this.server.lastRuns)) // That may have become known since.
  }

  private maySend(message: Message): boolean {
    return maySend(message, this.self, this.belongings.value.founding, this.hasData)
  }

  private answer(status: Status): Status {
    this.hear(status)
    return this.status()
  }

  private hear(other: Status): void {
    const { id, cluster } = this.options
    const { founding } = this.belongings.value
    // The network reports a copy. Its status must not replace that of the member.
    if (other.incarnation === this.self.incarnation || isOfCopy(other, this.server.lastRuns)) return
    const who = `${other.id} at ${addressText(other.address)}`
    if (other.cluster !== cluster)
      return this.warn(`${who} is of the cluster ${other.cluster}, and ${id} of ${cluster}: correct \`peers\` or \`cluster\`.`)
    this.statuses.add(other)
    if (founding === null || other.founding === null) return
    if (other.founding.clusterId !== founding.clusterId) {
      if (this.hasData && other.hasData)
        this.warn(
          `${who} has data of ${other.founding.clusterId}, and ${id} of ${founding.clusterId}. They never mix: stop the one that is wrong, and move its directory away.`,
        )
      return
    }
    if (this.belongings.expel(other.expelled)) this.probing.hurry()
    if (other.failureTolerance !== null && other.expelled.includes(this.self.incarnation)) this.stop$.next(expelled(id))
  }

  private warn(message: string): void {
    this.events.holds({ _tag: 'Rejected', level: 'warn', message }, 0)
  }

  private moved(before: Server, server: Server): void {
    if (leads(before) && leads(server) && server.log.configuration !== before.log.configuration)
      this.spreadRemovals(before.log.configuration)
    if (before.role === server.role) return
    const leader = leaderOf(server)
    if (leader === null || leader === leaderOf(before)) return
    this.probing.hurry()
    this.events.report({ _tag: 'Leader', level: 'info', message: `${leader} leads in term ${server.currentTerm}.` })
  }

  /** This leader has changed the configuration `before`. Statuses spread a removal that the log cannot record. */
  private spreadRemovals(before: Configuration): void {
    const removed = this.healer.expelledBy(before, this.server.log.configuration)
    if (recordsRemovals(before) || !this.belongings.expel(removed)) return
    this.probing.hurry()
    if (this.heals) this.events.report({ _tag: 'Notice', level: 'warn', message: unrecordedText(this.server, before, removed) })
  }

  private tick(raft: Piloted): Observable<unknown> {
    if (this.belongings.open$.value === 'Closed') return EMPTY
    this.peers$.next(addressesFor(this.server, this.options.peers, this.fellows(keptMs), this.fellows(recentMs)))
    if (this.hasData) this.watch()
    else this.foundOrJoin()
    return merge(this.probe(), this.heal(raft))
  }

  private probe(): Observable<unknown> {
    const { server, now, options } = this
    const { configuration } = server.log
    const isSettled = isMember(server) && hearsLeader(server, now)
    if (isSettled) this.settledAt = now
    const heard = this.statuses.within(keptMs)
    const leader = heard.findLast(({ id }) => id === leaderOf(server))?.address
    const everyMs = (address: Address): number => {
      if (!isSettled) return now - this.settledAt < patienceMs ? probeMs.eager : probeMs.patient
      return leader !== undefined && isSameAddress(address, leader) ? probeMs.leader : probeMs.atRest
    }
    const addresses = [
      ...[...options.peers].flatMap(([id, address]) => (id === options.id ? [] : address)),
      ...membersOf(configuration).flatMap(({ id, peerAddress }) => (id === options.id ? [] : (this.peers$.value[id] ?? peerAddress ?? []))),
      // A replica that is no member yet must find the leader, and one without a leader the others.
      ...(isSettled ? [] : heard.flatMap(({ address, referrals }) => [address, ...referrals])),
    ]
    return of(...this.probing.due(addresses, everyMs)).pipe(
      mergeAll(),
      map((status) => this.hear(status)),
    )
  }

  /** Why an empty replica waits; null if nothing is missing. */
  private whyWaiting(): string | null {
    const decision = decideBootstrap(this.status(), this.statuses.within(recentMs), this.options.mayFound)
    if (decision._tag !== 'Wait') return null
    const { id, peers } = this.options
    return `${id} is empty, and waits: ${decision.why}.${[...peers].map(([name, address]) => this.failureOf(name, address)).join('')}`
  }

  /** A sentence on why the last probe of another replica had no answer; empty if it had one. */
  private failureOf(id: NodeId, address: Address | undefined): string {
    if (id === this.options.id || address === undefined) return ''
    const failure = this.probing.failureAt(address)
    return failure === null ? '' : ` ${id} at ${addressText(address)}: ${failure}.`
  }

  private failureOfMember({ id, peerAddress }: Member): string {
    return this.failureOf(id, this.peers$.value[id] ?? peerAddress)
  }

  private foundOrJoin(): void {
    const { id, mayFound } = this.options
    const decision = decideBootstrap(this.status(), this.statuses.within(recentMs), mayFound)
    if (decision._tag === 'Stay' || (decision._tag === 'Found' && this.now - this.startedAt < graceMs)) return
    if (decision._tag === 'Wait') return this.events.holds({ _tag: 'Waiting', level: 'warn', message: this.whyWaiting()! })
    const { founding } = decision
    this.belongings.bind(founding)
    if (decision._tag === 'Found') return this.reportFounding(founding)
    this.events.report({
      _tag: 'Joining',
      level: 'info',
      message: `${id} is empty, and joins ${founding.clusterId}, whose data ${decision.through} has.`,
    })
  }

  private reportFounding({ clusterId, founders }: Founding): void {
    const names = namesText(founders.map(({ id }) => id))
    const message = `Founding the NEW, EMPTY cluster ${clusterId}, because no data was found at ${names}. If there should be data, stop, and check the volumes.`
    this.events.report({ _tag: 'Founding', level: 'warn', message })
  }

  /** Reports why a replica with data does not serve. */
  private watch(): void {
    const { server, options } = this
    const why = this.whyNotReady()
    if (why === null) return
    const recent = this.fellows(recentMs)
    const isHeard = (id: NodeId): boolean => recent.some((other) => other.incarnation === incarnationOf(server.log.configuration, id))
    const voters = voterSets(server.log.configuration).flat()
    const missing = membersOf(server.log.configuration).filter(({ id }) => id !== options.id && voters.includes(id) && !isHeard(id))
    const failures = missing.map((member) => this.failureOfMember(member)).join('')
    const message =
      missing.length === 0 ? why : `${why} No member with data answers as ${namesText(missing.map(({ id }) => id))}.${failures}`
    this.events.holds({ _tag: 'Waiting', level: 'warn', message }, patienceMs)
  }

  private heal(raft: Piloted): Observable<unknown> {
    if (!this.heals || !leads(this.server)) return this.healer.rest()
    return this.healer.heal(raft, this.server, this.now, { self: this.status(), heard: this.fellows(recentMs) }).pipe(
      map(({ _tag, message }) => {
        if (_tag === 'Waiting') this.events.holds({ _tag, level: 'warn', message })
        else
          this.events.report({ _tag, level: _tag === 'Demoted' || _tag === 'Readmitted' || _tag === 'Removed' ? 'warn' : 'info', message })
      }),
    )
  }
}

const expelled = (id: NodeId): NetworkError => ({
  _tag: 'NetworkFailed',
  message: `An operator has removed ${id} from the cluster. To let it join again, start it with an empty data directory.`,
})
