import fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { afterAll, afterEach, describe, expect, it, jest } from '@jest/globals'
import { from, type Observable, Subscription } from 'rxjs'
import { type Answer, type Sql, sqlite } from '../../../examples/sqlite/sqlite.js'
import { logIndex, term } from '../../../src/raft/ids.js'
import { present } from '../../../streams/base/rx/present.js'
import type { OpenStateMachine } from '../../../streams/stateMachine/durableStateMachine.js'

const folder = fs.mkdtempSync(join(tmpdir(), 'rxraft-sqlite-'))
const open = new Subscription()
afterEach(() => void jest.restoreAllMocks())
afterAll(() => {
  open.unsubscribe()
  fs.rmSync(folder, { recursive: true })
})

let databases = 0
const database = () => {
  let state!: OpenStateMachine<Sql, Answer>
  open.add(from(sqlite(join(folder, `${databases++}`)).open()).subscribe((opened) => (state = opened)))
  let index = 0
  const run = (...commands: ReadonlyArray<unknown>) => {
    const batch = commands.map((sql) => ({ index: logIndex(++index), term: term(1), command: typeof sql === 'string' ? { sql } : sql }))
    return present(state.apply(batch as never) as Observable<ReadonlyArray<Answer>>)!
  }
  run('CREATE TABLE users (id INTEGER PRIMARY KEY)', 'INSERT INTO users VALUES (1)')
  return { run, isAtEnd: () => state.applied()?.index === index }
}

describe('the SQLite example', () => {
  it.each<ReadonlyArray<unknown>>([
    ['INSERT OR ROLLBACK INTO users VALUES (1)'],
    ['INSERT OR FAIL INTO users VALUES (5), (1)'],
    ['CREATE TABLE notes (user REFERENCES users (id) DEFERRABLE INITIALLY DEFERRED)', 'INSERT INTO notes VALUES (7)'],
    ["CREATE TRIGGER keep BEFORE DELETE ON users BEGIN SELECT RAISE(ROLLBACK, 'users stay'); END", 'DELETE FROM users'],
    ["CREATE TRIGGER keep BEFORE DELETE ON users BEGIN SELECT RAISE(ABORT, 'disk I/O error'); END", 'DELETE FROM users'],
    ['CREATE TABLE notes (id INTEGER PRIMARY KEY AUTOINCREMENT)'],
    ['/* a comment */ COMMIT'],
    ['PRAGMA query_only = 1'],
    ["ATTACH ':memory:' AS other"],
    ['SELECT 1; DELETE FROM users'],
    ['CREATE TEMP TABLE scratch (a)'],
    ['DROP TABLE applied'],
    ["CREATE TRIGGER never BEFORE UPDATE ON Applied BEGIN SELECT RAISE(ABORT, 'no'); END"],
    ['INSERT INTO users VALUES (last_insert_rowid() + 9)'],
    ['INSERT INTO users VALUES (random())'],
    ['INSERT INTO users VALUES (unixepoch())'],
    [{ sql: 'INSERT INTO users VALUES (unixepoch(?))', values: ['NOW'] }],
    ['CREATE TABLE notes (text, at DEFAULT CURRENT_TIMESTAMP)', "INSERT INTO notes (text) VALUES ('a')"],
    ['SELECT file FROM pragma_database_list'],
    [{ sql: 'SELECT ?', values: [{}] }],
    [{ sql: 7 }],
    [null],
  ])('refuses %j, and applies the commands around it', (...statements) => {
    const { run, isAtEnd } = database()
    const answers = run('INSERT INTO users VALUES (2)', ...statements)
    expect(answers.map((answer) => 'error' in answer)).toEqual([...statements.map(() => false), true])
    expect(isAtEnd()).toBe(true)
    expect(run('INSERT INTO users VALUES (3)', 'SELECT id FROM users')[1]).toEqual({ rows: [{ id: 1 }, { id: 2 }, { id: 3 }] })
  })

  it('computes with dates that it is given, and takes a semicolon in a text', () => {
    expect(database().run("SELECT date('2024-02-28', '+1 day') AS day, '; ü' AS text; -- the end")).toEqual([
      { rows: [{ day: '2024-02-29', text: '; ü' }] },
    ])
  })

  it('keeps whole numbers whole, as values and as results of dates', () => {
    const sql = "SELECT ? || '' AS one, ? AS half, ? AS yes, unixepoch('1970-01-01 00:01:30') / 60 AS minutes"
    expect(database().run({ sql, values: [1, 0.5, true] })).toEqual([{ rows: [{ one: '1', half: 0.5, yes: 1, minutes: 1 }] }])
  })

  it('stops at a full disk, where another server applies the command', () => {
    const exec = jest.spyOn(DatabaseSync.prototype, 'exec')
    const { run, isAtEnd } = database()
    const db = exec.mock.contexts[0] as DatabaseSync
    db.exec('PRAGMA max_page_count = 1') // The file cannot grow any more.
    expect(() => run('CREATE TABLE notes (text)')).toThrow('database or disk is full')
    expect(isAtEnd()).toBe(false)
  })
})
