import * as t from 'io-ts'
import { concat, firstValueFrom, lastValueFrom, type Observable, of, switchMap } from 'rxjs'
import { connected } from '../../../raft/storage/indexedDb/browser.js'
import { type Change, type Range, type Records, remove } from '../../../raft/storage/records/records.js'
import { utf8 } from '../../../raft/wire/codec.js'
import { isBytes } from '../../../../src/store/plain.js'
import { textOf } from '../../text.js'
import { messageIn } from '../messages.js'

/*
 * The records of one user, as JSON:
 *
 *   state                 the last state that a tab has received
 *   position              where that state stands in the log
 *   tab ID                a tab that has stored commands
 *   command ID NUMBER     a pending command of that tab
 */

export const StoredPosition = t.type({ history: t.string, appliedIndex: t.number })

export const StoredState = t.type({
  ...StoredPosition.props,
  /** The option `version` of the page that stored it. */
  shape: t.number,
  version: t.number,
  reduced: t.union([t.type({ session: t.number, serial: t.number }), t.null]),
  state: t.UnknownRecord,
})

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
export const tabKey = (tab: string): string => `tab ${tab}`
export const commandsOf = (tab: string): Range => beginningWith(`command ${tab} `)
export const commandKey = (tab: string, number: number): string => `command ${tab} ${String(number).padStart(16, '0')}`

export const put = (key: string, value: unknown): Change => ({ _tag: 'Put', key, record: utf8.encode(textOf(value)) })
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
