import { BehaviorSubject, filter, map, type Observable, take } from 'rxjs'
import { type Configuration, incarnationOf, isNamed, memberOf } from '../../../src/raft/state/configuration.js'
import type { Incarnation, NodeId } from '../../../src/raft/ids.js'
import { isCopy, type LastRun, lastRunOf } from '../../../src/raft/state/runs.js'
import { isReplicaIn } from '../../storage/replica.js'
import type { FirstServer } from './greeting.js'
import { type HandshakeRejection, keepOne, readmit } from './refusal.js'

/** The data directory that answered at each peer's configured address. A caller's own claim is not recorded. */
export type Reached = BehaviorSubject<ReadonlyMap<NodeId, Incarnation>>

/**
 * Knows which data directory belongs to which name (docs/inside/design.md). The configuration in the log says so. Until
 * a leader has written them there, our own calls say so.
 */
export class DataDirectories {
  constructor(
    private readonly configuration$: BehaviorSubject<Configuration | null>,
    private readonly lastRuns$ = new BehaviorSubject<ReadonlyArray<LastRun>>([]),
    /** All groups of a machine share it. */
    private readonly reached$: Reached = new BehaviorSubject<ReadonlyMap<NodeId, Incarnation>>(new Map()),
  ) {}

  /** Our own call reached this data directory at the address of `peer`. */
  reached(peer: NodeId, incarnation: Incarnation): void {
    if (this.reached$.value.get(peer) !== incarnation) this.reached$.next(new Map([...this.reached$.value, [peer, incarnation]]))
  }

  /** The data directory that the configuration on disk names. */
  named(peer: NodeId): Incarnation | null {
    const { value: configuration } = this.configuration$
    return (configuration === null ? null : incarnationOf(configuration, peer)) ?? null
  }

  /**
   * The data directory that the configuration names. Until a leader has written one there, the one that our call
   * reached.
   */
  known(peer: NodeId): Incarnation | null {
    return this.named(peer) ?? this.reached$.value.get(peer) ?? null
  }

  /** True if a replica in `directory` is known under this name. */
  isKnown(peer: NodeId, directory: Incarnation): boolean {
    const known = this.known(peer)
    return known !== null && isReplicaIn(directory, known)
  }

  /** True if the configuration is known and `peer` is not a member. */
  isOutsider(peer: NodeId): boolean {
    const { value: configuration } = this.configuration$
    return configuration !== null && memberOf(configuration, peer) === undefined
  }

  /** True if the configuration names another data directory. Such a server is heard, but its answers do not count. */
  isOther(peer: NodeId, server: FirstServer | null): boolean {
    const { value: configuration } = this.configuration$
    return configuration !== null && server !== null && !isNamed(configuration, peer, server.incarnation)
  }

  /**
   * Why a caller with this data directory is refused; null if it is accepted. It is refused only if the configuration
   * names none yet and our own call reached another one: the vote of either could count.
   */
  rejection(peer: NodeId, incarnation: Incarnation): HandshakeRejection | null {
    const known = this.known(peer)
    return known === null || known === incarnation || this.named(peer) !== null ? null : reachedAnother(peer, incarnation, known)
  }

  /**
   * The reason to refuse a server that runs from a copy of its data directory (docs/inside/design.md), otherwise null.
   */
  copied(peer: NodeId, server: FirstServer | null): HandshakeRejection | null {
    const { incarnation = null, run = null } = server ?? {}
    const last = lastRunOf(this.lastRuns$.value, peer, incarnation)
    return run !== null && last !== null && isCopy(run, last) ? runsFromCopy(peer) : null
  }

  /**
   * Emits once a later run is known than the one at the end of a connection. That is no reason to complain: a server
   * that was restarted leaves such a connection behind.
   */
  followed(peer: NodeId, server: () => FirstServer | null): Observable<unknown> {
    return this.lastRuns$.pipe(filter(() => this.copied(peer, server()) !== null))
  }

  /** Emits once, as soon as the configuration names another data directory. The operator of this server is notified. */
  superseded(peer: NodeId, server: () => FirstServer | null): Observable<HandshakeRejection> {
    return this.configuration$.pipe(
      filter(() => this.isOther(peer, server())),
      map(() => namedAnother(peer, server()!.incarnation, this.named(peer)!)),
      take(1),
    )
  }
}

const reachedAnother = (peer: NodeId, incarnation: Incarnation, reached: Incarnation): HandshakeRejection => ({
  code: 'incarnation',
  reason:
    `${peer} calls with the data directory ${incarnation}, but ${reached} answered at the address of ${peer}: ` +
    `stop one of two servers called ${peer}, or correct that address. If ${peer} has just got a new disk, this passes by itself.`,
})

const namedAnother = (peer: NodeId, incarnation: Incarnation, named: Incarnation): HandshakeRejection => ({
  code: 'incarnation',
  reason:
    `${peer} comes with the data directory ${incarnation}, but the configuration names ${named}. No vote and no acknowledgement of it counts: ` +
    `a server that lost its disk forgot both. Start ${peer} with its former data directory. If that is lost, ${readmit(peer)}`,
})

/** Advice for the operator of the server `id`, whose data directory `peer` does not count. */
export const unnamed = (id: NodeId, peer: NodeId): HandshakeRejection => ({
  code: 'incarnation',
  reason:
    `${peer} knows ${id} with another data directory. No vote and no acknowledgement of this one counts there. ` +
    `Start ${id} with its former data directory. If that is lost, ${readmit(id)}`,
})

const runsFromCopy = (peer: NodeId): HandshakeRejection => ({
  code: 'copy',
  reason: `${peer} runs from a copy of its data directory, and lacks what the other one wrote since: perhaps votes, perhaps entries. ${keepOne(peer)}`,
})
