import { firstValueFrom, type SchedulerLike } from 'rxjs'
import type { TimeSliced } from '../../../../src/timeSlices.js'
import { noRollout } from '../../../../src/products/store/versions/rollout.js'
import type { WaitOptions } from '../../../base/abort.js'
import { present } from '../../../base/rx/present.js'
import { inTimeSlices } from '../../../stateMachine/inTimeSlices.js'
import type { Store } from '../createStore.js'
import type { StoreInternals } from '../internals.js'
import { emptyClients, type ReplicaState } from '../../../../src/products/store/log/replica.js'
import { noReceipts } from '../../../../src/products/store/log/receipts.js'
import { noSweeps } from '../../../../src/products/store/log/sweeps.js'
import { inPieces, snapshotOf } from '../log/snapshots.js'
import type { Contents, LazySnapshot } from '../../../replica/backup/format.js'
import { contentsOf } from '../../../replica/backup/contents.js'

/** The present state of a store. */
export const storeContents = async (
  store: Pick<Store<unknown>, 'read' | 'raft'>,
  { replica$, scheduler }: StoreInternals,
  options: WaitOptions,
): Promise<Contents> => {
  const [replica, { log }] = await store.read(() => [replica$.value, present(store.raft.state$)!] as const, options)
  const snapshot = await firstValueFrom(snapshotOf(trimForBackup(replica), scheduler))
  return contentsOf(log, snapshot, snapshot.index)
}

/**
 * Sessions are named by indexes, which a restored cluster uses again. So a backup has none, and not the key that signs
 * the sessions of pages.
 */
const trimForBackup = (replica: ReplicaState): ReplicaState => ({
  ...replica,
  clients: emptyClients(),
  receipts: noReceipts,
  sweeps: noSweeps,
  pagesKey: null,
  hashCheck: null,
  rollout: noRollout,
  pendingParts: null,
  attemptMarkers: [],
})

/** The header of a backup has the length of its snapshot. So this serializes the replica once, only to count. */
export const prepareSnapshot = async (replica: ReplicaState, scheduler: SchedulerLike): Promise<LazySnapshot> => {
  const pieces = { [Symbol.iterator]: inPieces(trimForBackup(replica)).pieces }
  return { pieces, length: await firstValueFrom(inTimeSlices(scheduler, () => countBytes(pieces))) }
}

function* countBytes(pieces: Iterable<Uint8Array>): TimeSliced<number> {
  let bytes = 0
  for (const { length } of pieces) {
    bytes += length
    yield
  }
  return bytes
}
