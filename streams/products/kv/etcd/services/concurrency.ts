import { either } from 'fp-ts'
import {
  catchError,
  concatWith,
  defer,
  filter,
  finalize,
  map,
  mergeMap,
  type MonoTypeOperatorFunction,
  type Observable,
  of,
  take,
  throwError,
} from 'rxjs'
import { refusalToRead, refusalToWrite } from '../../../../../src/products/kv/auth/rights.js'
import type { Txn, TxnOp } from '../../../../../src/products/kv/command.js'
import type { LeaseId } from '../../../../../src/products/kv/ids.js'
import { bytesOfKey, type Key, keyOfBytes, single, withPrefix } from '../../../../../src/products/service/key.js'
import type { KeyValue } from '../../../../../src/products/kv/keyValue.js'
import { type KvAnswerOf, allPages } from '../../client/asking.js'
import { headOf, type WaitQueueOptions, type Waiter, waiterKey, waitInQueue } from '../../client/waitQueue.js'
import { Refused } from '../../router/groups.js'
import { WatchError } from '../../watchError.js'
import { leaseOf, toNatural } from '../commands.js'
import { execute, type EtcdContext, headerAt } from '../context.js'
import { type GrpcCall, type Method, streaming, unary } from '../grpc.js'
import { headerResponse } from '../messages/kv.js'
import * as messages from '../messages/concurrency.js'
import { keyValueOf } from '../ranges.js'
import { failure, other } from '../status.js'
import { untilGiven } from '../untilGiven.js'
import { userOf } from '../users.js'
import { drawnId } from './lease.js'

/** A lock without a lease gets one of its own, which ends after this time. */
const ownLeaseMs = 60_000

interface Entry {
  readonly name: Uint8Array
  /** 0: none. */
  readonly lease: bigint
  readonly value: Uint8Array
}

/** The waiter at the head of a wait queue. `revision` is that of the store when it was seen there. */
interface Acquired {
  readonly kv: KeyValue
  readonly lease: bigint
  readonly revision: number
}

/** The error of etcd for a watch that ended because its user lost a right, or because its keys have left. */
const orDenied = <T>(): MonoTypeOperatorFunction<T> =>
  catchError((error: unknown) => {
    if (error instanceof Refused) throw other('FailedPrecondition', error.message)
    throw error instanceof WatchError && error.reason._tag === 'Denied' ? failure('PermissionDenied') : error
  })

/** Ends the wait of a user that may no longer write its own key. */
const whileWriting =
  (context: EtcdContext, call: GrpcCall, waiterKey: Key): MonoTypeOperatorFunction<Waiter> =>
  (waiter$) =>
    userOf(context, call, ['write']).pipe(
      mergeMap((user) => {
        const reason = refusalToWrite(context.server.store().auth, user, single(waiterKey))
        if (reason !== null) throw failure(reason)
        return waiter$.pipe(context.users.whileAllowed(user, single(waiterKey), refusalToWrite), orDenied())
      }),
    )

/** The queues in which locks and elections wait: those of our own client, which are etcd's too. */
const waitQueuesOf = (context: EtcdContext, random: () => number) => {
  const reached = (call: GrpcCall): Pick<WaitQueueOptions, 'pages' | 'watch'> => ({
    pages: (prefix) =>
      allPages(
        (range, revision) =>
          execute(context, call, { _tag: 'Range', range, limit: null, revision, keysOnly: false, count: false }) as Observable<
            KvAnswerOf<'Ranged'>
          >,
        withPrefix(prefix),
      ),
    watch: (prefix, fromRevision) =>
      userOf(context, call, ['read']).pipe(
        mergeMap((user) => {
          const range = withPrefix(prefix)
          const reason = refusalToRead(context.server.store().auth, user, range)
          if (reason !== null) throw failure(reason)
          const begun = context.gateway.watch({ range, fromRevision })
          if (either.isLeft(begun)) throw begun.left._tag === 'Compacted' ? new WatchError(begun.left) : failure('TooManyRequests')
          return begun.right(of(false)).pipe(untilGiven(context.server, range), context.users.whileAllowed(user, range))
        }),
        map(({ changes }) => ({ events: changes })),
        concatWith(throwError(() => failure('Stopped'))),
        orDenied(),
      ),
  })
  const read = (call: GrpcCall, key: Key): Observable<KvAnswerOf<'Got'>> =>
    execute(context, call, { _tag: 'Get', key, revision: null }) as Observable<KvAnswerOf<'Got'>>
  const leased = (call: GrpcCall, lease: bigint): Observable<{ readonly lease: bigint; readonly id: LeaseId }> => {
    if (lease !== 0n) return of({ lease, id: leaseOf(lease) })
    const drawn = drawnId(random)
    const own = { lease: drawn, id: leaseOf(drawn) }
    return execute(context, call, { _tag: 'GrantLease', id: own.id, ttlMs: ownLeaseMs }).pipe(map(() => own))
  }
  const remove = (call: GrpcCall, key: Key): void => {
    // If that fails, the key goes with its lease.
    defer(() => execute(context, call, { _tag: 'Delete', range: single(key), prevKv: false })).subscribe({ error: () => undefined })
  }
  return {
    /** Emits once, at the head of the queue. Before that, unsubscribing leaves the queue. */
    stand: (call: GrpcCall, { name, lease: given, value }: Entry): Observable<Acquired> =>
      leased(call, given).pipe(
        mergeMap(({ lease, id }) => {
          const line = keyOfBytes(name)
          const executeHere: WaitQueueOptions['execute'] = (command) => execute(context, call, command)
          let isHeld = false
          const leave = (): void => {
            if (!isHeld) remove(call, waiterKey(line, id))
          }
          return waitInQueue({ ...reached(call), lease$: of({ id }), execute: executeHere, name: line, value }).pipe(
            whileWriting(context, call, waiterKey(line, id)),
            take(1),
            // The lease may have ended meanwhile, and the key with it.
            mergeMap(({ key }) => read(call, key)),
            map(({ kv, revision }) => {
              if (kv === null) throw failure('SessionExpired')
              isHeld = true
              return { kv, lease, revision }
            }),
            finalize(leave),
          )
        }),
      ),
    head: (call: GrpcCall, name: Uint8Array): Observable<KeyValue | null> => headOf(reached(call), keyOfBytes(name)),
  }
}

