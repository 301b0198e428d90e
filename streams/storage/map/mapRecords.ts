import * as t from 'io-ts'
import {
  BehaviorSubject,
  concat,
  concatMap,
  defer,
  EMPTY,
  filter,
  from,
  ignoreElements,
  interval,
  last,
  map,
  NEVER,
  type Observable,
  of,
  race,
  type SchedulerLike,
  skip,
  takeUntil,
  tap,
  toArray,
} from 'rxjs'
import { canHaveMembers, isBytes, shown } from '../../../src/options/kind.js'
import { byCodeUnit } from '../../../src/raft/ids.js'
import { type Awaitable, awaited } from '../../base/rx/awaited.js'
import { serialQueues } from '../disk/serialQueue.js'
import { damagedIn } from '../records/errors.js'
import { putJson, unsealJson } from '../records/record.js'
import type { RecordRange, Records, RecordWrite } from '../records/records.js'
import { drawnName } from '../records/recordsStorage.js'
import { refuse } from '../refuse.js'
import type { StorageError } from '../storage.js'
import type { KeyRange, MapBatch, MapRow, OrderedMap } from './orderedMap.js'
import { changedBytes, failingAs, takenOver, unreadable, unwritten } from './errors.js'

/*
 * A database's lock can end while its process lives. So nothing rests on a lock: each opening draws a run, and a batch
 * counts only while the map has the run of its writer. The record `run` repeats that text, for the next opening.
 */

/** A call that takes so long hangs, as on a connection that is half open. Only a new connection ends that. */
export const callLimitSeconds = 120

/** The record `run` needs no number of a write. These bytes are no UTF-8, so a map that keeps text changes them. */
const noText = 0xff_80
/** Its header, and a run as JSON. Damage keeps that length, and a conversion does not. */
const runRecordBytes = 12 + 34

/** The records in a user's map, for one run. */
export class MapRecords implements Records {
  private readonly run = drawnName()
  /** The run that the map has, as far as this writer knows. */
  private expectedRun = ''
  /** The records that wait for the next batch. */
  private waiting: ReadonlyArray<RecordWrite> = []
  private readonly isClosed$ = new BehaviorSubject(false)
  private readonly inTurn = serialQueues()()

  constructor(
    private readonly rows: OrderedMap,
    private readonly name: string,
    private readonly scheduler: SchedulerLike,
  ) {}

  /** Emits true if no server has written to the map. It changes nothing, so a wrong server disturbs no right one. */
  look(): Observable<boolean> {
    return this.get(['run', 'state']).pipe(
      concatMap(([record, state]) => {
        if (record === undefined && state === undefined) return of(true)
        const run = unsealJson('run', record, t.string)
        if (run === null && isBytes(record) && record.length !== runRecordBytes) return refuse(changedBytes(this.name))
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
      this.waiting = [putJson('run', noText, this.run), ...first]
      return this.expectedRun === '' ? EMPTY : this.change([])
    })
  }

  /** Fails if a later run has taken the map from this one. */
  checkRun(): Observable<never> {
    if (this.expectedRun !== this.run) return EMPTY
    return this.record('run').pipe(
      concatMap((record) => {
        const run = unsealJson('run', record, t.string)?.value
        if (run === this.run) return EMPTY
        return refuse(record !== undefined && run === undefined ? changedBytes(this.name) : takenOver(this.name))
      }),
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

  within(range: RecordRange): Observable<ReadonlyArray<unknown>> {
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
    // The first batch is read back, so that a map which changes bytes acknowledges no write.
    return defer(() => concat(this.inTurn(commit), this.expectedRun === this.run ? EMPTY : defer(() => this.checkRun()))).pipe(
      ignoreElements(),
    )
  }

  /** Calls that have not begun never do. */
  close(): Observable<unknown> {
    this.isClosed$.next(true)
    return awaited(() => this.rows.close())
  }

  private record(key: string): Observable<unknown> {
    return this.read({ from: keyInMap(key), to: `${keyInMap(key)}0` }).pipe(map(([record]) => record))
  }

  private read(range: KeyRange): Observable<ReadonlyArray<Uint8Array>> {
    return defer(() => this.inTurn(() => this.call(() => this.rows.read(range), unreadable, valuesIn)))
  }

  private call<A, B>(act: () => Awaitable<A>, failure: (name: string) => (error: unknown) => StorageError, check: (result: A) => B) {
    if (this.isClosed$.value) return refuse(failure(this.name)('it is closed'))
    return race(awaited(act).pipe(last()), concat(this.hung$, NEVER)).pipe(map(check), failingAs(failure(this.name)))
  }

  /** It counts seconds, so that a process which was paused does not blame its map. */
  private readonly hung$ = defer(() => interval(1_000, this.scheduler)).pipe(
    skip(callLimitSeconds - 1),
    map((): never => {
      throw new Error(`it has not answered for ${callLimitSeconds} s`)
    }),
    // A timer would keep the process of a closed server alive.
    takeUntil(this.isClosed$.pipe(filter(Boolean))),
  )
}

const isCommitted = (result: unknown): boolean => {
  if (typeof result !== 'boolean') throw new TypeError(`\`commit\` must return true or false, not ${shown(result)}`)
  return result
}

const isRow = (row: unknown): row is MapRow => canHaveMembers(row) && typeof row['key'] === 'string' && isBytes(row['value'])

/** The values in the order of their keys. They are copied, because a driver may use its buffers again. */
const valuesIn = (rows: unknown): ReadonlyArray<Uint8Array> => {
  if (!Array.isArray(rows) || !rows.every(isRow)) throw new TypeError('`read` must return an array of { key: string, value: Uint8Array }')
  return rows.toSorted((a, b) => byCodeUnit(a.key, b.key)).map(({ value }) => new Uint8Array(value))
}

/** The key of a record in a map. Collations ignore spaces and signs, or order them in ways of their own. */
const keyInMap = (key: string): string => key.replaceAll(' ', '').replace('~', 'z')

const rangeInMap = ({ from, to }: RecordRange): KeyRange => ({ from: keyInMap(from), to: keyInMap(to) })

/** Changes that follow each other, as removals and then rows. So a map needs only one statement for each of the two. */
const batchOf = (changes: ReadonlyArray<RecordWrite>): Pick<MapBatch, 'remove' | 'put'> => {
  const remove: KeyRange[] = []
  const rows = new Map<string, Uint8Array>()
  for (const change of changes) {
    if (change._tag === 'Put') rows.set(keyInMap(change.key), change.record)
    else {
      const range = rangeInMap(change.range)
      remove.push(range)
      for (const key of rows.keys()) if (range.from <= key && key < range.to) rows.delete(key)
    }
  }
  return { remove, put: Array.from(rows, ([key, value]) => ({ key, value })) }
}
