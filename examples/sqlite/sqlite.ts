import { createReadStream, createWriteStream, renameSync, rmSync } from 'node:fs'
import { DatabaseSync, type SQLInputValue, type SQLOutputValue } from 'node:sqlite'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { Observable, of } from 'rxjs'
import type { AppliedCommand, ApplyMsg, DurableStateMachine, OpenStateMachine } from 'rxraft'

/*
 * Each server runs each statement by itself. So a statement must depend only on the database: not on a clock, random
 * numbers, the machine or the connection, which is another one after a restart. All others are refused.
 */

/** A statement, with a value for each `?` in it. */
export interface Sql {
  readonly sql: string
  readonly values?: ReadonlyArray<string | number | boolean | null>
}

/** SQLite's codes for a failure of this machine. Any other error is the same on every server. */
const faults = { PERM: 3, BUSY: 5, NOMEM: 7, READONLY: 8, IOERR: 10, CORRUPT: 11, FULL: 13, CANTOPEN: 14, NOTADB: 26 }

/** True for an error that the other servers do not get. The lowest byte of `errcode` has the kind of the error. */
const isFault = (error: unknown): boolean =>
  typeof error === 'object' && error !== null && 'errcode' in error && Object.values(faults).includes(Number(error.errcode) & 0xff)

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
  // After the highest id, SQLite would report a full disk, and every server would stop.
  if (/\bAUTOINCREMENT\b/i.test(words)) throw new Error('Leave out AUTOINCREMENT: an INTEGER PRIMARY KEY counts by itself.')
}

const ofThisServer = ['random', 'randomblob', 'last_insert_rowid', 'changes', 'total_changes', 'sqlite_version', 'sqlite_source_id']
const ofTheClock = ['current_date', 'current_time', 'current_timestamp']
/** Each needs so many arguments. With fewer it reads the clock. */
const ofDates = { date: 1, time: 1, datetime: 1, julianday: 1, unixepoch: 1, strftime: 2, timediff: 2 }

/** Node binds each number as a REAL, so a column of text would get "1.0" for 1. */
const bound = (value: unknown): SQLInputValue => {
  if (typeof value === 'boolean' || Number.isSafeInteger(value)) return BigInt(value as number)
  if (typeof value === 'string' || typeof value === 'number' || value === null) return value
  throw new Error('A value must be a string, a number, a boolean or null.')
}

/** It still has the functions that the others lose. */
const calculator = new DatabaseSync(':memory:', { readBigInts: true })

/** Makes the functions fail that give each server another result, also in a trigger or a default. */
const refuseOtherResults = (db: DatabaseSync): void => {
  const refuse = (name: string): never => {
    throw new Error(`${name}() is not the same on every server: send its result as a value, or use RETURNING.`)
  }
  const replace = (name: string, by: (...values: SQLOutputValue[]) => SQLInputValue): void =>
    db.function(name, { varargs: true, deterministic: true, useBigIntArguments: true }, by)
  for (const name of [...ofThisServer, ...ofTheClock]) replace(name, () => refuse(name))
  for (const [name, needed] of Object.entries(ofDates))
    replace(name, (...values) => {
      if (values.length < needed || values.some((value) => /^(now|localtime|utc)$/i.test(String(value)))) refuse(name)
      if (/^subsec/i.test(String(values[needed - 1]))) refuse(name)
      return calculator.prepare(`SELECT ${name}(${values.map(() => '?').join()}) AS result`).get(...values)!['result']!
    })
}

export type Answer = { readonly rows: ReadonlyArray<Record<string, SQLOutputValue>> } | { readonly error: string }

const openFile = (file: string): DatabaseSync => {
  const db = new DatabaseSync(file)
  // No other program may use the file. In these modes SQLite syncs only at a checkpoint.
  db.exec('PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL')
  db.exec('CREATE TABLE IF NOT EXISTS applied (id INTEGER PRIMARY KEY CHECK (id = 1), "index" INTEGER, term INTEGER)')
  refuseOtherResults(db)
  return db
}

/** What statements must leave as it is: our own table, and the temporary ones, which a restart would lose. */
const reserved = (db: DatabaseSync): string =>
  JSON.stringify(
    db.prepare("SELECT sql FROM sqlite_schema WHERE tbl_name LIKE 'applied' UNION ALL SELECT sql FROM temp.sqlite_schema").all(),
  )

const markApplied = (db: DatabaseSync, { index, term }: AppliedCommand): void =>
  void db.prepare('REPLACE INTO applied VALUES (1, ?, ?)').run(index, term)

/**
 * Runs a command as one transaction, with its index in the log. A statement that fails changes nothing, on every server
 * alike. A fault of this machine is thrown and stops this server, which would otherwise skip what the others apply.
 */
const execute = (db: DatabaseSync, applied: ApplyMsg<Sql>): Answer => {
  const { command } = applied
  try {
    checkStatement(command)
    const before = reserved(db)
    db.exec('BEGIN')
    const rows = db.prepare(command.sql).all(...(command.values ?? []).map(bound))
    if (reserved(db) !== before) throw new Error('Leave the table "applied" as it is, and create nothing temporary.')
    markApplied(db, applied)
    db.exec('COMMIT')
    return { rows: rows.map((row) => ({ ...row })) } // Node's rows have no prototype.
  } catch (error) {
    if (isFault(error)) throw error
    if (db.isTransaction) db.exec('ROLLBACK')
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
        applied: () => (db.prepare('SELECT "index", term FROM applied').get() ?? null) as AppliedCommand | null,
        apply: (commands) => of(commands.map((command) => execute(db, command))),
        sync: () => of(db.prepare('PRAGMA wal_checkpoint').get()),
        read: async function* () {
          const copy = `${file}.${crypto.randomUUID()}`
          try {
            db.prepare('VACUUM INTO ?').run(copy)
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
