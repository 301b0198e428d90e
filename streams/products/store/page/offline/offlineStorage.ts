import { firstValueFrom, type SchedulerLike, Subject, switchMap } from 'rxjs'
import { type Check, fn, orNull, text, whole } from '../../../../../src/options/checks.js'
import { checked } from '../../../../../src/options/given.js'
import { InvalidOption } from '../../../../../src/options/invalidOption.js'
import { defaultClock } from '../../../../base/time/defaultClock.js'
import { neverThrowing, warn } from '../../../../base/warn.js'
import { checkUser } from '../../../../../src/products/store/format/users.js'
import { allCommands, database, deleteDatabase } from './database.js'
import { announceLogout } from './logouts.js'
import { TabJournal } from './tabJournal.js'
import type { OfflineStorage } from './types.js'

/** The options of `offlineStorage`. */
export interface OfflineOptions {
  /** A name that tells this store from other stores of the same site. */
  readonly name: string
  /** The id of the user, as `authenticate` names it. Null if the pages have no users. */
  readonly user: string | null
  /**
   * Raise it when the shape of your view changes. The page then ignores the stored state, but keeps the stored
   * commands. Default 1.
   */
  readonly version?: number
  /**
   * Gets a sentence if IndexedDB is full, refused, closed or silent for five seconds. The page goes on, reopens the
   * database, and stores what is missing. If the record of a saved command cannot be updated, its caller gets
   * `Indeterminate`, and later commands overtake it. The page sends it when the database works again, and `restored$`
   * reports its outcome. Default: a warning on the console.
   */
  readonly onTrouble?: (warning: string) => void
}

/**
 * For the option `offline` of `connectStore`: keeps the state and the pending commands of one user in IndexedDB. They
 * survive a closed page, and each command is applied once or reported, also with several tabs. Throws `InvalidOption`.
 *
 * Each tab sends its own commands, and another tab takes them over when it closes. The offline commands of several tabs
 * keep the order of their dispatch, unless a batch may have been sent already. For that, a tab waits up to 15 seconds
 * after a reconnect for a tab that has older commands.
 *
 * @example
 * const open = (user: string, token: string) =>
 *   connectStore({ url: 'wss://example.org/store', slices: { counter }, token, offline: offlineStorage({ name: 'shop', user }) })
 */
export const offlineStorage = (options: OfflineOptions): OfflineStorage => {
  const resolved = checked(options, { version: 1, onTrouble: warn }, { name: text, user: aUser, version: whole(), onTrouble: fn })
  const { user, version } = resolved
  const onTrouble = neverThrowing('onTrouble', resolved.onTrouble)
  const name = `rxraft page ${JSON.stringify([resolved.name, user])}`
  const journals = new Set<TabJournal>()
  const erased$ = new Subject<void>()
  const schedulerOf = (): SchedulerLike => [...journals][0]?.page.scheduler ?? defaultClock
  const countStored = async (scheduler: SchedulerLike): Promise<number> =>
    (await firstValueFrom(database(name, scheduler).pipe(switchMap((records) => records.within(allCommands))))).length
  return {
    user,
    erased$,
    countPending: async () => {
      const notStored = await Promise.all([...journals].map((journal) => journal.flush()))
      return notStored.reduce((sum, count) => sum + count, await countStored(schedulerOf()))
    },
    visit: (page) => {
      const journal = new TabJournal(page, { name, version, onTrouble, erased$ })
      journals.add(journal)
      journal.closed$.subscribe(() => journals.delete(journal))
      return journal
    },
    erase: async () => {
      const scheduler = schedulerOf()
      await Promise.all([...journals].map((journal) => journal.logOut()))
      announceLogout(name)
      const count = await countStored(scheduler).catch(() => 0)
      await deleteDatabase(name, scheduler)
      erased$.next()
      return count
    },
  }
}

const aUser: Check = (name, user) => {
  if (user === undefined) throw new InvalidOption(name, 'must be given: the id of the user, or null if the pages have none')
  orNull(checkUser)(name, user)
}
