import sqlite3, { type Database, type JSValue, type SQLiteValue } from 'node-sqlite3-wasm'

/*
 * Each server runs each statement by itself. So a statement must depend only on the database: not on a clock, random
 * numbers, the machine or the connection, which is another one after a restart. This file refuses all others.
 */

/** A statement, with a value for each `?` in it. */
export interface Sql {
  readonly sql: string
  readonly values?: JSValue[]
}

/** What SQLite says if this machine fails. Any other error is the same on every server. */
const faults = 'disk I/O error|out of memory|unable to open database file|database disk image is malformed|database is locked'

/** True for an error that the other servers do not get. */
export const isFault = (error: unknown): boolean => error instanceof Error && new RegExp(`^(${faults})$`).test(error.message)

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
export const refuseOtherResults = (db: Database): void => {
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
