import { either } from 'fp-ts'
import {
  catchError,
  concatMap,
  defer,
  EMPTY,
  filter,
  from,
  map,
  mergeMap,
  type Observable,
  of,
  type SchedulerLike,
  Subject,
  takeUntil,
  tap,
  throwError,
} from 'rxjs'
import type { RequestUser } from '../../../../../src/products/kv/auth/commands.js'
import { refusalToRead } from '../../../../../src/products/kv/auth/rights.js'
import { revision } from '../../../../../src/products/kv/ids.js'
import { bytesOfKey } from '../../../../../src/products/service/key.js'
import { type KeyChange, type KeyValue, pastSizeOf, sizeOf } from '../../../../../src/products/kv/keyValue.js'
import type { Compacted } from '../../../../../src/products/kv/result.js'
import type { WatchRequest as GatewayWatch } from '../../gateway/watches.js'
import { oncePerTurn } from '../../oncePerTurn.js'
import { Refused } from '../../router/groups.js'
import type { Changes } from '../../server/watch.js'
import { WatchError } from '../../watchError.js'
import { type EtcdContext, headerAt } from '../context.js'
import { type GrpcCall, type Method, streaming, whenReserved } from '../grpc.js'
import type { event } from '../messages/kv.js'
import { type WatchCreateRequest, type WatchRequest, watchRequest, watchResponse, type WatchResponse } from '../messages/watch.js'
import type { MessageOf } from '../protobuf.js'
import { keysOf, keyValueOf } from '../ranges.js'
import { failure, Status } from '../status.js'
import { untilGiven } from '../untilGiven.js'
import { userOf } from '../users.js'

const noEvents: WatchResponse = {
  header: undefined,
  watchId: 0,
  created: false,
  canceled: false,
  compactRevision: 0,
  cancelReason: '',
  fragment: false,
  events: [],
}

/** The filters: they leave out puts, or deletes. */
const noPut = 0
const noDelete = 1

/** A response with this id is for no single watch. */
const everyWatch = -1

/** The service Watch. One call holds any number of watches, each with an id of its own. */
export const watchService = (context: EtcdContext): Readonly<Record<string, Method>> => {
  const eventOf = sharedEvents(context.scheduler)
  return { Watch: streaming(watchRequest, watchResponse, (request$, call) => watches(context, eventOf, request$, call)) }
}

const watches = (context: EtcdContext, eventOf: EventOf, request$: Observable<WatchRequest>, call: GrpcCall): Observable<WatchResponse> =>
  defer(() => {
    const canceled$ = new Subject<number>()
    const asked$ = new Subject<void>()
    /** The watches that are open, and the revision up to which each has sent everything. */
    const positions = new Map<number, number>()
    let lastId = -1
    const idFor = ({ watchId }: WatchCreateRequest): number => {
      if (watchId !== 0) return watchId
      do lastId++
      while (positions.has(lastId))
      return lastId
    }
    const begin = (asked: WatchCreateRequest, user: RequestUser | undefined): Observable<WatchResponse> => {
      // A client may send a filter a million times, and each event looks at them.
      const request = { ...asked, filters: [noPut, noDelete].filter((one) => asked.filters.includes(one)) }
      const { startRevision } = request
      const range = keysOf({ ...request, key: request.key.length === 0 ? first : request.key })
      if (startRevision < 0) throw failure('Compacted')
      const reason = refusalToRead(context.server.store().auth, user, range)
      if (reason !== null) throw failure(reason)
      if (range.end !== null && range.end <= range.start) return of(refused(context, 'mvcc: watcher range is empty'))
      const watchId = idFor(request)
      if (positions.has(watchId)) return of(refused(context, 'mvcc: duplicate watch ID provided on the WatchStream'))
      const begun = changesFor(context, call, user, { range, fromRevision: startRevision > 0 ? revision(startRevision) : null, asked$ })
      // As in etcd, a watch whose past is compacted keeps its id until the client cancels it.
      positions.set(watchId, 0)
      const position = { next: (sent: Changes) => positions.set(watchId, sent.revision), error: () => positions.delete(watchId) }
      const changes$ = either.map((source$: Observable<Changes>) => source$.pipe(tap(position)))(begun)
      return watching(context, eventOf, request, watchId, changes$).pipe(takeUntil(canceled$.pipe(filter((id) => id === watchId))))
    }
    /** Like etcd, it does not answer while one of the watches is behind. */
    const progress = (): Observable<WatchResponse> => {
      const { revision } = context.server.store()
      asked$.next()
      const isThere = positions.size > 0 && [...positions.values()].every((position) => position >= revision)
      return isThere ? of({ ...noEvents, header: headerAt(context, revision), watchId: everyWatch }) : EMPTY
    }
    return request$.pipe(
      mergeMap((request): Observable<WatchResponse> => {
        switch (request?._tag) {
          case 'Create':
            return forUser(context, call, (user) => begin(request.value, user))
          case 'Cancel': {
            const { watchId } = request.value
            if (!positions.delete(watchId)) return EMPTY
            canceled$.next(watchId)
            return of({ ...noEvents, header: headerAt(context), watchId, canceled: true })
          }
          case 'Progress':
            return progress()
          case undefined:
            return EMPTY
        }
      }),
    )
  })

