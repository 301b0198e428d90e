import * as t from 'io-ts'
import { concat, concatMap, defer, EMPTY, from, ignoreElements, last, map, type Observable, of, tap, toArray } from 'rxjs'
import { isBytes, isObject, shown } from '../../../../src/options/kind.js'
import { byCodeUnit } from '../../../../src/raft/ids.js'
import { type Awaitable, awaited } from '../../../base/rx/awaited.js'
import { serialQueues } from '../disk/serialQueue.js'
import { damagedIn } from '../records/errors.js'
import { putJson, unsealJson } from '../records/record.js'
import type { Range, Records, RecordWrite } from '../records/records.js'
import { drawnName } from '../records/recordsStorage.js'
import { refuse } from '../refuse.js'
import type { StorageError } from '../storage.js'
import { batchOf, keyInMap, rangeInMap } from './batch.js'
import { failingAs, takenOver, unreadable, unwritten } from './errors.js'
import type { KeyRange, MapRow, OrderedMap } from './orderedMap.js'

/*
 * A database's lock can end while its process lives. So nothing rests on a lock: each opening draws a run, and a batch
 * counts only while the map has the run of its writer. The record `run` repeats that text, for the next opening.
 */

/** The records in a user's map, for one run. */
export class MapRecords implements Records {
  private readonly run = drawnName()
  /** The run that the map has, as far as this writer knows. */
  private expectedRun = ''
  /** The records that wait for the next batch. */
  private waiting: ReadonlyArray<RecordWrite> = []
  private isClosed = false
  private readonly inTurn = serialQueues()()

  constructor(
    private readonly rows: OrderedMap,
    private readonly name: string,
  ) {}

  /** Emits true if no server has written to the map. It changes nothing, so a wrong server disturbs no right one. */
  look(): Observable<boolean> {
    return this.get(['run', 'state']).pipe(
      concatMap(([record, state]) => {
        if (record === undefined && state === undefined) return of(true)
        const run = unsealJson('run', record, t.string)
        if (run === null || state === undefined) return refuse(damagedIn(this.name)(run === null ? 'its run' : 'its state'))
        this.expectedRun = run.value
        return of(false)
      }),
    )
  }

  /**
   * Shuts the earlier writer out. That comes before the log is read, or it could still acknowledge a write which this
   * run lacks. A new map has no earlier writer. Its run and `first` go with its first state, so it has all or none.
   */
  take(first: ReadonlyArray<RecordWrite>): Observable<never> {
    return defer(() => {
      this.waiting = [putJson('run', 0, this.run), ...first]
      return this.expectedRun === '' ? EMPTY : this.change([])
    })
  }

  /** Fails if a later run has taken the map from this one. */
  checkRun(): Observable<never> {
    if (this.expectedRun !== this.run) return EMPTY
    return this.record('run').pipe(
      concatMap((record) => (unsealJson('run', record, t.string)?.value === this.run ? EMPTY : refuse(takenOver(this.name)))),
    )
  }

  /** What a later run has written or removed is neither data nor damage of this one. */
  get(keys: ReadonlyArray<string>): Observable<ReadonlyArray<unknown>> {
    const records$ = from(keys).pipe(concatMap((key) => this.record(key)))
    return concat(
      records$,
      defer(() => this.checkRun()),
    ).pipe(toArray())
  }

  within(range: Range): Observable<ReadonlyArray<unknown>> {
    return this.read(rangeInMap(range))
  }

  change(changes: ReadonlyArray<RecordWrite>): Observable<never> {
    const commit = (): Observable<boolean> => {
      const batch = { expectedRun: this.expectedRun, run: this.run, ...batchOf([...this.waiting, ...changes]) }
      return this.call(() => this.rows.commit(batch), unwritten, isCommitted).pipe(
        concatMap((isDone) => (isDone ? of(isDone) : refuse(takenOver(this.name)))),
        tap(() => {
          this.expectedRun = this.run
          this.waiting = []
        }),
      )
    }
    return defer(() => this.inTurn(commit)).pipe(ignoreElements())
  }

  /** Calls that have not begun never do. */
  close(): Observable<unknown> {
    this.isClosed = true
    return awaited(() => this.rows.close())
  }

  private record(key: string): Observable<unknown> {
    return this.read({ from: keyInMap(key), to: `${keyInMap(key)}0` }).pipe(map(([record]) => record))
  }

  private read(range: KeyRange): Observable<ReadonlyArray<Uint8Array>> {
    return defer(() => this.inTurn(() => this.call(() => this.rows.read(range), unreadable, valuesIn)))
  }

  private call<A, B>(act: () => Awaitable<A>, failure: (name: string) => (error: unknown) => StorageError, check: (result: A) => B) {
    if (this.isClosed) return refuse(failure(this.name)('it is closed'))
    return awaited(act).pipe(last(), map(check), failingAs(failure(this.name)))
  }
}

const isCommitted = (result: unknown): boolean => {
  if (typeof result !== 'boolean') throw new TypeError(`\`commit\` must return true or false, not ${shown(result)}`)
  return result
}

const isRow = (row: unknown): row is MapRow => isObject(row) && typeof row['key'] === 'string' && isBytes(row['value'])

/** The values in the order of their keys. They are copied, because a driver may use its buffers again. */
const valuesIn = (rows: unknown): ReadonlyArray<Uint8Array> => {
  if (!Array.isArray(rows) || !rows.every(isRow)) throw new TypeError('`read` must return an array of { key: string, value: Uint8Array }')
  return rows.toSorted((a, b) => byCodeUnit(a.key, b.key)).map(({ value }) => new Uint8Array(value))
}
