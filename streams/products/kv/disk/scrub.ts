import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { filter, interval, map, type Observable, of, retry, type SchedulerLike, takeWhile, throwError } from 'rxjs'
import { atOnce } from '../../../../src/timeSlices.js'
import { checkingAllButHistory, checking, checkRow, type historyTables, type OnChecked, perChunk } from './checkFile.js'
import type { Database } from './database.js'
import { type PagesFile, readingPages } from './pages.js'

/*
 * When a file is checked. The engine must not meet a damaged page, but a large store must be ready at once. So a small
 * file is checked before it is opened, and the history of a large one is scrubbed while its server runs. Meanwhile a
 * marker lies beside the file. A start that finds it follows a crash, perhaps a SIGBUS, and checks all first.
 */

const smallBytes = 32 << 20
const chunkEveryMs = 20

export const markerOf = (path: string): string => `${path}-unchecked`

/** Checks a file before the engine opens it. False if its history is left for `scrubbing`. Throws `Damage`. */
export const checkAtStart = async (path: string, onChecked: OnChecked): Promise<boolean> => {
  if (!existsSync(markerOf(path)) && readingPages(path, (file) => file.size > smallBytes && !file.isShort)) {
    readingPages(path, (file) => atOnce(checkingAllButHistory(file, path)))
    mark(path, true)
    return false
  }
  for (const rows of checking(path)) {
    onChecked(rows)
    await nextTurn()
  }
  mark(path, false)
  return true
}

/** Says whether the next start must check all of the file. A full disk must not keep a server from starting. */
export const mark = (path: string, isSuspect: boolean): void => {
  try {
    if (isSuspect) writeFileSync(markerOf(path), '', { mode: 0o600 })
    else rmSync(markerOf(path), { force: true })
  } catch {
    // The next start then checks it in the other way.
  }
}

/** Checks the history of an open file, a chunk at a time between its writes. Completes, or fails with `Damage`. */
export const scrubbing = (path: string, database: Pick<Database, 'isWriting'>, scheduler: SchedulerLike): Observable<unknown> => {
  let position: Position | null = { table: 'versions' }
  return interval(chunkEveryMs, scheduler).pipe(
    filter(() => !database.isWriting()),
    map(() => (position = readingPages(path, (file) => checkChunk(file, position!)))),
    takeWhile((next) => next !== null),
    // A process may be out of file descriptors for a while.
    retry({ delay: (error: NodeJS.ErrnoException) => (/^E[MN]FILE$/.test(error.code ?? '') ? of(null) : throwError(() => error)) }),
  )
}

interface Position {
  readonly table: (typeof historyTables)[number]
  readonly after?: Buffer
}

/**
 * Checks the next rows, and says where they end; null after the last. It begins at the newest header, because the pages
 * of the last chunk may have another use by now.
 */
const checkChunk = (file: PagesFile, { table, after }: Position): Position | null => {
  let [rows, bytes] = [0, 0]
  for (const leaf of file.leavesOf(table, after)) {
    for (let i = 0; i < leaf.count; i++) {
      if (rows === 0 && after !== undefined && leaf.key(i).compare(after) <= 0) continue
      checkRow(file, table, leaf, i)
      if (++rows === perChunk.rows || (bytes += leaf.valueBytes(i)) >= perChunk.bytes) return { table, after: leaf.key(i) }
    }
  }
  return table === 'versions' ? { table: 'changes' } : null
}
