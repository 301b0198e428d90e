import { DatabaseSync } from 'node:sqlite'
import { type ArchiveSink, openArchive } from 'rxraft/node'
import type { Table } from 'rxraft/store'

type State = { issues: Table<{ team: string; title: string }> }

export const exportToSql = async (sink: ArchiveSink, history: string, file: string) => {
  const archive = await openArchive<State>(sink, { history })
  const { state } = await archive.stateAt({ latest: true })
  const db = new DatabaseSync(file)
  try {
    db.exec('BEGIN; DROP TABLE IF EXISTS issues')
    db.exec('CREATE TABLE issues (id TEXT PRIMARY KEY, team TEXT, title TEXT)')
    const insert = db.prepare('INSERT INTO issues VALUES (?, ?, ?)')
    for (const [id, { team, title }] of state.issues) insert.run(id, team, title)
    db.exec('COMMIT')
  } finally {
    db.close() // After an error, this rolls back to the previous export.
  }
}
