import { freeze } from 'immer'
import { concatMap, defer, firstValueFrom, map, retry, type SchedulerLike, timer } from 'rxjs'
import { locked } from '../../../../base/browser/locks.js'
import { type RecordWrite, type Records, remove } from '../../../../storage/records/records.js'
import { slicesIn } from '../../../../../src/products/store/query/results.js'
import type { RootReducer } from '../../../../../src/products/store/reduce/rootReducer.js'
import { partAt, type PlacedTable, type State, tablesIn, withPartAt, withTables } from '../../../../../src/values/state.js'
import { internals, isTable } from '../../../../../src/values/tableInternals.js'
import { matchesVersion, type PageState } from '../pageState.js'
import { isLater, put, read, removeKey, rowKey, rowsOf, StoredPosition, StoredRow, StoredState, valueIn, write } from './database.js'

export interface StateRecordsOptions {
  /** The name of the database. */
  readonly name: string
  readonly tab: string
  /** The option `version` of `offlineStorage`. */
  readonly shape: number
  readonly builtFor?: number | undefined
  readonly rootReducer: Pick<RootReducer, 'tables'>
  readonly scheduler: SchedulerLike
}

/** The wait for another tab that reads or writes the state. */
const lockRetryMs = 20
const maxLockRetries = 250

/** The state in the database. Each row of a table is a record, so a change writes only its rows. */
export class StateRecords {
  /** The state that this tab has stored last. */
  private stored: State | null = null

  constructor(private readonly options: StateRecordsOptions) {}

  /**
   * The page with the stored state, as far as it has the slices. Null if none is stored for its `shape`. It has no
   * `place`, so the first connection brings a snapshot: the page may have other slices by now.
   */
  restore(records: Records, page: PageState): Promise<PageState | null> {
    return this.withLock(async () => {
      const [record] = await firstValueFrom(records.get(['state']))
      const stored = valueIn(StoredState, record)
      if (record !== undefined && stored === null) damaged()
      if (stored?.shape !== this.options.shape || !matchesVersion(stored.version, this.options.builtFor)) return null
      const { history, appliedIndex, version, reduced, recent = { after: appliedIndex, batches: [] }, tables = [] } = stored
      let state: State = freeze(Object.fromEntries(Object.entries(stored.state).filter(([name]) => Object.hasOwn(page.state, name))), true)
      for (const path of tables as ReadonlyArray<PlacedTable['path']>) {
        if (!Object.hasOwn(state, path[0])) continue
        const rows = (await firstValueFrom(records.within(rowsOf(path)))).map((row) => valueIn(StoredRow, row) ?? damaged())
        state = withPartAt(state, path, freeze(Object.fromEntries(rows), true))
      }
      state = withTables(state, this.options.rootReducer.tables)
      return { ...page, phase: 'Restored', history, appliedIndex, version, reduced, recent, state, place: null }
    })
  }

  /** Stores the state, unless another tab has stored a later one. */
  async store(records: Records, { history, appliedIndex, version, reduced, recent, state }: PageState): Promise<void> {
    if (state === this.stored || !matchesVersion(version, this.options.builtFor)) return
    const { tab, shape } = this.options
    const position = { history, appliedIndex }
    await this.withLock(async () => {
      const other = await read(records, 'position', StoredPosition)
      if (isLater(other, position)) return
      const before = other?.tab === tab ? this.stored : null
      const tables = tablesIn(state)
      const rest = tables.reduce((parts, { path }) => withPartAt(parts, path, {}), slicesIn(state))
      await write(records, [
        ...(before === null ? [remove(rowsOf())] : []),
        ...tables.flatMap((placed) => changedRows(placed, before)),
        put('position', { ...position, tab }),
        put('state', { ...position, shape, version, reduced, recent, state: rest, tables: tables.map(({ path }) => path) }),
      ])
      this.stored = state
    })
  }

  /** A state with tables takes several requests. No other tab may write between them. */
  private withLock<T>(work: () => Promise<T>): Promise<T> {
    const { name, rootReducer, scheduler } = this.options
    if (rootReducer.tables.length === 0) return work()
    const held$ = defer(() => locked(`${name} state`)).pipe(
      map((lock) => {
        if (lock === 'taken') throw new Error('Another tab does not finish its work on the state.')
      }),
      retry({ count: maxLockRetries, delay: () => timer(lockRetryMs, scheduler) }),
    )
    return firstValueFrom(held$.pipe(concatMap(work)))
  }
}

/** The writes that bring the rows of a table from the state `before`, or from none. */
const changedRows = ({ path, table }: PlacedTable, before: State | null): ReadonlyArray<RecordWrite> => {
  const former = partAt(before, path)
  const changes = isTable(former) ? table[internals].changesSince(former, Infinity)! : null
  const rows =
    changes?.map(({ key, after }) => [key, after] as const) ??
    [...table[internals].texts()].map(([key]) => [key, table[internals].rowAt(key)] as const)
  const writes = rows.map(([key, row]) => (row === undefined ? removeKey(rowKey(path, key)) : put(rowKey(path, key), [key, row])))
  return changes === null ? [remove(rowsOf(path)), ...writes] : writes
}

const damaged = (): never => {
  throw new Error('It is damaged, or a later release has written it.')
}
