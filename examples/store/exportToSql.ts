// Writes the latest state of an archive into an SQLite file. For a bucket, use `s3Sink`.
// Run: node exportToSql.ts ARCHIVE_FOLDER HISTORY export.db
import { DatabaseSync } from 'node:sqlite'
import { type ArchiveSink, directorySink, openArchive } from 'rxraft/node'
import type { Table } from 'rxraft/store'

type State = { issues: Table<{ team: string; title: string }> }

/** The export shows one consistent moment. For an earlier one, pass `{ at: time }` to `stateAt`. */
export const exportToSql = async (sink: ArchiveSink, history: string, file: string) => {
  const archive = await openArchive<State>(sink, { history })
  const { state } = await archive.stateAt({ latest: true })
  using db = new DatabaseSync(file) // After an error, closing rolls back to the previous export.
  db.exec('BEGIN; DROP TABLE IF EXISTS issues')
  db.exec('CREATE TABLE issues (id TEXT PRIMARY KEY, team TEXT, title TEXT)')
  const insert = db.prepare('INSERT INTO issues VALUES (?, ?, ?)')
  for (const [id, { team, title }] of state.issues) insert.run(id, team, title)
  db.exec('COMMIT')
}

if (import.meta.main) {
  const [folder, history, file] = process.argv.slice(2)
  if (!folder || !history || !file) throw new Error('Give ARCHIVE_FOLDER, HISTORY and FILE.')
  await exportToSql(directorySink(folder), history, file)
}
