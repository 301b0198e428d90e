import type { BehaviorSubject, Observable, SchedulerLike } from 'rxjs'
import type { StoreCommand } from '../../../../../src/products/store/format/command.js'
import type { OutboxBatch, Response } from '../../../../../src/products/store/dispatch/outbox.js'
import type { DispatchEnding } from '../../dispatch/dispatch.js'
import type { Journal, Outbox, PendingCommand } from '../../dispatch/outbox.js'
import type { RootReducer } from '../../../../../src/products/store/reduce/rootReducer.js'
import type { PageState } from '../pageState.js'
import type { KeptResults } from '../queries/types.js'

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
  /** The user whose data this storage keeps, as given to `offlineStorage`. Null if the pages have no users. */
  readonly user: string | null
  /**
   * Resolves with the number of pending commands that `erase()` would delete now, in all tabs of this user, also in
   * closed ones. Rejects if the database does not answer.
   */
  countPending(): Promise<number>
  /**
   * Empties and closes the pages of this user in all tabs, and deletes all that is stored for them. Resolves with the
   * number of pending commands that were deleted. Rejects if the database does not answer.
   */
  erase(): Promise<number>
  /** Emits when `erase()` has succeeded here, or when that of another tab has closed a page of this one. */
  readonly erased$: Observable<void>
  /** @internal Opens the journal of a page. */
  visit(page: OfflinePage): PageJournal
}

/** The outcome of a command that was still pending when its tab closed, and that this page has taken over. */
export interface RestoredCommand {
  /** The command as it was dispatched, before a schema converted its payload. */
  readonly command: StoreCommand
  readonly event: DispatchEnding
}

interface ConnectionTag {
  readonly _tag: 'Connecting' | 'Following' | 'Waiting'
}

export interface OfflinePage {
  readonly page$: BehaviorSubject<PageState>
  readonly connection$: Observable<ConnectionTag> & { readonly value: ConnectionTag }
  readonly rootReducer: RootReducer
  readonly scheduler: SchedulerLike
  readonly maxPending: number
  readonly builtFor: number | undefined
  readonly results: KeptResults | undefined
  readonly outbox: () => Pick<Outbox<PageState>, 'restore' | 'event$' | 'size' | 'stop'>
  readonly close: () => Promise<void>
}

/** One page's use of the storage, from its opening to its end. */
export interface PageJournal extends Journal {
  /** Emits once, when the state and the commands are restored, or that has failed. */
  readonly ready$: Observable<unknown>
  readonly restored$: Observable<RestoredCommand>
  readonly handedBack$: Observable<StoreCommand>
  /** The number of pending commands that are not stored. */
  readonly unsaved$: BehaviorSubject<number>
  /**
   * Waits for the older commands of other tabs, and stores the serials of a batch. Emits null when no other page could
   * send its commands under other serials. Emits an answer instead if the outbox must make another batch.
   */
  store(batch: OutboxBatch<PendingCommand>): Observable<Response['result'] | null>
  /** Stores what is left. Then another page may take the commands. */
  close(): Promise<void>
}
