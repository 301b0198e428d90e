import pg from 'pg'
import { accountOf, owners, serve } from './front.js'

/* The same service on PostgreSQL. */

const [database, port] = process.argv.slice(2).map(Number)
const pool = new pg.Pool({ host: '127.0.0.1', port: database, user: 'bench', database: 'postgres', max: 32, idleTimeoutMillis: 0 })

const numberOf = async (text: string, values: ReadonlyArray<unknown> = [], name?: string): Promise<number> =>
  Number((await pool.query<{ n: string }>({ text, values: [...values], ...(name && { name }) })).rows[0]!.n)

serve(port!, {
  add: (id) => numberOf('UPDATE accounts SET balance = balance + 1 WHERE id = $1 RETURNING balance AS n', [id], 'add'),
  fill: async (rows) => {
    await pool.query('CREATE TABLE accounts (id int PRIMARY KEY, owner text NOT NULL, balance bigint NOT NULL, note text NOT NULL)')
    const text = `INSERT INTO accounts SELECT i, 'owner-' || i % $1, 0, $2 FROM generate_series(0, $3::int - 1) i`
    await pool.query(text, [owners, accountOf(0, owners).note, rows])
    for (const field of ['owner', 'balance']) await pool.query(`CREATE INDEX ON accounts (${field})`)
    await pool.query('VACUUM ANALYZE accounts')
    await pool.query('CHECKPOINT')
  },
  standbys: () => numberOf(`SELECT count(*) AS n FROM pg_stat_replication WHERE state = 'streaming' AND sync_state = 'quorum'`),
  sum: () => numberOf('SELECT sum(balance) AS n FROM accounts'),
})
