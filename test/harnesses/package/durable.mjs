import { equal } from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { ids, lines, start, status, stop, until } from './replicas.mjs'

/* Three processes of the tutorial's likes.mjs. */

const portOf = (id) => Number(process.argv[2]) + 100 + ids.indexOf(id)
const run = (id) => start('likes.mjs', id, { PORT: String(portOf(id)) })
const ask = async (id, path, method = 'GET') => (await fetch(`http://127.0.0.1:${portOf(id)}${path}`, { method })).text()
const whole = () =>
  until('one replica may fail', async () => (await status()).servers.every(({ failureTolerance }) => failureTolerance === 1))
const reporter = async (sum) =>
  (await until(`a report of ${sum}`, () => lines.find((line) => line.endsWith(` reports ${sum}`)))).split(' ')[0]

ids.forEach(run)
await whole()
equal(await ask('n1', '/', 'POST'), '1\n')

const holder = await reporter(1)
await stop(holder)
equal(
  await ask(
    ids.find((id) => id !== holder),
    '/',
    'POST',
  ),
  '2\n',
)
await reporter(2)

rmSync(`data/${holder}`, { recursive: true })
run(holder)
await whole()

for (const id of ids) await stop(id)
ids.forEach(run)
equal(await until('an answer', () => ask(holder, '/')), '2\n')
for (const id of ids) await stop(id)
rmSync('data', { recursive: true })