/** The changes that a user may see, each when there is memory for it. Left: the past is compacted. */
const changesFor = (
  { gateway, users, server }: EtcdContext,
  call: GrpcCall,
  user: RequestUser | undefined,
  request: GatewayWatch,
): either.Either<Compacted, Observable<Changes>> => {
  const begun = gateway.watch({ ...request, joinBytes: responseBytes })
  if (either.isRight(begun))
    return either.right(
      begun
        .right(call.paused$)
        .pipe(untilGiven(server, request.range), users.whileAllowed(user, request.range), whenReserved(call, bytesOf)),
    )
  if (begun.left._tag === 'Overloaded') throw failure('TooManyRequests')
  return either.left(begun.left)
}

/** Begins a watch for the user of the call. A watch that fails with a `Status` is refused. */
const forUser = (
  context: EtcdContext,
  call: GrpcCall,
  begin: (user: RequestUser | undefined) => Observable<WatchResponse>,
): Observable<WatchResponse> =>
  userOf(context, call, ['read']).pipe(
    mergeMap(begin),
    catchError((error: unknown) => (error instanceof Status ? of(refused(context, error.message)) : throwError(() => error))),
  )

/** The answer to a request for a watch that cannot begin. */
const refused = (context: EtcdContext, cancelReason: string): WatchResponse => ({
  ...noEvents,
  header: headerAt(context),
  watchId: everyWatch,
  created: true,
  canceled: true,
  cancelReason,
})

/** The smallest key there is. A watch without a key begins there. */
const first = Uint8Array.of(0)

const bytesOf = ({ changes }: Changes): number =>
  changes.reduce((bytes, change) => bytes + pastSizeOf(change) + (change.kv === null ? 0 : sizeOf(change.kv)), 0)

/** The responses of one watch: that it was created, then its events. */
const watching = (
  context: EtcdContext,
  eventOf: EventOf,
  request: WatchCreateRequest,
  watchId: number,
  begun: either.Either<Compacted, Observable<Changes>>,
): Observable<WatchResponse> => {
  const created = (revision?: number): WatchResponse => ({ ...noEvents, header: headerAt(context, revision), watchId, created: true })
  const ended = (compactRevision: number): WatchResponse => ({
    ...noEvents,
    header: headerAt(context, 0),
    watchId,
    canceled: true,
    compactRevision,
  })
  if (either.isLeft(begun)) return of(created(), ended(begun.left.compactRevision))
  return begun.right.pipe(
    // The first one has no changes. It gives the position, and a client that loses a watch from now on resumes there.
    concatMap((changes, i) =>
      i > 0
        ? responseOf(context, eventOf, request, watchId, changes)
        : of(created(request.startRevision > 0 ? undefined : changes.revision)),
    ),
    catchError((error: unknown) => {
      const reason = error instanceof WatchError ? error.reason : null
      if (reason?._tag === 'Compacted') return of(ended(reason.compactRevision))
      if (reason?._tag === 'Denied') return of({ ...ended(0), cancelReason: failure('PermissionDenied').message })
      return error instanceof Refused ? of({ ...ended(0), cancelReason: error.message }) : throwError(() => error)
    }),
  )
}

