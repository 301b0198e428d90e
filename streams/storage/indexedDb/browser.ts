import { ignoreElements, Observable } from 'rxjs'
import type { Records } from '../records/records.js'

/*
 * IndexedDB, as far as the storage uses it. The package compiles without the types of a browser, so they stand here.
 */

interface Request<A> {
  readonly result: A
  readonly error: unknown
  onsuccess: (() => void) | null
  onerror: (() => void) | null
}

interface KeyRange {
  readonly lower: unknown
}

interface Table {
  put(value: unknown, key: string): unknown
  get(key: string): Request<unknown>
  getAll(range: KeyRange): Request<ReadonlyArray<unknown>>
  delete(keys: KeyRange): unknown
}

interface Transaction {
  objectStore(name: string): Table
  abort(): void
  readonly error: unknown
  oncomplete: (() => void) | null
  onabort: (() => void) | null
}

interface Database {
  transaction(table: string, mode: 'readonly' | 'readwrite', options: { readonly durability: 'strict' }): Transaction
  createObjectStore(name: string): unknown
  close(): void
  onversionchange: (() => void) | null
}

interface Opening extends Request<Database> {
  onupgradeneeded: (() => void) | null
}

interface Browser {
  readonly indexedDB: { open(name: string, version: number): Opening }
  readonly IDBKeyRange: { bound(lower: string, upper: string, lowerOpen: boolean, upperOpen: boolean): KeyRange }
}

/** The globals of the page or worker. */
const browser = globalThis as unknown as Browser

const table = 'records'

export interface ConnectionOptions {
  /** Emits when a transaction with so many changes has taken too long. Default: it may take any time. */
  readonly deadline?: (changes: number) => Observable<unknown>
  readonly onDeleted?: (() => void) | undefined
}

/** A request has missed its deadline. It `mayCommit` if it was too late to abort it. */
export class Unanswered extends Error {
  constructor(readonly mayCommit: boolean) {
    super('IndexedDB does not answer. A frozen tab of this site may block it.')
  }
}

/**
 * Does `act` in one transaction: all of it or nothing. Emits the result once it is on the disk. `act` returns a
 * function, because its requests are answered later.
 */
const transact = <A>(
  database: Database,
  mode: 'readonly' | 'readwrite',
  deadline$: Observable<unknown> | undefined,
  act: (records: Table) => () => A,
): Observable<A> =>
  new Observable((subscriber) => {
    const transaction = database.transaction(table, mode, { durability: 'strict' })
    const result = allOrNothing(transaction, act)
    transaction.onabort = () => subscriber.error(transaction.error)
    transaction.oncomplete = () => {
      subscriber.next(result())
      subscriber.complete()
    }
    return deadline$?.subscribe(() => subscriber.error(giveUp(transaction)))
  })

const giveUp = (transaction: Transaction): Unanswered => {
  try {
    transaction.abort()
    return new Unanswered(false)
  } catch {
    return new Unanswered(true)
  }
}

/** The changes that `act` requested before it failed must not be written either. */
const allOrNothing = <A>(transaction: Transaction, act: (records: Table) => A): A => {
  try {
    return act(transaction.objectStore(table))
  } catch (error) {
    transaction.abort()
    throw error
  }
}

const keysOf = ({ from, to }: { readonly from: string; readonly to: string }): KeyRange => browser.IDBKeyRange.bound(from, to, false, true)

const recordsIn = (database: Database, { deadline }: ConnectionOptions): Records => ({
  get: (keys) =>
    transact(database, 'readonly', deadline?.(0), (records) => {
      const requests = keys.map((key) => records.get(key))
      return () => requests.map(({ result }) => result)
    }),
  within: (range) =>
    transact(database, 'readonly', deadline?.(0), (records) => {
      const request = records.getAll(keysOf(range))
      return () => request.result
    }),
  change: (changes) =>
    transact(database, 'readwrite', deadline?.(changes.length), (records) => {
      for (const change of changes)
        if (change._tag === 'Put') records.put(change.record, change.key)
        else records.delete(keysOf(change.range))
      return () => null
    }).pipe(ignoreElements()),
})

/** The records in the database `name`, while it is subscribed to. */
export const connected = (name: string, options: ConnectionOptions = {}): Observable<Records> =>
  new Observable((subscriber) => {
    const request = browser.indexedDB.open(name, 1)
    request.onupgradeneeded = () => void request.result.createObjectStore(table)
    request.onerror = () => subscriber.error(request.error)
    request.onsuccess = () => {
      const database = request.result
      // The user deletes the data of this site. Then the next write fails.
      database.onversionchange = () => {
        database.close()
        options.onDeleted?.()
      }
      subscriber.add(() => database.close())
      subscriber.next(recordsIn(database, options))
    }
  })
