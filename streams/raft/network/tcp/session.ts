import type { Socket } from 'node:net'
import { BehaviorSubject, filter, map, merge, type Observable, Subject, Subscription } from 'rxjs'
import type { Address } from '../../../../src/raft/state/address.js'
import { byCodeUnit, type Incarnation, type NodeId } from '../../../../src/raft/ids.js'
import { type AddressMap, addressMap } from '../addressMap.js'
import { Ends } from '../ends.js'
import type { NetworkEvent, NetworkUser, Rejected } from '../network.js'
import { silence } from '../silence.js'
import { announcementFrame } from './announcement.js'
import type { Counts } from './counts.js'
import type { DataDirectories } from './dataDirectories.js'
import { type Greeting, greetingTo, knowsGroups, type HandshakeRejection } from './greeting.js'
import type { TcpSettings } from './options.js'
import { Outboxes } from './outboxes.js'
import { closeFrame, kindOf, refusalBy, type RefusalCode } from './refusal.js'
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
  readonly life = new Subscription()
  /** The addresses to call, from now on. */
  readonly addresses$: Observable<AddressMap>
  private readonly sockets = new Set<Socket>()
  private readonly reached$ = new BehaviorSubject<ReadonlyMap<NodeId, Incarnation>>(new Map())
  private readonly seats = new Map<number, GroupEndpoint>()
  /** Emits when a configuration has changed, and when a group has joined or left. */
  private readonly changed$ = new BehaviorSubject(null)
  /** Emits a seat of which the open connections must be told. */
  private readonly news$ = new Subject<GroupEndpoint>()
  private firstRun: number | undefined
  /** What group 0 knows of data directories, and of servers that run from a copy. The core knows it for the others. */
  readonly directories: DataDirectories

  constructor(
    public settings: TcpSettings,
    readonly counts: Counts,
    readonly outboxes: Outboxes = new Outboxes(settings),
  ) {
    this.directories = this.endpointAt(0).directories
    this.addresses$ = this.changed$.pipe(map(() => this.addresses))
  }

  /** The server `user` of a group joins, until its seat is left. */
  join(group: number, user: NetworkUser, listener: Listener): GroupEndpoint {
    const seat = this.endpointAt(group)
    seat.take(user, listener)
    if (group === 0) this.settings = { ...this.settings, first: user.constants ?? {} }
    this.news$.next(seat)
    return seat
  }

  /**
   * The others end a connection when they hear of a later run of group 0 than its own. So they are told that this run
   * is over, before another one can begin.
   */
  leave(seat: GroupEndpoint): void {
    seat.leave()
    if (seat.group !== 0) return
    this.settings = { ...this.settings, first: null }
    if (this.isUsed) this.news$.next(seat)
  }

  /** The server of group 0, which a greeting describes. */
  get first(): NetworkUser | null {
    return this.endpointOf(0)?.user ?? null
  }

  private endpointAt(group: number): GroupEndpoint {
    let seat = this.seats.get(group)
    if (seat === undefined) {
      seat = new GroupEndpoint(group, this.settings.id, this.reached$, this.settings.scheduler)
      this.seats.set(group, seat)
      this.life.add(seat.configuration$.subscribe(() => this.changed$.next(null)))
    }
    return seat
  }

  /** True while a server uses this network. */
  get isUsed(): boolean {
    return this.taken.length > 0
  }

  /** The place of a group whose server is here. */
  endpointOf(group: number): GroupEndpoint | undefined {
    const seat = this.seats.get(group)
    return seat?.isTaken === true ? seat : undefined
  }

  private get taken(): ReadonlyArray<GroupEndpoint> {
    return [...this.seats.values()].filter(({ isTaken }) => isTaken).sort((a, b) => a.group - b.group)
  }

  private get addresses(): AddressMap {
    const { id, peers } = this.settings
    return addressMap(id, peers, ...this.taken.map(({ configuration$ }) => configuration$.value))
  }

  /**
   * Tells what concerns a connection: a loss to all servers, and a refusal to one, since its operator is that of all.
   */
  tell(event: NetworkEvent): void {
    for (const seat of event._tag === 'Rejected' ? this.taken.slice(0, 1) : this.taken) seat.tell(event)
  }

  /**
   * The process of `peer` has ended. If there are several groups, each has another server that asks first for the place
   * of the leader. So one server does not lead them all.
   */
  private ended(peer: NodeId): void {
    const { id } = this.settings
    const left = [id, ...this.addresses.keys()].filter((other) => other !== peer).sort(byCodeUnit)
    for (const seat of this.taken) {
      const waits = this.taken.length > 1 && left[seat.group % left.length] !== id
      seat.tell(waits ? { _tag: 'Ended', peer, waits } : { _tag: 'Ended', peer })
    }
  }

  /** Tells all servers that the network cannot work. */
  fail(error: unknown): void {
    for (const seat of this.taken) seat.fail(error)
  }

  /** Tells all servers in a later turn that messages to `peer` were probably lost. */
  lostTo(peer: NodeId): void {
    for (const seat of this.taken) seat.lostTo(peer)
  }

  /** The greeting of this machine to `to`. */
  greetingTo(to: NodeId, named?: boolean): Greeting {
    const run = this.first?.run?.()
    this.firstRun ??= run?.number
    return greetingTo(to, this.settings, { named, run, since: this.firstRun })
  }

  /**
   * Tells the other end of each group that is here or joins, while the result is subscribed to. Our greeting has told
   * of `greetedFor`. Version 4 learns of another server of group 0 only from a new connection.
   */
  announcing(socket: Socket, greeting: Greeting, greetedFor = this.first): Subscription {
    const announce = ({ group, isTaken, user: { incarnation, constants = {}, run } }: GroupEndpoint): void => {
      const server = { group, incarnation: incarnation ?? this.settings.incarnation, constants, run: isTaken ? run?.() : undefined }
      if (knowsGroups(greeting)) socket.write(announcementFrame(server))
      else if (group === 0 && isTaken) socket.destroy()
    }
    if (this.first !== greetedFor) announce(this.endpointAt(0))
    for (const seat of this.taken) if (seat.group !== 0) announce(seat)
    return this.news$.subscribe(announce)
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
  canVouchFor(peer: NodeId, directory: Incarnation): boolean {
    return this.taken.some((seat) => seat.isAuthenticated(peer, directory)) || this.addressOf(peer) !== null
  }

  /** Why a caller with this data directory is refused; null if one group accepts it. */
  objection(peer: NodeId, directory: Incarnation): HandshakeRejection | null {
    const objections = this.taken.map(({ directories }) => directories.objection(peer, directory))
    return objections.includes(null) ? null : (objections[0] ?? null)
  }

  /** Emits as soon as there is an objection. */
  contradicted(peer: NodeId, directory: Incarnation): Observable<HandshakeRejection> {
    return merge(this.changed$, this.reached$).pipe(
      map(() => this.objection(peer, directory)),
      filter((objection) => objection !== null),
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
    this.life.unsubscribe()
    for (const socket of this.sockets) socket.destroy()
  }

  /** Counts a rejection and tells it to the other end, whose connection then ends. */
  reject(socket: Socket, from: string, objection: HandshakeRejection): Rejected {
    this.hangUp(socket, objection.code)
    return this.object(from, objection)
  }

  /** Counts an objection that ends no connection. */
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

  /** Emits when nothing has arrived for `idleTimeoutMs`. Until then it sends signs of life. */
  silence(socket: Socket, greeting: Greeting): Observable<void> {
    return silence(socket, this.settings, () => {
      if (!socket.writableNeedDrain) socket.write(keepAlive(this.written(knowsGroups(greeting))))
    })
  }

  /** How much each server has written. Servers whose storage does not tell are left out. */
  private written(ofAll: boolean): ReadonlyArray<Written> {
    const written = this.taken.flatMap(({ group, user }): ReadonlyArray<Written> => {
      const run = ofAll || group === 0 ? user.run?.() : undefined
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
