import * as t from 'io-ts'
import { concat, firstValueFrom, lastValueFrom, type Observable, of, switchMap } from 'rxjs'
import { connected } from '../../../raft/storage/indexedDb/browser.js'
import { type Change, type Range, type Records, remove } from '../../../raft/storage/records/records.js'
import { utf8 } from '../../../raft/wire/codec.js'
import { isBytes } from '../../../../src/store/plain.js'
import { stateTextOf } from '../../text.js'
import { messageIn } from '../messages.js'

/*
 * The records of one user, as JSON:
 *
 *   state                 the last state that a tab has received, without the rows of its tables
 *   row PATH KEY          a row of a table in that state. The path and the key are JSON
 *   position              where that state stands in the log, and the tab that has stored it
 *   tab ID                a tab that has stored commands
 *   command ID NUMBER     a pending command of that tab
 */

const position = { history: t.string, appliedIndex: t.number }

/** Older releases name no tab. */
export const StoredPosition = t.type({ ...position, tab: t.union([t.string, t.undefined]) })

export const StoredState = t.type({
  ...position,
  /** The option `version` of the page that stored it. */
  shape: t.number,
  version: t.number,
  reduced: t.union([t.type({ session: t.number, serial: t.number }), t.null]),
  state: t.UnknownRecord,
  /** The paths of its tables. Older releases have none. */
  tables: t.union([t.readonlyArray(t.readonlyArray(t.string)), t.undefined]),
})

export const StoredRow = t.tuple([t.string, t.unknown])

export const StoredCommand = t.type({
  /** The bytes that are sent. */
  text: t.string,
  /** Null: no server has it. */
  batch: t.union([t.type({ session: t.number, proof: t.union([t.string, t.null]), first: t.number }), t.null]),
})
export type StoredCommand = t.TypeOf<typeof StoredCommand>

const beginningWith = (prefix: string): Range => ({ from: prefix, to: `${prefix}~` })

export const tabs = beginningWith('tab ')
export const allCommands = beginningWith('command ')
/** The rows of the table at this path, or of all tables. */
export const rowsOf = (path?: ReadonlyArray<unknown>): Range => beginningWith(path === undefined ? 'row ' : `row ${JSON.stringify(path)} `)
export const rowKey = (path: ReadonlyArray<unknown>, key: string): string => rowsOf(path).from + JSON.stringify(key)
export const tabKey = (tab: string): string => `tab ${tab}`
export const commandsOf = (tab: string): Range => beginningWith(`command ${tab} `)
export const commandKey = (tab: string, number: number): string => `command ${tab} ${String(number).padStart(16, '0')}`

export const put = (key: string, value: unknown): Change => ({ _tag: 'Put', key, record: utf8.encode(stateTextOf(value)) })
export const removeKey = (key: string): Change => remove({ from: key, to: `${key} ` })

/** Null if there is no record, or one of another form. */
export const valueIn = <T>(codec: t.Type<T, unknown>, record: unknown): T | null =>
  isBytes(record) ? messageIn(codec, utf8.decode(record)) : null

export const write = (records: Records, changes: ReadonlyArray<Change>): Promise<unknown> =>
  lastValueFrom(records.change(changes), { defaultValue: null })

/** Opens the database for one request. */
export const once = <T>(name: string, request: (records: Records) => Observable<T>): Promise<T | null> =>
  firstValueFrom(connected(name).pipe(switchMap((records) => concat(request(records), of(null)))))

interface Deleting {
  readonly error: Error
  onsuccess: () => void
  onerror: () => void
}

/** The connections of other tabs close by themselves. */
export const deleteDatabase = (name: string): Promise<void> =>
  new Promise((resolve, reject) => {
    const request = (globalThis as unknown as { indexedDB: { deleteDatabase(name: string): Deleting } }).indexedDB.deleteDatabase(name)
    request.onsuccess = () => resolve()
    request.onerror = () => reject(request.error)
  })
