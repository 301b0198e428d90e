import { openStore } from 'rxraft/node'
import { openTable, project } from './projection.ts'
import { todos } from './todos.ts'

// Writes todos and removes some, and projects them into SQLite. Kill it at any time, and start it again.
const { DATA = './data/projection', ROUNDS = '20', TABLE = `${DATA}/todos.sqlite` } = process.env
const store = await openStore({ id: 'n1', peers: 'local', data: `${DATA}/n1`, slices: { todos }, snapshots: { everyEntries: 10 } })
using db = openTable(TABLE)
const projected = project(store, db)

for (let round = 1; round <= Number(ROUNDS); round++) {
  for (const text of ['read', 'write', 'test']) store.dispatch(todos.written({ id: crypto.randomUUID(), text }))
  await store.dispatch(todos.removed(Object.keys(store.getState().todos)[0] ?? crypto.randomUUID())).result()
  console.log(`round ${round}`)
}
const state = await store.read()
await store.close()
await projected

const rows = db.prepare('SELECT id, text FROM todos').all() as { id: string; text: string }[]
const isEqual = rows.length === Object.keys(state.todos).length && rows.every(({ id, text }) => state.todos[id] === text)
console.log(`The table has ${rows.length} rows, and ${isEqual ? 'equals' : 'differs from'} the state.`)
