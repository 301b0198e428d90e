import { catchError, concat, defer, EMPTY, map, type MonoTypeOperatorFunction, Observable, of, switchMap } from 'rxjs'
import type { Persist, Write } from '../../../src/raft/effect.js'
import { InvariantViolation } from '../../../src/raft/error.js'
import { after, type Incarnation } from '../../../src/raft/ids.js'
import type { Configuration } from '../../../src/raft/state/configuration.js'
import type { Run } from '../../../src/raft/state/runs.js'
import type { Recovered } from '../../../src/raft/state/server.js'
import { entriesByteLength, entryHeaderBytes, writeEntries } from '../../wire/entries.js'
import { afterWrite } from '../memory/writes.js'
import { refuse } from '../refuse.js'
import type { OpenStorage, Storage, StorageError } from '../storage.js'
import { damagedIn, isStorageError } from './errors.js'
import { Pieces } from './pieces.js'
import { put, putJson, type State } from './record.js'
import { type RecordWrite, entries, entryKey, type Records, remove, snapshots } from './records.js'
import { emptyState, type Found, recover } from './recovery.js'

/** A database that can hold the state of a server. */
export interface RecordsDatabase {
  /** Its name, for messages. */
  readonly name: string
  /** The initial contents of a new database. */
  readonly configuration: Configuration
  /** Opens and locks it, while it is subscribed to. */
  readonly records$: Observable<Records>
  /** Completes once it is closed and unlocked. */
  readonly closed: () => Observable<never>
  /** They turn an error into one that says what to do: an error of opening it, and one of writing to it. */
  readonly unreadable: (error: unknown) => StorageError
  readonly unwritten: (error: unknown) => StorageError
}

/**
 * The storage of a server in a database of records. Opening reads and checks everything. Then it begins a run of the
 * server: it counts the run, and removes the snapshots that the log does not point to.
 */
export const recordsStorage = (database: RecordsDatabase): Storage => ({
  open: () =>
    new Observable((subscriber) => {
      const close = (): Observable<never> => {
        subscriber.complete()
        return database.closed()
      }
      const open$ = database.records$.pipe(
        switchMap((records) =>
          recover(records, database.name, emptyState(database.configuration, drawnName() as Incarnation)).pipe(
            map((found) => new OpenRecords(records, database, found, subscriber)),
          ),
        ),
        switchMap((open) => concat(open.begin(), of(open.storage(close)))),
        catchError((error: unknown) => refuse(isStorageError(error) ? error : database.unreadable(error))),
      )
      subscriber.add(open$.subscribe(subscriber))
    }),
})

/** 32 hexadecimal digits that no other database and no other run has. */
export const drawnName = (): string => crypto.randomUUID().replaceAll('-', '')

class OpenRecords {
  private stored: Recovered
  private written: number
  private failed: StorageError | null = null
  private readonly state: State
  /** The number of the last write before this run. */
  private readonly found: number
  private readonly nonce = drawnName()
  private readonly pieces: Pieces

  constructor(
    private readonly records: Records,
    private readonly database: RecordsDatabase,
    found: Found,
    private readonly subscription: { readonly closed: boolean },
  ) {
    this.stored = found.recovered
    this.written = this.found = found.write
    this.state = { ...found.state, run: found.state.run + 1 }
    this.pieces = new Pieces(records, (writing) => this.guarded(writing), damagedIn(database.name))
  }

  begin(): Observable<never> {
    const { snapshot } = this.state
    const others = snapshot === null ? [snapshots(0)] : [snapshots(0, snapshot.ref), snapshots(snapshot.ref + 1)]
    return concat(
      snapshot === null ? EMPTY : this.pieces.adopt(snapshot.ref, snapshot.size),
      this.records.change([...others.map(remove), putJson('state', this.written, this.state)]),
    )
  }

  /** Call it before the first write. Only its result has the recovered log, so that a server can free it. */
  storage(close: OpenStorage['close']): OpenStorage {
    return {
      recovered: this.stored,
      write: (batch) => this.guarded(() => this.write(batch)),
      snapshots: this.pieces.storage,
      run: () => this.run,
      remember: (runs) => this.guarded(() => this.records.change([putJson('runs', this.written, runs)])),
      close,
      sizeBytes: () => sizeOf(this.stored) + this.pieces.sizeBytes,
    }
  }

  private get run(): Run {
    return { number: this.state.run, nonce: this.nonce, found: this.found, written: this.written }
  }

  /** After a write that failed, nothing more is written. */
  private guarded<A>(writing: () => Observable<A>): Observable<A> {
    return defer(() => (this.failed === null ? writing() : refuse(this.failed))).pipe(
      catchError((error: unknown) => {
        if (error instanceof InvariantViolation) throw error
        this.failed ??= isStorageError(error) ? error : this.database.unwritten(error)
        return refuse(this.failed)
      }),
      during(this.subscription),
    )
  }

  private write(batch: ReadonlyArray<Persist>): Observable<never> {
    if (batch.length === 0) return EMPTY
    const writes = batch.map(({ write }) => write)
    const stored = writes.reduce(afterWrite, this.stored)
    const number = this.written + 1
    const done = defer(() => {
      this.stored = stored
      this.written = number
      return EMPTY
    })
    const changes = writes.flatMap((write) => changesOf(write, number))
    return concat(this.records.change([...changes, putJson('state', number, stateOf(stored, this.state))]), done)
  }
}

const changesOf = ({ snapshot, truncateFrom, firstIndex, entries: added }: Write, write: number): ReadonlyArray<RecordWrite> => [
  ...(snapshot === null ? [] : [remove(snapshot.keepsSuffix ? entries(0, snapshot.base.index + 1) : entries(0))]),
  ...(truncateFrom === null ? [] : [remove(entries(truncateFrom))]),
  ...added.map((entry, i) => {
    const payload = new Uint8Array(entriesByteLength([entry]))
    writeEntries([entry], payload, 0)
    return put(entryKey(after(firstIndex, i)), { write, payload })
  }),
]

const stateOf = ({ currentTerm, votedFor, log, commitIndex, snapshot }: Recovered, { format, incarnation, run }: State): State => {
  const { base, lastIndex } = log
  return { format, incarnation, run, currentTerm, votedFor, base, lastIndex, commitIndex, snapshot }
}

const sizeOf = ({ log }: Recovered): number => log.bytes + (log.lastIndex - log.base.index) * entryHeaderBytes

/** Emits nothing once `subscription` has ended. What was begun goes on. */
const during =
  <A>(subscription: { readonly closed: boolean }): MonoTypeOperatorFunction<A> =>
  (source) =>
    new Observable((subscriber) =>
      source.subscribe({
        next: (value) => subscription.closed || subscriber.next(value),
        error: (error: unknown) => subscription.closed || subscriber.error(error),
        complete: () => subscription.closed || subscriber.complete(),
      }),
    )
