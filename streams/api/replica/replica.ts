import { join } from 'node:path'
import { concatMap, firstValueFrom, map, merge, take } from 'rxjs'
import type { NodeId } from '../../../src/raft/ids.js'
import { members, voterSets } from '../../../src/raft/state/configuration.js'
import type { Role } from '../../../src/raft/state/role.js'
import { leaderOf } from '../../../src/raft/state/server.js'
import { signalIn, whenAborted } from '../../base/abort.js'
import { filterMap } from '../../base/rx/hotInternals.js'
import { IterableObservable } from '../../base/rx/iterable.js'
import { present } from '../../base/rx/present.js'
import { warn } from '../../base/warn.js'
import type { Autopilot } from '../../raft/autopilot/autopilot.js'
import type { ReplicaEvent } from '../../raft/autopilot/events.js'
import type { Network } from '../../raft/network/network.js'
import type { Raft, StopReason } from '../../raft/server/createRaft.js'
import type { Storage } from '../../raft/storage/storage.js'
import { flightRecorder } from '../../recorder/flightRecorder.js'
import { forReplica } from './advice.js'
import { machineOf } from './machine.js'
import { type ReplicaOptions, type TunedReplica, tunedReplica } from './options.js'

/** The condition of a replica, for probes and people. */
export interface ReplicaHealth {
  /** False once it has stopped. A replica without a leader is live: a restart would not help it. */
  readonly isLive: boolean
  /** True while it is a member, hears a leader, and has caught up. */
  readonly isReady: boolean
  /** Why it is not ready; null if it is. */
  readonly reason: string | null
  readonly role: Role['_tag'] | null
  readonly leader: NodeId | null
  readonly voters: ReadonlyArray<NodeId>
  readonly learners: ReadonlyArray<NodeId>
  /** The number of voters that may still fail. At a follower it is up to two seconds old. */
  readonly failureTolerance: number
}

/** The members that `openStore` and `openRaft` add to their server. */
export interface Replica {
  /** The things that it does and notices by itself, each with its reason. Replays the last 64. */
  readonly event$: IterableObservable<ReplicaEvent>
  /** Its condition at this moment. */
  health(): ReplicaHealth
}

/**
 * Why a replica could not be opened. `reason` is that of its `stopped$`.
 *
 * @example
 * await openStore({ id: 'n1', peers: 'local', data: './data', slices: { counter } }).catch((error) => {
 *   if (error instanceof OpenError && error.reason._tag === 'Locked') alarm('it runs already')
 * })
 */
export class OpenError extends Error {
  override readonly name = 'OpenError'
  constructor(
    readonly reason: StopReason,
    options?: { readonly cause?: unknown },
  ) {
    super('message' in reason ? reason.message : 'Aborted: the replica was not opened.', options)
  }
}

/** The parts from which a server is made. */
interface Parts {
  readonly id: NodeId
  readonly network: Network
  readonly storage: Storage
}

type AnyRaft = Omit<Raft<never>, 'apply$' | 'applyFrom' | 'changes'>

/** Makes a server with an autopilot, and starts it. Resolves when its disk is read and its port is open. */
export const openReplica = async <S extends { start(): void }>(
  options: ReplicaOptions,
  make: (parts: Parts) => S,
  raftOf: (server: S) => AnyRaft,
): Promise<S & Replica> => {
  const tuned = tunedReplica(options)
  const signal = signalIn({ signal: tuned.signal })
  const { autopilot, listening$ } = machineOf(tuned)
  const server = make({ id: tuned.id, network: autopilot.network, storage: autopilot.storage })
  const raft = raftOf(server)
  autopilot.steer(raft)
  report(tuned, autopilot, raft)
  const opened = firstValueFrom(
    merge(
      raft.state$.pipe(
        take(1),
        concatMap(() => listening$),
        map(() => null),
      ),
      raft.stopped$.pipe(map((reason) => new OpenError(reason))),
      whenAborted(signal).pipe(map((cause) => new OpenError({ _tag: 'Killed' }, { cause }))),
    ),
  )
  if (signal?.aborted !== true) server.start()
  const error = await opened
  if (error !== null) {
    raft.kill()
    throw error
  }
  raft.stopped$.subscribe((reason) => {
    if ('message' in reason)
      autopilot.events.report({ _tag: 'Stopped', level: 'error', message: `${tuned.id} has stopped. ${reason.message}` })
    autopilot.events.event$.complete()
  })
  return Object.assign(server, { event$: new IterableObservable(autopilot.events.event$), health: () => healthOf(autopilot, raft) })
}

/** Sends all that an operator should know to the events, and these to the log. */
const report = ({ id, data, recorderBytes: maxBytes, log }: TunedReplica, autopilot: Autopilot, raft: AnyRaft): void => {
  const { events } = autopilot
  if (log !== null) events.event$.subscribe(log ?? (({ level, message }) => warn(`${id} ${level}: ${message}`)))
  const rejected$ = new IterableObservable(raft.rejected$.pipe(filterMap((rejected) => forReplica(rejected, autopilot.heals))))
  Object.assign(raft, { rejected$ })
  rejected$.subscribe(({ reason }) => events.holds({ _tag: 'Rejected', level: 'warn', message: reason }, 0))
  if (maxBytes > 0)
    flightRecorder(raft, { directory: join(data, 'steps'), maxBytes }).subscribe((message) =>
      events.report({ _tag: 'Notice', level: 'warn', message }),
    )
}

const healthOf = (autopilot: Autopilot, raft: AnyRaft): ReplicaHealth => {
  const stopped = present(raft.stopped$)
  const server = present(raft.state$)
  if (stopped !== null || server === null) {
    const reason = stopped !== null && 'message' in stopped ? stopped.message : `${raft.id} has stopped.`
    return { isLive: false, isReady: false, reason, role: null, leader: null, voters: [], learners: [], failureTolerance: 0 }
  }
  const reason = autopilot.whyNotReady()
  const all = members(server.log.configuration)
  const voters = all.filter((id) => voterSets(server.log.configuration).flat().includes(id))
  const learners = all.filter((id) => !voters.includes(id))
  const failureTolerance = autopilot.failureTolerance()
  return {
    isLive: true,
    isReady: reason === null,
    reason,
    role: server.role._tag,
    leader: leaderOf(server),
    voters,
    learners,
    failureTolerance,
  }
}
