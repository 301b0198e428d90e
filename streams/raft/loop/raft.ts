import { defer, EMPTY, merge, Observable, of } from 'rxjs'
import type { DiscardSnapshots, Effect, EffectOf, Persist, Send } from '../../../src/raft/effect.js'
import type { RaftEvent } from '../../../src/raft/event.js'
import type { Message } from '../../../src/raft/messages.js'
import type { Server } from '../../../src/raft/state/server.js'
import { filterMap, Hot, HotByTag, Latest } from '../../base/rx/hotInternals.js'
import { groupCommit, type GroupCommitOptions } from '../storage/groupCommit.js'
import type { Network, NetworkEvent, NetworkUser, Rejected } from '../network/network.js'
import { rejections } from '../network/rejections.js'
import { outbound } from '../network/outbound.js'
import { type Inspection, run, type RunOptions } from './run.js'
import type { Sink } from './sink.js'
import { type SnapshotCheck, type SnapshotEffect, snapshotStore } from '../storage/snapshotStore.js'
import { refuse } from '../storage/refuse.js'
import type { SnapshotStorage, StorageError } from '../storage/storage.js'

/** What shares the connections of the log with Raft. */
export interface Beside {
  /** Its messages to other servers. */
  readonly message$: Observable<Message>
  /** True if an event of the network is for it alone. */
  takes(event: NetworkEvent): boolean
}

/**
 * The parts of `raft`: the sinks around the loop. Each sink gets the effects that it takes.
 *
 * @example
 * const around = (disk: OpenStorage, user: NetworkUser): RaftSinks => ({
 *   sinks: [heartbeat({ heartbeatMs: 100, scheduler }), flush({ scheduler })],
 *   network, user, scheduler, maxEffectsPerTurn: 1_024, beside: { message$: NEVER, takes: () => false },
 *   storage: { write: (batch) => disk.write(batch), snapshots: disk.snapshots, maxWaitingSends: 4_096 },
 *   rejected: ({ reason }) => alarm(reason),
 * })
 */
export interface RaftSinks extends Pick<RunOptions, 'scheduler' | 'maxEffectsPerTurn' | 'step'> {
  /** Timers, state machine, clients. Each gets the effects that it takes, except those for disk and network. */
  readonly sinks: ReadonlyArray<Sink>
  readonly network: Network
  /** Takes the messages that are not Raft's, and sends its own. Default: there are none. */
  readonly beside?: Beside | undefined
  /** What the network is told about this server. Default: nothing. */
  readonly user?: NetworkUser
  /** `snapshots` may be left out if the server never takes any. */
  readonly storage: GroupCommitOptions & { readonly snapshots?: SnapshotStorage; readonly checkSnapshot?: SnapshotCheck | undefined }
  /** Called for each message and each snapshot that was refused. */
  readonly rejected: (what: Rejected) => void
}

const keepsNone: StorageError = { _tag: 'StorageFailed', message: 'This storage keeps no snapshots: give the server one that does.' }
const noSnapshots: SnapshotStorage = {
  store: () => refuse(keepsNone),
  read: () => refuse(keepsNone),
  discard: () => EMPTY,
}

/**
 * A server as one cold Observable. Subscribing starts it from `initial`, unsubscribing kills it, and it emits every
 * step. Events go round:
 *
 *   timers, clients, network, disk, state machine ──▶ run ──▶ effects ──▶ the same, as sinks
 *
 * @example
 * const names = (initial: Server, sinks: RaftSinks): Observable<string> =>
 *   raft(initial, sinks).pipe(map(({ event }) => event._tag)) // Started, then all that happens
 */
export const raft = (
  initial: RunOptions['initial'],
  { sinks, network, beside, user, storage, rejected, ...running }: RaftSinks,
): Observable<Inspection> =>
  new Observable<Inspection>((subscriber) => {
    const toDisk$ = new Hot<Persist | Send | DiscardSnapshots>()
    const toSnapshots$ = new Hot<SnapshotEffect>()
    const toNetwork$ = new Hot<Send>()
    const effect$ = new HotByTag<Effect>()
    const state$ = new Latest<Server>()
    const first = (): Server => {
      const server = typeof initial === 'function' ? initial() : initial
      state$.next(server)
      return server
    }
    const rejectedOf = rejections()
    const ignored = (effect: EffectOf<'Ignored'>): void => {
      const what = rejectedOf(effect, state$.value!.currentTerm)
      if (what !== null) rejected(what)
    }
    const perform = (effect: Effect): void => {
      switch (effect._tag) {
        case 'Persist':
          return toDisk$.next(effect)
        case 'Send':
          return effect.after === null ? toNetwork$.next(effect) : toDisk$.next(effect)
        case 'DiscardSnapshots':
          return effect.after === null ? toSnapshots$.next(effect) : toDisk$.next(effect)
        case 'StoreSnapshot':
        case 'ReadChunk':
          return toSnapshots$.next(effect)
        case 'Ignored':
          return ignored(effect)
        default:
          return effect$.next(effect)
      }
    }

    const persisted$ = toDisk$.pipe(
      groupCommit(storage),
      filterMap((answer) => {
        if (answer._tag === 'Persisted') return answer
        perform(answer) // Its write is done, so it waits for nothing.
        return null
      }),
    )
    const snapshot$ = toSnapshots$.pipe(snapshotStore(storage.snapshots ?? noSnapshots, storage.checkSnapshot))
    const toSend$ = toNetwork$.pipe(outbound())
    const inbound$ = defer(() => network(beside === undefined ? toSend$ : merge(toSend$, beside.message$), user)).pipe(
      filterMap((event) => {
        if (beside?.takes(event) === true) return null
        if (event._tag !== 'Rejected') return event
        rejected(event)
        return null
      }),
    )
    const answer$ = sinks.map((sink) => {
      const { byTag } = sink
      return byTag === undefined ? sink(effect$, state$) : byTag.sink(effect$.ofTag(byTag.tags), state$)
    })

    const started$ = of<RaftEvent>({ _tag: 'Started' })
    return merge(started$, ...answer$, inbound$, persisted$, snapshot$)
      .pipe(run({ ...running, initial: first, moved: (server) => state$.next(server), perform }))
      .subscribe(subscriber)
  })