/** The service Lock. */
export const lockService = (context: EtcdContext, random: () => number): Readonly<Record<string, Method>> => {
  const queues = waitQueuesOf(context, random)
  return {
    Lock: unary(messages.lockRequest, messages.lockResponse, (request, call) =>
      queues
        .stand(call, { ...request, value: new Uint8Array(0) })
        .pipe(map(({ kv, revision }) => ({ header: headerAt(context, revision), key: bytesOfKey(kv.key) }))),
    ),
    Unlock: unary(messages.unlockRequest, headerResponse, ({ key }, call) => {
      if (key.length === 0) throw failure('EmptyKey')
      return execute(context, call, { _tag: 'Delete', range: single(keyOfBytes(key)), prevKv: false }).pipe(
        map(({ revision }) => ({ header: headerAt(context, revision) })),
      )
    }),
  }
}

/** The service Election. */
export const electionService = (context: EtcdContext, random: () => number): Readonly<Record<string, Method>> => {
  const queues = waitQueuesOf(context, random)
  /** Executes an operation if this leader still leads. */
  const asLeader = (
    call: GrpcCall,
    leader: messages.LeaderKey | undefined,
    operation: (key: Key) => TxnOp,
  ): Observable<KvAnswerOf<'TxnDone'>> => {
    if (leader === undefined) throw failure('MissingLeaderKey')
    const key = keyOfBytes(leader.key)
    const txn: Txn = {
      _tag: 'Txn',
      compares: [{ _tag: 'CreateRevision', range: single(key), ...toNatural('=', leader.revision) }],
      success: [operation(key)],
      failure: [],
    }
    return execute(context, call, txn) as Observable<KvAnswerOf<'TxnDone'>>
  }
  const proclaim = (call: GrpcCall, leader: messages.LeaderKey | undefined, value: Uint8Array) =>
    asLeader(call, leader, (key) => ({ _tag: 'Put', key, value, prevKv: false, lease: leaseOf(leader!.lease) })).pipe(
      map(({ succeeded, revision }) => {
        if (!succeeded) throw failure('NotElected')
        return { header: headerAt(context, revision) }
      }),
    )
  const leaderAt = (kv: KeyValue) => ({ header: headerAt(context), kv: keyValueOf(kv) })
  return {
    Campaign: unary(messages.campaignRequest, messages.campaignResponse, (request, call) =>
      queues.stand(call, request).pipe(
        mergeMap(({ kv, lease, revision }) => {
          const leader = { name: request.name, key: bytesOfKey(kv.key), revision: kv.createRevision, lease }
          // The key may be there from an earlier campaign, with another value.
          const isSame = Buffer.compare(kv.value, request.value) === 0
          const proclaimed$ = isSame ? of({ header: headerAt(context, revision) }) : proclaim(call, leader, request.value)
          return proclaimed$.pipe(map((response) => ({ ...response, leader })))
        }),
      ),
    ),
    Proclaim: unary(messages.proclaimRequest, headerResponse, ({ leader, value }, call) => proclaim(call, leader, value)),
    Resign: unary(messages.resignRequest, headerResponse, ({ leader }, call) =>
      asLeader(call, leader, (key) => ({ _tag: 'Delete', range: single(key), prevKv: false })).pipe(
        map(({ revision }) => ({ header: headerAt(context, revision) })),
      ),
    ),
    Leader: unary(messages.leaderRequest, messages.leaderResponse, ({ name }, call) =>
      queues.head(call, name).pipe(
        map((kv) => {
          if (kv === null) throw failure('NoneElected')
          return leaderAt(kv)
        }),
      ),
    ),
    Observe: streaming(messages.leaderRequest, messages.leaderResponse, (request$, call) =>
      request$.pipe(
        take(1),
        mergeMap(({ name }) => queues.head(call, name)),
        filter((kv) => kv !== null),
        map(leaderAt),
      ),
    ),
  }
}