/**
 * The approximate size of one response: several revisions of the past come together. A longer revision is sent in
 * parts, if the client can put them together.
 */
const responseBytes = 1 << 20

const responseOf = (
  context: EtcdContext,
  eventOf: EventOf,
  request: WatchCreateRequest,
  watchId: number,
  changes: Changes,
): Observable<WatchResponse> => {
  const { filters, progressNotify, fragment } = request
  const { revision, compactRevision } = context.server.store()
  const events = changes.changes
    .filter(({ _tag }) => !filters.includes(_tag === 'Put' ? noPut : noDelete))
    // What a compacted revision replaced is forgotten.
    .map((change) => eventOf(change, request.prevKv && change.revision > compactRevision, changes.changes))
  if (events.length === 0 && (changes.changes.length > 0 || !progressNotify)) return EMPTY
  // The position of a watch from a future revision is in the future too.
  const header = headerAt(context, Math.min(changes.revision, revision))
  const parts = fragment ? inParts(events) : [events]
  return from(parts).pipe(map((part, i) => ({ ...noEvents, header, watchId, events: part, fragment: i < parts.length - 1 })))
}

type Event = MessageOf<typeof event>

const inParts = (events: ReadonlyArray<Event>): ReadonlyArray<ReadonlyArray<Event>> => {
  const parts: Event[][] = [[]]
  let bytes = 0
  for (const one of events) {
    const size = (one.kv?.value.length ?? 0) + (one.prevKv?.value.length ?? 0) + (one.kv?.key.length ?? 0)
    if (bytes > 0 && bytes + size > responseBytes) {
      parts.push([])
      bytes = 0
    }
    parts[parts.length - 1]!.push(one)
    bytes += size
  }
  return parts
}

/** The version before this revision. A transaction may change a key twice, and then the first change knows it. */
const previousOf = (change: KeyChange, all: ReadonlyArray<KeyChange>): KeyValue | null =>
  change.prevKv?.modRevision === change.revision
    ? all.find(({ key, revision }) => key === change.key && revision === change.revision)!.prevKv
    : change.prevKv

const newEvent = (change: KeyChange, previous: KeyValue | null): Event => {
  const prevKv = previous === null ? undefined : keyValueOf(previous)
  if (change._tag === 'Put') return { type: 0, kv: keyValueOf(change.kv), prevKv }
  const { key, revision: modRevision } = change
  return { type: 1, kv: { key: bytesOfKey(key), createRevision: 0, modRevision, version: 0, value: new Uint8Array(0), lease: 0n }, prevKv }
}

/** The event of a change. `all` has the changes of its revision that the watch sees. */
type EventOf = (change: KeyChange, hasPrevious: boolean, all: ReadonlyArray<KeyChange>) => Event

/** One event for all watches. */
const sharedEvents = (scheduler: SchedulerLike): EventOf => {
  const plain = oncePerTurn<KeyChange, Event>(scheduler)
  const withPrevious = oncePerTurn<KeyChange, Event>(scheduler)
  return (change, hasPrevious, all) =>
    hasPrevious ? withPrevious(change, () => newEvent(change, previousOf(change, all))) : plain(change, () => newEvent(change, null))
}
