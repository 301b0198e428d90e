import { defer, EMPTY, merge, type Observable } from 'rxjs'
import type { RaftEvent } from '../../src/raft/event.js'
import { outsideRequests, within } from '../base/asyncContext.js'
import { filterMap } from '../base/rx/hotInternals.js'
import { watchAnonymousVotes } from '../network/anonymousVotes.js'
import type { Network, NetworkUser, Rejected } from '../network/network.js'
import { outbound } from '../network/outbound.js'
import { groupCommit, type GroupCommitOptions } from '../storage/groupCommit.js'
import { refuse } from '../storage/refuse.js'
import { type SnapshotCheck, snapshotStore } from '../storage/snapshotStore.js'
import type { SnapshotStorage, StorageError } from '../storage/storage.js'
import { type Protocol, withProtocols } from './router.js'
import type { Routing } from './routing.js'
import type { Sink } from './sink.js'

/* The incoming half of the loop. Each function connects sinks to their effects, and returns their events. */

export interface NetworkSink {
  /** Sends the messages of this server, and emits the messages that arrive. */
  readonly network: Network
  /** @internal The protocols that the library runs beside Raft. */
  readonly protocols?: ReadonlyArray<Protocol>
  /** The facts about this server that the network may use. Default: none. */
  readonly user?: NetworkUser
  /** Called for each message and each snapshot that was refused. */
  readonly rejected: (what: Rejected) => void
}

export interface StorageSink {
  /** `snapshots` may be left out if the server never takes any. */
  readonly storage: GroupCommitOptions & {
    readonly snapshots?: SnapshotStorage
    readonly checkSnapshot?: SnapshotCheck | undefined
    /** @internal */
    readonly snapshotSink?: typeof snapshotStore | undefined
  }
}

export const fromSinks = ({ effect$, state$ }: Routing, sinks: ReadonlyArray<Sink> = []): Observable<RaftEvent> =>
  merge(
    ...sinks.map((sink) => (sink.byTag === undefined ? sink(effect$, state$) : sink.byTag.sink(effect$.ofTag(sink.byTag.tags), state$))),
  )

export const fromNetwork = ({ toNetwork$, state$ }: Routing, sink: NetworkSink): Observable<RaftEvent> => {
  const { network, protocols, user, rejected } = sink
  const outbound$ = withProtocols(toNetwork$.pipe(outbound()), protocols)
  const checkVote = watchAnonymousVotes(rejected)
  return defer(() => network(outbound$, user)).pipe(
    within(outsideRequests),
    filterMap((event) => {
      if (event._tag === 'Received') checkVote(event, state$.value)
      if (event._tag !== 'Rejected') return event
      rejected(event)
      return null
    }),
  )
}

export const fromStorage = ({ toDisk$, toSnapshots$, perform }: Routing, { storage }: StorageSink): Observable<RaftEvent> =>
  merge(
    toDisk$.pipe(
      groupCommit({ write: storage.write, maxWaitingSends: storage.maxWaitingSends }),
      filterMap((answer) => {
        if (answer._tag === 'Persisted') return answer
        perform(answer) // Its write is done, so it waits for nothing.
        return null
      }),
    ),
    toSnapshots$.pipe((storage.snapshotSink ?? snapshotStore)(storage.snapshots ?? noSnapshots, storage.checkSnapshot)),
  )

const keepsNone: StorageError = { _tag: 'StorageFailed', message: 'This storage keeps no snapshots: give the server one that does.' }
const noSnapshots: SnapshotStorage = {
  store: () => refuse(keepsNone),
  read: () => refuse(keepsNone),
  discard: () => EMPTY,
}
