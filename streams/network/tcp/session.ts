import type { Socket } from 'node:net'
import { BehaviorSubject, filter, map, merge, type Observable, Subject, Subscription } from 'rxjs'
import type { Address } from '../../../src/raft/state/address.js'
import { byCodeUnit, type Incarnation, type NodeId } from '../../../src/raft/ids.js'
import { type AddressMap, addressMap } from '../addressMap.js'
import { Ends } from '../ends.js'
import type { NetworkEvent, NetworkUser, Rejected } from '../network.js'
import { silence } from '../silence.js'
import { announcementFrame } from './announcement.js'
import type { Counts } from './counts.js'
import type { DataDirectories } from './dataDirectories.js'
import { type Greeting, greetingTo } from './greeting.js'
import type { TcpSettings } from './options.js'
import { Outboxes } from './outboxes.js'
import { type HandshakeRejection, closeFrame, kindOf, refusalBy, type RefusalCode } from './refusal.js'
import { type Listener, GroupEndpoint } from './groupEndpoint.js'
import { keepAlive, type Written } from './keepAlive.js'

/**
 * The state of a running network, from its first server to its last. The calling half and the called half share it, and
 * so do all groups.
 */
export class TcpSession {
  /** Emits a server that is to be called at once: it has just called us, or a connection with it has closed. */
  readonly callNow$ = new Subject<NodeId>()
  readonly ends = new Ends((peer) => this.ended(peer))
  /** All that ends with this session. */
  readonly subscription = new Subscription()
  /** The addresses to call, from now on. */
  readonly addresses$: Observable<AddressMap>
  private readonly sockets = new Set<Socket>()
  private readonly reached$ = new BehaviorSubject<ReadonlyMap<NodeId, Incarnation>>(new Map())
  private readonly endpoints = new Map<number, GroupEndpoint>()
  /** Emits when a configuration has changed, and when a group has joined or left. */
  private readonly changed$ = new BehaviorSubject(null)
  /** Emits an endpoint that must be announced on the open connections. */
  private readonly toAnnounce$ = new Subject<GroupEndpoint>()
  private firstRun: number | undefined
  /** Group 0's record of data directories, and of servers that run from a copy. The core knows it for the others. */
  readonly directories: DataDirectories

  constructor(
    public settings: TcpSettings,
    readonly counts: Counts,
    readonly outboxes: Outboxes = new Outboxes(settings),
  ) {
    this.directories = this.endpointAt(0).directories
    this.addresses$ = this.changed$.pipe(map(() => this.addresses))
    this.subscription.add(
      settings.peers$?.subscribe((peers) => {
        this.settings = { ...this.settings, peers }
        this.changed$.next(null)
      }),
    )
  }

  /** The server `user` of a group joins, until it leaves its endpoint. */
  join(group: number, user: NetworkUser, listener: Listener): GroupEndpoint {
    const endpoint = this.endpointAt(group)
    endpoint.take(user, listener)
    if (group === 0) this.settings = { ...this.settings, first: user.constants ?? {} }
    this.toAnnounce$.next(endpoint)
    return endpoint
  }

  /**
   * The others end a connection when they hear of a later run of group 0 than its own. So they are notified that this
   * run is over, before another one can begin.
   */
  leave(endpoint: GroupEndpoint): void {
    endpoint.leave()
    if (endpoint.group !== 0) return
    this.settings = { ...this.settings, first: null }
    if (this.isUsed) this.toAnnounce$.next(endpoint)
  }

  /** The server of group 0, which a greeting describes. */
  get first(): NetworkUser | null {
    return this.endpointOf(0)?.user ?? null
  }

  private endpointAt(group: number): GroupEndpoint {
    let endpoint = this.endpoints.get(group)
    if (endpoint === undefined) {
      endpoint = new GroupEndpoint(group, this.settings.id, this.reached$, this.settings.scheduler)
      this.endpoints.set(group, endpoint)
      this.subscription.add(endpoint.configuration$.subscribe(() => this.changed$.next(null)))
    }
    return endpoint
  }

  /** True while a server uses this network. */
  get isUsed(): boolean {
    return this.taken.length > 0
  }

  /** The endpoint of a group whose server is here. */
  endpointOf(group: number): GroupEndpoint | undefined {
    const endpoint = this.endpoints.get(group)
    return endpoint?.isTaken === true ? endpoint : undefined
  }

  private get taken(): ReadonlyArray<GroupEndpoint> {
    return [...this.endpoints.values()].filter(({ isTaken }) => isTaken).sort((a, b) => a.group - b.group)
  }

  private get addresses(): AddressMap {
    const { id, peers } = this.settings
    return addressMap(id, peers, ...this.taken.map(({ configuration$ }) => configuration$.value))
  }

  /**
   * Emits an event about a connection: a loss to all servers, and a refusal to one, since its operator is that of all.
   */
  emit(event: NetworkEvent): void {
    for (const endpoint of event._tag === 'Rejected' ? this.taken.slice(0, 1) : this.taken) endpoint.emit(event)
  }

  /**
   * The process of `peer` has ended. If there are several groups, each has another server that campaigns first for the
   * role of the leader. So one server does not lead them all.
   */
  private ended(peer: NodeId): void {
    const { id } = this.settings
    const left = [id, ...this.addresses.keys()].filter((other) => other !== peer).sort(byCodeUnit)
    for (const endpoint of this.taken) {
      const waits = this.taken.length > 1 && left[endpoint.group % left.length] !== id
      endpoint.emit(waits ? { _tag: 'Ended', peer, waits } : { _tag: 'Ended', peer })
    }
  }

