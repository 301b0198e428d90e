import type { BehaviorSubject, Observable, SchedulerLike } from 'rxjs'
import type { StoreCommand } from '../../../../src/store/entry.js'
import type { DispatchEvent } from '../../dispatch.js'
import type { Journal, Outbox } from '../../outbox.js'
import type { Reducing } from '../../reducing.js'
import type { Followed } from '../followed.js'

/*
 * The seam between `connectStore` and `offlineStorage`. It has only types, so a page without the option loads none of
 * it.
 */

/**
 * The place where a page keeps its state and its pending commands for one user. `offlineStorage` makes it.
 *
 * @example
 * const logOut = async (offline: OfflineStorage) => console.log(`${await offline.erase()} changes were not sent`)
 */
export interface OfflineStorage {
  readonly user: string | null
  /**
   * Closes the pages that use this object, and deletes all that is stored for its user. Other tabs of the user store
   * nothing more. Resolves with the number of pending commands that were deleted.
   */
  erase(): Promise<number>
  /** @internal */
  visit(page: VisitingPage): Visit
}

/** How a command ended that a closed page had left. */
export interface RestoredCommand {
  /** As it was dispatched: a schema has not changed its payload yet. */
  readonly command: StoreCommand
  readonly event: DispatchEvent
}

export interface VisitingPage {
  readonly followed$: BehaviorSubject<Followed>
  readonly reducing: Reducing
  readonly scheduler: SchedulerLike
  readonly maxPending: number
  readonly outbox: () => Pick<Outbox<Followed>, 'adopt' | 'size'>
  readonly isFollowing: () => boolean
  readonly close: () => Promise<void>
}

/** One page's use of the storage, from its opening to its end. */
export interface Visit extends Journal {
  /**
   * Restores the state and the commands. Emits once when that is done or has failed, and then keeps the state stored.
   */
  readonly run$: Observable<unknown>
  readonly restored$: Observable<RestoredCommand>
  /** The number of pending commands that are not stored. */
  readonly unsaved$: BehaviorSubject<number>
  /** Stores what is left. Then another page may take the commands. */
  close(): Promise<void>
}
