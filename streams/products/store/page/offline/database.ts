import {
  firstValueFrom,
  lastValueFrom,
  type MonoTypeOperatorFunction,
  Observable,
  type SchedulerLike,
  throwError,
  timeout,
  timer,
} from 'rxjs'
import * as shape from '../../../../../src/products/store/format/shape.js'
import { connected, Unanswered } from '../../../../storage/indexedDb/browser.js'
import { type RecordWrite, type RecordRange, type Records, remove } from '../../../../storage/records/records.js'
import { decodeUtf8, encodeUtf8 } from '../../../../../src/platform.js'
import { isBytes } from '../../../../../src/values/plain.js'
import { stateToJson } from '../../../../../src/values/json.js'
import { parseMessage } from '../framing.js'
import type { PageState } from '../pageState.js'

/*
 * The records of one user, as JSON:
 *
 *   state                 the last state that a tab has received, without the rows of its tables
 *   row PATH KEY          a row of a table in that state. The path and the key are JSON
 *   position              where that state stands in the log, and the tab that has stored it
 *   query KEY             the key of a query whose result is stored
 *   result KEY            that result
 *   order                 the keys of those queries. The one that was used last is the last
 *   refusal               where the state stood when a tab last deleted a refused result
 *   tab ID                a tab that has stored commands
 *   command ID NUMBER     a pending command of that tab
 */

const position = { history: shape.string, appliedIndex: shape.number }

/** Older releases name no tab. */
export const StoredPosition = shape.type({ ...position, tab: shape.optional(shape.string) })

type Position = Pick<PageState, 'history' | 'appliedIndex'>

export const isLater = (stored: Position | null, own: Position): boolean =>
  stored?.history === own.history && stored.appliedIndex > own.appliedIndex

export const StoredState = shape.type({
  ...position,
  /** The option `version` of the page that stored it. */
  shape: shape.number,
  version: shape.number,
  reduced: shape.nullable(shape.type({ session: shape.number, serial: shape.number })),
  /** Older releases have none. */
  recent: shape.optional(
    shape.type({
      after: shape.number,
      batches: shape.readonlyArray(shape.type({ session: shape.number, serial: shape.number, index: shape.number })),
    }),
  ),
  state: shape.record,
  /** The paths of its tables. Older releases have none. */
  tables: shape.optional(shape.readonlyArray(shape.readonlyArray(shape.string))),
})

export const StoredRow = shape.tuple([shape.string, shape.unknown])

export const StoredResult = shape.type({
  shape: shape.number,
  history: shape.string,
  version: shape.number,
  result: shape.type({ sources: shape.readonlyArray(shape.type({ at: shape.readonlyArray(shape.unknown), search: shape.unknown })) }),
})

export const StoredCommand = shape.type({
  /** The bytes that are sent. */
  text: shape.string,
  /** Null: no server has it. Older releases write no `after`. */
  batch: shape.nullable(
    shape.type({ session: shape.number, proof: shape.nullable(shape.string), first: shape.number, after: shape.optional(shape.number) }),
  ),
  /** The time of its dispatch, and the tab that sends it. Older releases write neither. */
  at: shape.optional(shape.number),
  tab: shape.optional(shape.string),
})
export type StoredCommand = shape.TypeOf<typeof StoredCommand>

const beginningWith = (prefix: string): RecordRange => ({ from: prefix, to: `${prefix}~` })

export const tabs = beginningWith('tab ')
export const allCommands = beginningWith('command ')
/** The rows of the table at this path, or of all tables. */
export const rowsOf = (path?: ReadonlyArray<unknown>): RecordRange =>
  beginningWith(path === undefined ? 'row ' : `row ${JSON.stringify(path)} `)
export const rowKey = (path: ReadonlyArray<unknown>, key: string): string => rowsOf(path).from + JSON.stringify(key)
export const queries = beginningWith('query ')
export const queryKey = (key: string): string => `query ${key}`
export const resultKey = (key: string): string => `result ${key}`
export const tabKey = (tab: string): string => `tab ${tab}`
export const commandsOf = (tab: string): RecordRange => beginningWith(`command ${tab} `)
export const commandKey = (tab: string, number: number): string => `command ${tab} ${String(number).padStart(16, '0')}`

export const put = (key: string, value: unknown): RecordWrite => ({ _tag: 'Put', key, record: encodeUtf8(stateToJson(value)) })
export const removeKey = (key: string): RecordWrite => remove({ from: key, to: `${key} ` })

/** Null if there is no record, or one of another form. */
export const valueIn = <T>(expected: shape.Shape<T>, record: unknown): T | null =>
  isBytes(record) ? parseMessage(expected, decodeUtf8(record)) : null

export const read = async <T>(records: Records, key: string, expected: shape.Shape<T>): Promise<T | null> =>
  valueIn(expected, (await firstValueFrom(records.get([key])))[0])

export const write = (records: Records, changes: ReadonlyArray<RecordWrite>): Promise<unknown> =>
  lastValueFrom(records.change(changes), { defaultValue: null })

/** How long the database may take to answer. A transaction has one more millisecond for each change. */
const answerMs = 5_000

export const inTime = <T>(scheduler: SchedulerLike): MonoTypeOperatorFunction<T> =>
  timeout({ first: answerMs, scheduler, with: () => throwError(() => new Unanswered(false)) })

/** The records, while it is subscribed to. The opening and each request fail if they hang. */
export const database = (name: string, scheduler: SchedulerLike, onDeleted?: () => void): Observable<Records> =>
  connected(name, { deadline: (changes) => timer(answerMs + changes, scheduler), onDeleted }).pipe(inTime(scheduler))

/** True if the connection hangs, or the browser has closed it. Safari says that with an `UnknownError`. */
export const isLost = (error: unknown): boolean =>
  error instanceof Unanswered || ['InvalidStateError', 'UnknownError'].includes((error as Error | null)?.name ?? '')

interface DeleteRequest {
  readonly error: Error
  onsuccess: () => void
  onerror: () => void
}

/** The connections of other tabs close by themselves. */
export const deleteDatabase = (name: string, scheduler: SchedulerLike): Promise<void> => {
  const deleted$ = new Observable<void>((subscriber) => {
    const request = (globalThis as unknown as { indexedDB: { deleteDatabase(name: string): DeleteRequest } }).indexedDB.deleteDatabase(name)
    request.onsuccess = () => subscriber.next()
    request.onerror = () => subscriber.error(request.error)
  })
  return firstValueFrom(deleted$.pipe(inTime(scheduler)))
}
