import { DatabaseSync } from 'node:sqlite'
import type { Store } from 'rxraft/store'

export const openTable = (file: string): DatabaseSync => {
  const db = new DatabaseSync(file)
  db.exec('PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL')
  db.exec('CREATE TABLE IF NOT EXISTS todos (id TEXT PRIMARY KEY, text TEXT); CREATE TABLE IF NOT EXISTS kept (position TEXT)')
  return db
}

/** Keeps the table `todos` equal to the state, until the store stops. Rows and position change in one transaction. */
export const project = async (
  store: Pick<Store<{ readonly todos: Record<string, string> }>, 'changes'>,
  db: DatabaseSync,
): Promise<void> => {
  const after = db.prepare('SELECT position FROM kept').get()?.['position'] as string | undefined
  for await (const change of store.changes({ after })) {
    const { todos } = change.state
    // A patch has the path ['todos', id]. One with a shorter path replaces all todos.
    const patches = change._tag === 'Command' && change.patches.every(({ path }) => path.length > 1) ? change.patches : null
    db.exec('BEGIN')
    if (patches === null) db.exec('DELETE FROM todos')
    for (const id of patches?.map(({ path }) => String(path[1])) ?? Object.keys(todos)) {
      if (Object.hasOwn(todos, id)) db.prepare('REPLACE INTO todos VALUES (?, ?)').run(id, todos[id]!)
      else db.prepare('DELETE FROM todos WHERE id = ?').run(id)
    }
    db.prepare('REPLACE INTO kept (rowid, position) VALUES (1, ?)').run(change.position)
    db.exec('COMMIT')
  }
}
