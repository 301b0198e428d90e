import pg from 'pg'
import { accountOf, owners, type Sums } from './account.js'
import { serve } from './front.js'

/* The same service on PostgreSQL. */

const [database, port, transfers] = process.argv.slice(2)
const pool = new pg.Pool({ host: '127.0.0.1', port: Number(database), user: 'bench', database: 'postgres', max: 32, idleTimeoutMillis: 0 })

/** A statement that each connection prepares once. It resolves with the number `n` of its first row. */
const prepared =
  (name: string, text: string) =>
  async (values: number[] = [], client: pg.Pool | pg.PoolClient = pool): Promise<number> =>
    Number((await client.query<{ n: string }>({ name, text, values })).rows[0]!.n)

/** Both forms of a transfer lock their rows in the order of the keys, so they never deadlock. */
const fundsOf = (giver: string, taker: string): string =>
  `SELECT sum(balance) FILTER (WHERE id = ${giver}) AS n
   FROM (SELECT id, balance FROM accounts WHERE id IN (${giver}, ${taker}) ORDER BY id FOR NO KEY UPDATE) locked`

const procedure = `CREATE FUNCTION transfer(giver int, taker int) RETURNS bigint LANGUAGE plpgsql AS $$
  DECLARE result bigint;
  BEGIN
    IF (${fundsOf('giver', 'taker')}) < 1 THEN RAISE 'no funds'; END IF;
    UPDATE accounts SET balance = balance - 1, changes = changes + 1 WHERE id = giver;
    UPDATE accounts SET balance = balance + 1 WHERE id = taker RETURNING balance INTO result;
    RETURN result;
  END $$`

const add = prepared('add', 'UPDATE accounts SET changes = changes + 1 WHERE id = $1 RETURNING changes AS n')
const score = prepared('score', 'UPDATE accounts SET points = points + 1 WHERE id = $1 RETURNING points AS n')
const get = prepared('get', 'SELECT balance AS n FROM accounts WHERE id = $1')
const call = prepared('call', 'SELECT transfer($1, $2) AS n')
const funds = prepared('funds', fundsOf('$1', '$2'))
const debit = prepared('debit', 'UPDATE accounts SET balance = balance - 1, changes = changes + 1 WHERE id = $1 RETURNING balance AS n')
const credit = prepared('credit', 'UPDATE accounts SET balance = balance + 1 WHERE id = $1 RETURNING balance AS n')

/** The rule stands in the application, as most services have it. It takes five round trips. */
const transaction = async (from: number, to: number): Promise<number> => {
  const client = await pool.connect()
  try {
    await client.query('BEGIN')
    if ((await funds([from, to], client)) < 1) throw new Error('no funds')
    await debit([from], client)
    const balance = await credit([to], client)
    await client.query('COMMIT')
    return balance
  } catch (error) {
    await client.query('ROLLBACK')
    throw error
  } finally {
    client.release()
  }
}

const fill = async (rows: number): Promise<void> => {
  const { balance, note } = accountOf(0)
  // Room in each block lets an update of a field without an index leave the indexes alone.
  await pool.query('CREATE TABLE accounts (id int, owner text, balance bigint, changes int, points int, note text) WITH (fillfactor = 90)')
  const text = `INSERT INTO accounts SELECT i, 'owner-' || i % $1, $2, 0, 0, $3 FROM generate_series(0, $4::int - 1) i`
  await pool.query(text, [owners, balance, note, rows])
  await pool.query('ALTER TABLE accounts ADD PRIMARY KEY (id)')
  for (const field of ['owner', 'points']) await pool.query(`CREATE INDEX ON accounts (${field})`)
  for (const statement of [procedure, 'VACUUM ANALYZE accounts', 'CHECKPOINT']) await pool.query(statement)
}

const numberOf = async (select: string): Promise<number> => Number((await pool.query<{ n: string }>(`SELECT (${select}) AS n`)).rows[0]!.n)

serve(Number(port), {
  add: (id) => add([id]),
  score: (id) => score([id]),
  transfer: transfers === 'transaction' ? transaction : (from, to) => call([from, to]),
  get: (id) => get([id]),
  fill,
  standbys: () => numberOf(`SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming' AND sync_state = 'quorum'`),
  size: () => numberOf('SELECT count(*) FROM accounts'),
  sums: async (): Promise<Sums> => ({
    money: await numberOf('SELECT sum(balance) FROM accounts'),
    writes: await numberOf('SELECT sum(changes + points) FROM accounts'),
  }),
})
