import pg from 'pg'
import { type MapBatch, type MapRow, type OrderedMap, storageOver } from 'rxraft'

// PostgreSQL ends the session of a dead machine after ten seconds, in place of two hours.
const tables = `
  SET synchronous_commit = on;
  SET tcp_keepalives_idle = 5; SET tcp_keepalives_interval = 1; SET tcp_keepalives_count = 5; SET tcp_user_timeout = 10000;
  CREATE TABLE IF NOT EXISTS raft_rows (key text COLLATE "C" PRIMARY KEY, value bytea NOT NULL);
  CREATE TABLE IF NOT EXISTS raft_run (id int PRIMARY KEY, run text NOT NULL);
  INSERT INTO raft_run VALUES (1, '') ON CONFLICT DO NOTHING`

// A batch is one statement, so no lock waits for a further word of this machine. The update locks the row of the run,
// so two writers cannot both pass it. One statement may change a row only once, so the keys of `put` are not deleted.
const batch = `
  WITH ours AS (UPDATE raft_run SET run = $2 WHERE run = $1 RETURNING run),
  removed AS (
    DELETE FROM raft_rows USING ours, unnest($3::text[], $4::text[]) AS range (low, high)
    WHERE key >= low AND key < high AND key <> ALL ($5)
  ),
  written AS (
    INSERT INTO raft_rows SELECT put.* FROM ours, unnest($5::text[], $6::bytea[]) AS put
    ON CONFLICT (key) DO UPDATE SET value = excluded.value
  )
  SELECT FROM ours`

export const postgresMap = async (url: string): Promise<OrderedMap> => {
  const db = new pg.Client({ connectionString: url, connectionTimeoutMillis: 10_000 })
  db.on('error', () => undefined) // The next query fails too, which stops the server.
  await db.connect()
  await db.query(tables).catch(async (error: unknown) => {
    await db.end()
    throw error
  })
  const commit = async ({ expectedRun, run, remove, put }: MapBatch): Promise<boolean> => {
    const ranges = [remove.map(({ from }) => from), remove.map(({ to }) => to)]
    const rows = [put.map(({ key }) => key), put.map(({ value }) => value)]
    return (await db.query(batch, [expectedRun, run, ...ranges, ...rows])).rowCount === 1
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
