import {
  type BehaviorSubject,
  EMPTY,
  exhaustMap,
  from,
  ignoreElements,
  map,
  merge,
  mergeMap,
  type Observable,
  type SchedulerLike,
  Subject,
  subscribeOn,
  switchMap,
  timer,
} from 'rxjs'
import { isMember } from '../../../src/raft/beside/senders.js'
import type { Message } from '../../../src/raft/messages.js'
import { noticeIn, noticeTo } from '../../../src/raft/notices.js'
import { leaderOf, leads, type Server } from '../../../src/raft/state/server.js'
import type { Network, NetworkEvent } from '../../raft/network/network.js'
import type { ServerStates } from '../../raft/server/milestones.js'

/*
 * Not in the paper: a follower asks for the leader's snapshot. Raft sends a snapshot only to a follower whose log ends
 * before it (§7). So the follower takes no more entries, as if its log were full, and reports its last index. The
 * leader takes a snapshot beyond that index, and Raft does the rest.
 */

interface SnapshotRequests {
  readonly state$: ServerStates
  /** True while this server needs the leader's snapshot. */
  readonly isNeeded$: BehaviorSubject<boolean>
  /** Takes a snapshot beyond the present log, each time that it is subscribed. */
  readonly newSnapshot$: Observable<unknown>
  readonly scheduler: SchedulerLike
}

/** A request may be lost, or its leader may be deposed. */
const repeatMs = 1_000

/** The same network, which also sends this server's requests, and serves the requests of other members. */
export const withSnapshotRequests = (network: Network, options: SnapshotRequests): Network => {
  const { state$, isNeeded$, newSnapshot$, scheduler } = options
  const server = (): Server => state$.value!
  const request$ = isNeeded$.pipe(
    switchMap((isNeeded) => (isNeeded ? timer(0, repeatMs, scheduler) : EMPTY)),
    mergeMap(() => requestsOf(server())),
  )
  const snapshot$ = newSnapshot$.pipe(subscribeOn(scheduler), ignoreElements())
  const asked$ = new Subject<void>()
  const receive = (event: NetworkEvent): NetworkEvent => {
    if (asksForNewerSnapshot(event, server)) asked$.next()
    return isNeeded$.value ? withoutEntries(event) : event
  }
  const own$ = merge(request$, asked$.pipe(exhaustMap(() => snapshot$)))
  const wrapped: Network = (message$, user) => from(network(merge(message$, own$), user)).pipe(map(receive))
  return Object.assign(wrapped, network)
}

const requestsOf = (server: Server): ReadonlyArray<Message> => {
  const leader = leaderOf(server)
  return leader === null || leads(server) ? [] : [noticeTo(server, leader, { _tag: 'SnapshotWanted', lastIndex: server.log.lastIndex })]
}

const asksForNewerSnapshot = (event: NetworkEvent, server: () => Server): boolean => {
  if (event._tag !== 'Received') return false
  const { message, incarnation = null } = event
  const notice = noticeIn(message)
  if (notice?._tag !== 'SnapshotWanted') return false
  const own = server()
  return leads(own) && isMember(own, message.from, incarnation) && own.log.base.index <= notice.lastIndex
}

const withoutEntries = (event: NetworkEvent): NetworkEvent => {
  if (event._tag !== 'Received' || event.message._tag !== 'AppendEntries') return event
  return { ...event, message: { ...event.message, entries: [] } }
}
