import pg from 'pg'
import { type MapBatch, type MapRow, type OrderedMap, storageOver } from 'rxraft'

const tables = `
  SET synchronous_commit = on;
  CREATE TABLE IF NOT EXISTS raft_rows (key text COLLATE "C" PRIMARY KEY, value bytea NOT NULL);
  CREATE TABLE IF NOT EXISTS raft_run (id int PRIMARY KEY, run text NOT NULL);
  INSERT INTO raft_run VALUES (1, '') ON CONFLICT DO NOTHING`
const upsert = 'INSERT INTO raft_rows SELECT * FROM unnest($1::text[], $2::bytea[]) ON CONFLICT (key) DO UPDATE SET value = excluded.value'

export const postgresMap = async (url: string): Promise<OrderedMap> => {
  const db = new pg.Client(url)
  db.on('error', () => undefined) // The next query fails too, which stops the server.
  await db.connect()
  await db.query(tables).catch(async (error: unknown) => {
    await db.end()
    throw error
  })
  const commit = async ({ expectedRun, run, remove, put }: MapBatch): Promise<boolean> => {
    await db.query('BEGIN')
    // The update locks the row until the commit, so two writers cannot both pass it.
    const isOurs = (await db.query('UPDATE raft_run SET run = $1 WHERE run = $2', [run, expectedRun])).rowCount === 1
    if (isOurs) {
      for (const { from, to } of remove) await db.query('DELETE FROM raft_rows WHERE key >= $1 AND key < $2', [from, to])
      await db.query(upsert, [put.map(({ key }) => key), put.map(({ value }) => value)])
    }
    await db.query('COMMIT')
    return isOurs
  }
  return {
    read: async ({ from, to }) =>
      (await db.query<MapRow>('SELECT key, value FROM raft_rows WHERE key >= $1 AND key < $2', [from, to])).rows,
    commit,
    close: () => db.end(),
  }
}

/** The log of one replica, in a database of its own. The name leaves out the password. */
export const postgresStorage = (url: string) => storageOver({ name: new URL(url).pathname.slice(1), open: () => postgresMap(url) })
