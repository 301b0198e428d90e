import { createReadStream, createWriteStream, renameSync, rmSync } from 'node:fs'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import sqlite3, { type Database, type JSValue, type QueryResult, type SQLiteValue } from 'node-sqlite3-wasm'
import { Observable, of } from 'rxjs'
import type { AppliedCommand, ApplyMsg, DurableStateMachine, OpenStateMachine } from 'rxraft'

/*
 * Each server runs each statement by itself. So a statement must depend only on the database: not on a clock, random
 * numbers, the machine or the connection, which is another one after a restart. All others are refused.
 */

/** A statement, with a value for each `?` in it. */
export interface Sql {
  readonly sql: string
  readonly values?: JSValue[]
}

/** What SQLite says if this machine fails. Any other error is the same on every server. */
const faults = 'disk I/O error|out of memory|unable to open database file|database disk image is malformed|database is locked'

/** True for an error that the other servers do not get. */
const isFault = (error: unknown): boolean => error instanceof Error && new RegExp(`^(${faults})$`).test(error.message)

const commentsAndQuotes = /--.*|\/\*[^]*?(?:\*\/|$)|'[^']*'|"[^"]*"|`[^`]*`|\[[^\]]*\]/g

/** Throws for a statement that may not run. Call it before `propose` too, to keep such a statement out of the log. */
export const checkStatement = ({ sql }: Sql): void => {
  const words = sql.replace(commentsAndQuotes, (found) => (/^[-/]/.test(found) ? ' ' : ' _ ')).trim()
  if (!/^(SELECT|VALUES|WITH|INSERT|REPLACE|UPDATE|DELETE|CREATE|ALTER|DROP)\b/i.test(words))
    throw new Error('Send a statement that reads or changes tables. Each is a transaction of its own, and there is no PRAGMA.')
  if (/;\s*[^;\s]/.test(/^CREATE\s+TRIGGER\b/i.test(words) ? words.replace(/^[^]*?;\s*END\b/i, '') : words))
    throw new Error('Send one statement at a time.')
  if (/\b(pragma_(database_list|page_count|freelist_count|data_version)|dbstat|rootpage)\b/i.test(sql))
    throw new Error('The file is another one on each server: do not ask for its name or its pages.')
  if (/\bRAISE\b/i.test(words) && new RegExp(`'(${faults})'`).test(sql))
    throw new Error('SQLite has this message for itself: choose another.')
}

const ofThisServer = ['random', 'randomblob', 'last_insert_rowid', 'changes', 'total_changes', 'sqlite_version', 'sqlite_source_id']
const ofTheClock = ['current_date', 'current_time', 'current_timestamp']
/** Each needs so many arguments. With fewer it reads the clock. */
const ofDates = { date: 1, time: 1, datetime: 1, julianday: 1, unixepoch: 1, strftime: 2, timediff: 2 }

/** It still has the functions that the others lose. */
const calculator = new sqlite3.Database()

/** Makes the functions fail that give each server another result, also in a trigger or a default. */
const refuseOtherResults = (db: Database): void => {
  const refuse = (name: string): never => {
    throw new Error(`${name}() is not the same on every server: send its result as a value, or use RETURNING.`)
  }
  const replace = (name: string, by: (...values: SQLiteValue[]) => JSValue): void =>
    void db.function(name, Object.defineProperty(by, 'length', { value: -1 }), { deterministic: true }) // -1: any number of arguments
  for (const name of [...ofThisServer, ...ofTheClock]) replace(name, () => refuse(name))
  for (const [name, needed] of Object.entries(ofDates))
    replace(name, (...values) => {
      if (values.length < needed || values.some((value) => /^(now|localtime|utc)$/i.test(String(value)))) refuse(name)
      if (/^subsec/i.test(String(values[needed - 1]))) refuse(name)
      return calculator.get(`SELECT ${name}(${values.map(() => '?').join()}) AS result`, values)!['result'] as SQLiteValue
    })
}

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
 * Runs a command as one transaction, with its index in the log. A statement that fails changes nothing, on every server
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
          const copy = `${file}.${crypto.randomUUID()}`
          try {
            db.run('VACUUM INTO ?', [copy])
            yield* createReadStream(copy) as AsyncIterable<Buffer>
          } finally {
            rmSync(copy, { force: true })
          }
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
