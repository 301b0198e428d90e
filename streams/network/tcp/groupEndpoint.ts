import { BehaviorSubject, EMPTY, type Observable, type SchedulerLike, Subscription } from 'rxjs'
import type { Incarnation, NodeId } from '../../../src/raft/ids.js'
import type { Configuration } from '../../../src/raft/state/configuration.js'
import { type LastRun, lastRunOf } from '../../../src/raft/state/runs.js'
import { LostMessages } from '../lostMessages.js'
import { type NetworkEvent, type NetworkUser, unknownUser } from '../network.js'
import { DataDirectories, type Reached } from './dataDirectories.js'

/** The events that an endpoint emits to its server. */
export interface Listener {
  next(event: NetworkEvent): void
  error(error: unknown): void
}

/** The endpoint of one group in this network. It stays when the group's server leaves. */
export class GroupEndpoint {
  /** The latest configuration in the log of the group; null while no server is here. */
  readonly configuration$ = new BehaviorSubject<Configuration | null>(null)
  /** Which data directories belong to the members of this group. */
  readonly directories: DataDirectories
  user: NetworkUser = unknownUser
  private readonly lastRuns$ = new BehaviorSubject<ReadonlyArray<LastRun>>([])
  private listener: Listener | null = null
  private lost: LostMessages | null = null
  private subscription = Subscription.EMPTY

  constructor(
    readonly group: number,
    /** The server that uses this network. */
    private readonly id: NodeId,
    reached$: Reached,
    private readonly scheduler: SchedulerLike,
  ) {
    this.directories = new DataDirectories(this.configuration$, this.lastRuns$, reached$)
  }

  get isTaken(): boolean {
    return this.listener !== null
  }

  /** The server `user` is here from now on, until it leaves. */
  take(user: NetworkUser, listener: Listener): void {
    const { configuration$, lastRuns$ = EMPTY } = user
    const lost = new LostMessages(this.scheduler)
    this.user = user
    this.listener = listener
    this.lost = lost
    this.subscription = lost.unreachable$.subscribe((event) => listener.next(event))
    this.subscription.add(follow(configuration$, this.configuration$))
    this.subscription.add(follow(lastRuns$, this.lastRuns$))
  }

  leave(): void {
    this.subscription.unsubscribe()
    this.lost?.end()
    this.lost = null
    this.listener = null
    this.configuration$.next(null)
    this.lastRuns$.next([])
  }

  emit(event: NetworkEvent): void {
    this.listener?.next(event)
  }

  /** True if the server has heard of all these writes. Keep-alives repeat them for each group, for ever. */
  knows({ id, incarnation, run }: LastRun): boolean {
    const last = lastRunOf(this.lastRuns$.value, id, incarnation)
    return last !== null && last.nonce === run.nonce && last.written >= run.written
  }

  fail(error: unknown): void {
    this.listener?.error(error)
  }

  /** Reports in a later turn that messages to `peer` were probably lost. */
  lostTo(peer: NodeId): void {
    this.lost?.to(peer)
  }

  /**
   * True if the messages of an accepted caller may pass. If the configuration names a member's data directory, they
   * pass: the core counts only the answers of that one, and hears the requests of all. Before that, our own call must
   * have reached the member there, because its vote may count. Messages of a server that is not a member always pass:
   * its vote never counts (thesis §4.1). And all pass if this server is no member itself, because it counts no votes.
   * It may have begun with a snapshot that names no data directories and no addresses.
   */
  isAuthenticated(peer: NodeId, directory: Incarnation): boolean {
    const { directories, id } = this
    const isFree = directories.named(peer) !== null || directories.isOutsider(peer) || directories.isOutsider(id)
    return isFree || directories.known(peer) === directory
  }
}

const follow = <A>(from$: Observable<A>, to$: BehaviorSubject<A>): Subscription => from$.subscribe((value) => to$.next(value))
