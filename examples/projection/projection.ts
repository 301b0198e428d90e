import { rmSync } from 'node:fs'
import sqlite3, { type Database } from 'node-sqlite3-wasm'
import type { Store } from 'rxraft/store'

export const openTable = (file: string): Database => {
  rmSync(`${file}.lock`, { recursive: true, force: true }) // A killed process leaves it.
  const db = new sqlite3.Database(file)
  // This build of SQLite repairs its file after a crash only in these modes.
  db.exec('PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL')
  db.exec('CREATE TABLE IF NOT EXISTS todos (id TEXT PRIMARY KEY, text TEXT); CREATE TABLE IF NOT EXISTS kept (position TEXT)')
  return db
}

/** Keeps the table `todos` equal to the state, until the store stops. Rows and position change in one transaction. */
export const project = async (store: Pick<Store<{ readonly todos: Record<string, string> }>, 'changes'>, db: Database): Promise<void> => {
  const after = db.get('SELECT position FROM kept')?.['position'] as string | undefined
  for await (const change of store.changes({ after })) {
    const { todos } = change.state
    // A patch has the path ['todos', id]. One with a shorter path replaces all todos.
    const patches = change._tag === 'Command' && change.patches.every(({ path }) => path.length > 1) ? change.patches : null
    db.exec('BEGIN')
    if (patches === null) db.exec('DELETE FROM todos')
    for (const id of patches?.map(({ path }) => String(path[1])) ?? Object.keys(todos)) {
      if (Object.hasOwn(todos, id)) db.run('REPLACE INTO todos VALUES (?, ?)', [id, todos[id]!])
      else db.run('DELETE FROM todos WHERE id = ?', [id])
    }
    db.run('REPLACE INTO kept (rowid, position) VALUES (1, ?)', [change.position])
    db.exec('COMMIT')
  }
}
