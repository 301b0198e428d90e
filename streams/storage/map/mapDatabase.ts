import {
  AsyncSubject,
  catchError,
  concat,
  concatMap,
  defer,
  EMPTY,
  exhaustMap,
  from,
  ignoreElements,
  interval,
  map,
  merge,
  Observable,
  of,
  type SchedulerLike,
  take,
  takeUntil,
  timer,
} from 'rxjs'
import { having } from '../../../src/options/checks.js'
import type { Configuration } from '../../../src/raft/state/configuration.js'
import { type Awaitable, awaited } from '../../base/rx/awaited.js'
import { warn } from '../../base/warn.js'
import type { RecordWrite } from '../records/records.js'
import { recordsStorage } from '../records/recordsStorage.js'
import { givingUp } from '../runningStorage.js'
import type { Storage } from '../storage.js'
import { failingAs, unreadable, unwritten } from './errors.js'
import { MapRecords } from './mapRecords.js'
import type { OrderedMap } from './orderedMap.js'
import { withShortPieces } from './shortPieces.js'

/** A server that writes nothing notices a later run after this time. A single voter would go on to answer reads. */
const checkEveryMs = 1_000

/** A closing server waits this long for its write in flight, and again for the map's `close`. */
export const closingMs = 5_000

/** An `open` may wait for its database without a limit, but not in silence. */
const slowOpenMs = { first: 10_000, every: 60_000 }

/** Decides whether a server may have the map, and emits the records that a new map begins with. */
export type Admit = (records: MapRecords, isNew: boolean) => Observable<ReadonlyArray<RecordWrite>>

/** A user's map, which one server after another opens. */
export class MapDatabase {
  /** Completes when the last server's connection is closed. A map with a lock of its own is free only then. */
  private closed$: Observable<never> = EMPTY

  constructor(
    readonly name: string,
    private readonly open: () => Awaitable<OrderedMap>,
    private readonly scheduler: SchedulerLike,
  ) {}

  /** A new map begins with `configuration`. */
  storage(configuration: Configuration, admit: Admit, onSlowOpen = warn): Storage {
    const { name } = this
    const taken = (records: MapRecords): Observable<MapRecords> =>
      records.look().pipe(
        concatMap((isNew) => admit(records, isNew)),
        concatMap((first) => concat(records.take(first), merge(this.watch(records), of(records)))),
      )
    const storage = recordsStorage({
      name,
      configuration,
      records$: defer(() => concat(this.closed$, this.connect(onSlowOpen))).pipe(concatMap(taken)),
      closed: () => this.closed$,
      unreadable: unreadable(name),
      unwritten: unwritten(name),
    })
    const giveUp = takeUntil(timer(closingMs, this.scheduler))
    return {
      open: () => from(storage.open()).pipe(map((open) => ({ ...open, snapshots: withShortPieces(open.snapshots), [givingUp]: giveUp }))),
    }
  }

  private watch(records: MapRecords): Observable<never> {
    return interval(checkEveryMs, this.scheduler).pipe(exhaustMap(() => records.checkRun()))
  }

  /** A map that opens after its server has left is closed too. */
  private connect(onSlowOpen: (warning: string) => void): Observable<MapRecords> {
    const { name, scheduler } = this
    return new Observable((subscriber) => {
      const warning = timer(slowOpenMs.first, slowOpenMs.every, scheduler).subscribe(() => onSlowOpen(stillOpening(name)))
      subscriber.add(warning)
      const opened = (rows: OrderedMap): void => {
        warning.unsubscribe()
        const records = new MapRecords(rows, name, scheduler)
        subscriber.add(() => this.close(records))
        subscriber.next(records)
      }
      awaited(this.open)
        .pipe(take(1), concatMap(checkedMap), failingAs(unreadable(name)))
        .subscribe({ next: opened, error: (error: unknown) => subscriber.error(error) })
    })
  }

  /** All that was acknowledged is durable, so an error of closing loses nothing. */
  private close(records: MapRecords): void {
    const closed$ = new AsyncSubject<never>()
    this.closed$ = closed$
    records
      .close()
      .pipe(
        ignoreElements(),
        catchError(() => EMPTY),
        takeUntil(timer(closingMs, this.scheduler)),
      )
      .subscribe(closed$)
  }
}

const stillOpening = (name: string): string =>
  `The database ${name} has not opened yet, so this server does not start. Check that it runs, and that no transaction of a former process locks it.`

const checkedMap = (rows: OrderedMap): Observable<OrderedMap> => {
  having('read', 'commit', 'close')('the result of open', rows)
  return of(rows)
}
