import { filter, finalize, map, mergeMap, type Observable, take } from 'rxjs'
import { revision } from '../../../../../src/products/kv/ids.js'
import { hashingKeys } from '../../../../../src/products/kv/keysHash.js'
import { unreadable } from '../../../../../src/products/kv/past.js'
import { checkedBody, snapshotPieces } from '../../../../../src/products/kv/snapshot.js'
import type { KvStore } from '../../../../../src/products/kv/store.js'
import { inTimeSlices } from '../../../../stateMachine/inTimeSlices.js'
import { type EtcdContext, headerAt, statusOf } from '../context.js'
import { type GrpcCall, type Method, streaming, unary } from '../grpc.js'
import { empty, hashKvRequest, hashKvResponse, hashResponse, snapshotResponse } from '../messages/maintenance.js'
import { snapshotFile } from '../snapshotFile.js'
import { failure } from '../status.js'
import { allowedHere } from '../users.js'
import { apiVersion } from '../version.js'
import { whileTaken } from '../whileTaken.js'
import { readingSlowly } from '../../server/defragmenting.js'

/** The methods of Maintenance that read all of this server's store. */
export const wholeStore = (context: EtcdContext): Readonly<Record<string, Method>> => {
  const { server, scheduler } = context
  /** The store of this server, which asks no other: a backup matters most when the others are lost. */
  const storeFor = (call: GrpcCall): Observable<KvStore> =>
    allowedHere(context, call, 'backup').pipe(
      mergeMap(() => server.store$),
      filter(({ historyId }) => historyId !== null),
      take(1),
    )
  let snapshots = 0
  return {
    Hash: unary(empty, hashResponse, (_, call) =>
      storeFor(call).pipe(
        mergeMap((store) =>
          inTimeSlices(scheduler, () => checkedBody(store)).pipe(map((hash) => ({ header: headerAt(context, store.revision), hash }))),
        ),
      ),
    ),
    HashKV: unary(hashKvRequest, hashKvResponse, ({ revision: asked }, call) =>
      storeFor(call).pipe(
        mergeMap((store) => {
          const at = asked > 0 ? revision(asked) : store.revision
          const refusal = unreadable(store, at)
          if (refusal !== null) throw statusOf(refusal)
          const { revision: present, compactRevision } = store
          const answer = { header: headerAt(context, present), compactRevision, hashRevision: at }
          return inTimeSlices(scheduler, () => hashingKeys(store, at)).pipe(map((hash) => ({ ...answer, hash })))
        }),
      ),
    ),
    Snapshot: streaming(empty, snapshotResponse, (_, call) =>
      storeFor(call).pipe(
        mergeMap((store) => {
          // A snapshot keeps an old store in memory, so only one client at a time gets one.
          if (snapshots > 0) throw failure('TooManyRequests')
          snapshots++
          return whileTaken(snapshotFile(snapshotPieces(store)), call, scheduler).pipe(
            finalize(() => snapshots--),
            finalize(readingSlowly(server)),
          )
        }),
        map((blob) => ({ header: headerAt(context), remainingBytes: 0, blob, version: apiVersion })),
      ),
    ),
  }
}