  /** Notifies all servers that the network cannot work. */
  fail(error: unknown): void {
    for (const endpoint of this.taken) endpoint.fail(error)
  }

  /** Notifies all servers in a later turn that messages to `peer` were probably lost. */
  lostTo(peer: NodeId): void {
    for (const endpoint of this.taken) endpoint.lostTo(peer)
  }

  /** The greeting of this machine to `to`. */
  greetingTo(to: NodeId, named?: boolean): Greeting {
    const run = this.first?.run?.()
    this.firstRun ??= run?.number
    return greetingTo(to, this.settings, { named, run, since: this.firstRun, replica: this.first?.incarnation ?? undefined })
  }

  /**
   * Announces to the other end each group that is here or joins, while the result is subscribed to. Our greeting has
   * announced of `greetedFor`.
   */
  announcing(socket: Socket, greetedFor = this.first): Subscription {
    const announce = ({ group, isTaken, user: { incarnation, constants = {}, run } }: GroupEndpoint): void => {
      const server = { group, incarnation: incarnation ?? this.settings.incarnation, constants, run: isTaken ? run?.() : undefined }
      socket.write(announcementFrame(server))
    }
    if (this.first !== greetedFor) announce(this.endpointAt(0))
    for (const endpoint of this.taken) if (endpoint.group !== 0) announce(endpoint)
    return this.toAnnounce$.subscribe(announce)
  }

  /** The address at which `peer` is called now; null if none is known. */
  addressOf(peer: NodeId): Address | null {
    return this.addresses.get(peer) ?? null
  }

  /**
   * True if `peer` is a member of a group or was given by the operator, and has the data directory that is known for
   * its name. Without the second condition, a stranger could fill the table of connections under the name of a member.
   */
  isListed(peer: NodeId, directory: Incarnation): boolean {
    const isGiven = Object.hasOwn(this.settings.peers, peer)
    return this.taken.some(({ directories }) => (isGiven || !directories.isOutsider(peer)) && directories.isKnown(peer, directory))
  }

  /** True if its messages pass now, or will pass as soon as our own call has reached it. */
  willAccept(peer: NodeId, directory: Incarnation): boolean {
    return this.taken.some((endpoint) => endpoint.isAuthenticated(peer, directory)) || this.addressOf(peer) !== null
  }

  /** Why a caller with this data directory is refused; null if one group accepts it. */
  rejection(peer: NodeId, directory: Incarnation): HandshakeRejection | null {
    const rejections = this.taken.map(({ directories }) => directories.rejection(peer, directory))
    return rejections.includes(null) ? null : (rejections[0] ?? null)
  }

  /** Emits as soon as there is a rejection. */
  contradicted(peer: NodeId, directory: Incarnation): Observable<HandshakeRejection> {
    return merge(this.changed$, this.reached$).pipe(
      map(() => this.rejection(peer, directory)),
      filter((rejection) => rejection !== null),
    )
  }

  /** Ends the calls to `peer` at its old address. */
  callerEnded(peer: NodeId): void {
    const counts = this.counts.of(peer)
    counts.dropped += this.outboxes.hangUp(peer)
    if (this.addressOf(peer) === null && !counts.receiving) this.counts.forget(peer)
    this.lostTo(peer)
  }

  /** Binds `socket` to this run: it ends when the run ends. */
  adopt(socket: Socket): void {
    this.sockets.add(socket)
    socket.once('close', () => this.sockets.delete(socket))
    // Node throws an error that has no listener. `close` follows each error and does the work.
    socket.on('error', () => undefined)
  }

  end(): void {
    this.subscription.unsubscribe()
    for (const socket of this.sockets) socket.destroy()
  }

  /** Counts a rejection and sends it to the other end, whose connection then ends. */
  reject(socket: Socket, from: string, rejection: HandshakeRejection): Rejected {
    this.hangUp(socket, rejection.code)
    return this.object(from, rejection)
  }

  /** Counts a rejection that ends no connection. */
  object(from: string, { code, reason }: HandshakeRejection): Rejected {
    const kind = kindOf(code)
    this.counts.reject(kind)
    return { _tag: 'Rejected', from, kind, reason }
  }

  /** Counts that the other end has hung up, and says what to do about it. */
  rejectedBy(peer: NodeId, code: RefusalCode | null): Rejected {
    const rejected = refusalBy(peer, code, this.settings.id)
    this.counts.reject(rejected.kind)
    return rejected
  }

  /** Emits when nothing has arrived for `idleTimeoutMs`. Until then it sends keep-alives. */
  silence(socket: Socket): Observable<void> {
    return silence(socket, this.settings, () => {
      if (!socket.writableNeedDrain) socket.write(keepAlive(this.written()))
    })
  }

  /** How much each server has written. Servers whose storage does not report it are left out. */
  private written(): ReadonlyArray<Written> {
    const written = this.taken.flatMap(({ group, user }): ReadonlyArray<Written> => {
      const run = user.run?.()
      return run === undefined ? [] : [[group, run.written]]
    })
    return written.length === 0 || written[0]![0] === 0 ? written : [[0, 0], ...written]
  }

  /**
   * Closing at once would reset the connection, and the reset would overtake the reason. So keep reading for a while,
   * and drop what comes.
   */
  private hangUp(socket: Socket, code: RefusalCode): void {
    const { handshakeTimeoutMs, scheduler } = this.settings
    socket.removeAllListeners('data')
    socket.resume()
    socket.end(closeFrame(code))
    const deadline = scheduler.schedule(() => socket.destroy(), handshakeTimeoutMs)
    socket.once('close', () => deadline.unsubscribe())
  }
}
