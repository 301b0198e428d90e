import { createReadStream, createWriteStream, renameSync, rmSync } from 'node:fs'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import sqlite3, { type Database, type QueryResult } from 'node-sqlite3-wasm'
import { Observable, of } from 'rxjs'
import type { AppliedCommand, ApplyMsg, DurableStateMachine, OpenStateMachine } from 'rxraft'
import { checkStatement, isFault, refuseOtherResults, type Sql } from './deterministic.js'

export type { Sql }
export type Answer = { readonly rows: ReadonlyArray<QueryResult> } | { readonly error: string }

const openFile = (file: string): Database => {
  rmSync(`${file}.lock`, { recursive: true, force: true }) // A killed process leaves it. The lock of rxraft's directory still holds.
  const db = new sqlite3.Database(file)
  // This build of SQLite repairs its file after a crash only in these modes. It syncs at a checkpoint.
  db.exec('PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL')
  db.exec('CREATE TABLE IF NOT EXISTS applied (id INTEGER PRIMARY KEY CHECK (id = 1), "index" INTEGER, term INTEGER)')
  refuseOtherResults(db)
  return db
}

/** What statements must leave as it is: our own table, and the temporary ones, which a restart would lose. */
const reserved = (db: Database): string =>
  JSON.stringify(db.all("SELECT sql FROM sqlite_schema WHERE tbl_name LIKE 'applied' UNION ALL SELECT sql FROM temp.sqlite_schema"))

const markApplied = (db: Database, { index, term }: AppliedCommand): void =>
  void db.run('INSERT INTO applied VALUES (1, ?1, ?2) ON CONFLICT DO UPDATE SET "index" = ?1, term = ?2', [index, term])

/**
 * Runs a command as one transaction, with its place in the log. A statement that fails changes nothing, on every server
 * alike. A fault of this machine is thrown and stops this server, which would otherwise skip what the others apply.
 */
const execute = (db: Database, applied: ApplyMsg<Sql>): Answer => {
  const { command } = applied
  try {
    checkStatement(command)
    const before = reserved(db)
    db.exec('BEGIN')
    const rows = db.all(command.sql, command.values)
    if (reserved(db) !== before) throw new Error('Leave the table "applied" as it is, and create nothing temporary.')
    markApplied(db, applied)
    db.exec('COMMIT')
    return { rows }
  } catch (error) {
    if (isFault(error)) throw error
    if (db.inTransaction) db.exec('ROLLBACK')
    markApplied(db, applied)
    return { error: String(error) }
  }
}

/** Replicates the SQLite database in `file`. */
export const sqlite = (file: string): DurableStateMachine<Sql, Answer> => ({
  open: () =>
    new Observable<OpenStateMachine<Sql, Answer>>((subscriber) => {
      let db = openFile(file)
      subscriber.next({
        applied: () => db.get('SELECT "index", term FROM applied') as AppliedCommand | null,
        apply: (commands) => of(commands.map((command) => execute(db, command))),
        sync: () => of(db.run('PRAGMA wal_checkpoint')),
        read: async function* () {
          const copy = `${file}.${Date.now()}`
          db.run('VACUUM INTO ?', [copy])
          yield* createReadStream(copy) as AsyncIterable<Buffer>
          rmSync(copy)
        },
        replace: async (pieces) => {
          await pipeline(Readable.from(pieces), createWriteStream(`${file}.new`, { flush: true }))
          db.close()
          renameSync(`${file}.new`, file)
          db = openFile(file)
        },
      })
      return () => db.close()
    }),
})
