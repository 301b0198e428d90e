import { existsSync, readdirSync } from 'node:fs'
import { mkdir, readdir, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { either } from 'fp-ts'
import { syncDirectory, syncFile } from '../../../storage/disk/sync.js'
import type { StorageError } from '../../../storage/storage.js'
import { checkFile, isUnfinished, type OnChecked, type StateSummary } from './checkFile.js'
import { unreadable } from './damage.js'
import { type Database, openDatabase } from './database.js'
import { probeFile, type UntilSpace } from './fullDisk.js'
import { checkAtStart, markerOf } from './scrub.js'
import { readState, type StateRow } from './stateRow.js'
import { rename } from '../../../storage/disk/rename.js'

/*
 * The directory of a state:
 *
 *   0000000001.state             the database; a snapshot of a leader or a copy becomes one with the next number
 *   0000000001.state-lock        belongs to the engine
 *   0000000001.state-unchecked   the next start checks all of the database first (scrub.ts)
 *   received                     the snapshot of a leader, while it is being read
 *   image                        the database of a leader, until it is checked and the log begins after it
 *   unfinished                   the next database, until it is complete and on the disk
 *   probe                        tests whether the disk has space, for a moment
 *
 * The highest one that was completed counts.
 */

/** A database that is in use. */
export interface StateFile {
  readonly number: number
  readonly database: Database
  /** Null: it is new. */
  readonly state: StateRow | null
}

export const receivedFile = (directory: string): string => join(directory, 'received')
export const imageFile = (directory: string): string => join(directory, 'image')
export const unfinishedFile = (directory: string): string => join(directory, 'unfinished')
export const fileOf = (directory: string, number: number): string => join(directory, `${String(number).padStart(10, '0')}.state`)

/** The databases among the names in a directory, the newest first. */
const statesAmong = (names: ReadonlyArray<string>): ReadonlyArray<number> =>
  names.flatMap((name) => (/^\d{10}\.state$/.test(name) ? [Number.parseInt(name, 10)] : [])).sort((a, b) => b - a)

/** The databases in a directory that may be missing. Another state machine may have other files there. */
export const statesIn = (directory: string): ReadonlyArray<number> => (existsSync(directory) ? statesAmong(readdirSync(directory)) : [])

/**
 * Reads and checks all of the state in a directory that no server has open. Null if there is none. Damage does not end
 * the process, as it could with the engine.
 */
export const checkState = (directory: string, onChecked?: OnChecked): either.Either<StorageError, StateSummary | null> => {
  try {
    for (const number of statesIn(directory)) {
      const summary = checkFile(fileOf(directory, number), onChecked)
      if (summary !== null) return either.right(summary)
    }
    return either.right(null)
  } catch (error) {
    return either.left(unreadable(directory, error))
  }
}

/** Opens the state in a directory, or begins one. What a crash left unfinished is removed. */
export const openState = async (
  directory: string,
  untilSpace: UntilSpace,
  onChecked: OnChecked,
): Promise<StateFile & { readonly isChecked: boolean }> => {
  await untilSpace(() => mkdir(directory, { recursive: true, mode: 0o700 }))
  for (const unfinished of [receivedFile(directory), imageFile(directory), probeFile(directory)]) await rm(unfinished, { force: true })
  await removeDatabase(unfinishedFile(directory))
  await syncDirectory(dirname(directory))
  // A process may have been killed between a rename and its sync. A power loss must not undo what counts from now on.
  await syncDirectory(directory)
  const names = await readdir(directory)
  const leftovers = new Set(statesAmong(names.map((name) => name.replace(/-\w+$/, ''))))
  for (const number of statesAmong(names)) {
    const file = fileOf(directory, number)
    const isBegun = !isUnfinished(file)
    const isChecked = isBegun && (await checkAtStart(file, onChecked))
    const found = isBegun ? await openFile(file, untilSpace) : null
    if (found !== null) {
      for (const other of leftovers) if (other < number) await removeState(directory, other)
      return { number, ...found, isChecked }
    }
    await removeState(directory, number)
  }
  return { number: 1, database: await createState(directory, 1, untilSpace), state: null, isChecked: true }
}

/** Null if the file was not completed. */
const openFile = async (file: string, untilSpace: UntilSpace): Promise<Omit<StateFile, 'number'> | null> => {
  const database = await openDatabase(file, untilSpace)
  try {
    const state = readState(database, file)
    if (state !== null) return { database, state }
  } catch (error) {
    await database.close()
    throw error
  }
  await database.close()
  return null
}

/** Begins a database. It counts when its state was written. */
const createState = async (directory: string, number: number, untilSpace: UntilSpace): Promise<Database> => {
  await removeState(directory, number)
  const database = await openDatabase(fileOf(directory, number), untilSpace)
  await syncDirectory(directory)
  return database
}

/** Has `fill` write a whole database, with one sync at its end. Only then it gets its name, and counts. */
export const buildState = async (
  directory: string,
  number: number,
  untilSpace: UntilSpace,
  fill: (database: Database) => Promise<void>,
): Promise<StateFile> => {
  const unfinished = unfinishedFile(directory)
  try {
    const database = await openDatabase(unfinished, untilSpace, { noSync: true })
    await fill(database).finally(() => database.close())
    return await promote(unfinished, directory, number, untilSpace)
  } finally {
    await removeDatabase(unfinished)
  }
}

/** Gives a whole database its number, when it is on the disk. From then on it counts. */
export const promote = async (path: string, directory: string, number: number, untilSpace: UntilSpace): Promise<StateFile> => {
  const file = fileOf(directory, number)
  await syncFile(path)
  await rename(path, file)
  await syncDirectory(directory)
  return { number, ...(await openFile(file, untilSpace))! }
}

export const removeState = (directory: string, number: number): Promise<void> => removeDatabase(fileOf(directory, number))

export const removeDatabase = async (file: string): Promise<void> => {
  for (const name of [file, `${file}-lock`, markerOf(file)]) await rm(name, { force: true })
}
