import { deepEqual, equal } from 'node:assert/strict'
import { ids, lines, start, status, stop, until } from './replicas.mjs'

/* Uses three processes of the ledger of docs/nestjs.md, and kills their leader. */

const portOf = (id) => Number(process.argv[2]) + 100 + ids.indexOf(id)
const ask = (id, path, request) => fetch(`http://127.0.0.1:${portOf(id)}${path}`, { signal: AbortSignal.timeout(120_000), ...request })
const post = (id, body) => ask(id, '/', { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) })
const book = (id, key) => until(`the booking ${key}`, async () => (await post(id, { key, cents: 5 })).ok)
const reports = () => lines.flatMap((line) => /Report (\d+)/.exec(line)?.[1] ?? [])

/** The first event of `/changes`, apart from the claims of the cron job. */
const firstEvent = async (id, after) => {
  const { body } = await ask(id, '/changes', { headers: after ? { 'last-event-id': after } : {} })
  let text = ''
  for await (const chunk of body.pipeThrough(new TextDecoderStream())) {
    const events = (text += chunk).split('\n\n').slice(0, -1)
    const found = events.find((event) => event.includes('data: ') && !event.includes('"claim"'))
    if (found) return Object.fromEntries([...found.matchAll(/^(\w+): (.*)$/gm)].map((field) => field.slice(1)))
  }
  throw new Error(`The stream ended after ${text}`)
}

for (const id of ids) start('dist/main.js', id, { PORT: String(portOf(id)) })
for (const id of ids) await until(`${id} is ready`, async () => (await ask(id, '/readyz')).ok)
equal((await ask('n1', '/metrics')).status, 404)
equal((await post('n1', { key: 7 })).status, 400)
await book('n2', 'a')
await until('a report', () => lines.some((line) => line.includes(': 5 cents')))

const leader = await until('a leader', async () => (await status()).leader)
const [one, other] = ids.filter((id) => id !== leader)
const state = await firstEvent(leader)
deepEqual([state.event, JSON.parse(state.data).cents], ['State', 5])
await stop(leader)
await book(one, 'b')
deepEqual(JSON.parse((await firstEvent(other, state.id)).data), { type: 'book', cents: 5, balance: 10 })
deepEqual(await (await post(other, { key: 'a', cents: 5 })).json(), { cents: 5 })
equal((await post(other, { key: 'a', cents: 6 })).status, 422)
equal((await firstEvent(other, 'nonsense')).event, 'State')
await until('a report of the next leader', () => lines.some((line) => line.includes(': 10 cents')))
deepEqual(reports(), [...new Set(reports())])

// A reader that stays must not keep its process alive.
for (const id of [one, other]) {
  const reading = (await ask(id, '/changes')).text()
  let hasEnded = false
  void stop(id, 'SIGTERM').then(() => (hasEnded = true))
  await until(`the end of ${id} after SIGTERM`, () => hasEnded)
  await reading
  if (id === one) equal((await ask(other, '/')).status, 503)
}
