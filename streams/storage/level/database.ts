import { ClassicLevel } from 'classic-level'
import { mkdir } from 'node:fs/promises'
import { resolve } from 'node:path'
import { concatMap, defer, from, ignoreElements, Observable, switchMap, toArray } from 'rxjs'
import { Leaving } from '../../base/rx/leaving.js'
import { directoryMode } from '../disk/handles.js'
import type { RecordWrite, RecordRange, Records } from '../records/records.js'

type Database = ClassicLevel<string, Uint8Array>
type Operation = { readonly type: 'put'; readonly key: string; readonly value: Uint8Array } | { readonly type: 'del'; readonly key: string }

const isWithin = (key: string, { from, to }: RecordRange): boolean => from <= key && key < to

/** LevelDB removes single keys. `stored` has those of all ranges. Of several changes to a key, the last one counts. */
const operationsOf = (changes: ReadonlyArray<RecordWrite>, stored: ReadonlyArray<string>): Operation[] => {
  const operations = new Map<string, Operation>()
  for (const change of changes)
    if (change._tag === 'Put') operations.set(change.key, { type: 'put', key: change.key, value: change.record })
    else for (const key of [...stored, ...operations.keys()]) if (isWithin(key, change.range)) operations.set(key, { type: 'del', key })
  return [...operations.values()]
}

const recordsIn = (database: Database): Records => ({
  get: (keys) => defer(() => database.getMany([...keys])),
  within: ({ from, to }) => defer(() => database.values({ gte: from, lt: to }).all()),
  change: (changes) =>
    from(changes.flatMap((change) => (change._tag === 'Remove' ? [change.range] : []))).pipe(
      concatMap(({ from, to }) => database.keys({ gte: from, lt: to }).all()),
      toArray(),
      concatMap((keys) => database.batch(operationsOf(changes, keys.flat()), { sync: true })),
      ignoreElements(),
    ),
})

/** The directories that this process closes. LevelDB finishes its last call first. */
const leaving = new Leaving()

/** The records in the LevelDB database of `directory`, while it is subscribed to. */
export const connected = (directory: string): Observable<Records> => {
  const path = resolve(directory)
  return defer(() => leaving.gone(path).then(() => mkdir(path, { recursive: true, mode: directoryMode }))).pipe(
    switchMap(
      () =>
        new Observable<Records>((subscriber) => {
          const database: Database = new ClassicLevel(path, { valueEncoding: 'view' })
          database.open().then(
            () => subscriber.next(recordsIn(database)),
            (error: unknown) => subscriber.error(error),
          )
          subscriber.add(() => leaving.add(path, database.close()))
        }),
    ),
  )
}

/** Completes once this process has closed the database. */
export const closed = (directory: string): Observable<never> => from(leaving.gone(resolve(directory))).pipe(ignoreElements())
