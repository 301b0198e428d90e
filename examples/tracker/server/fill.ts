import { connectStore } from 'rxraft/store'
import { WebSocket } from 'ws'
import { z } from 'zod'
import { app, type Command, newId, work } from '../app.ts'

/* `npm run fill 50000` files so many issues in the team acme, as the page of ann. */

const count = z.coerce
  .number('Give a number of issues.')
  .int()
  .min(1)
  .parse(process.argv[2] ?? 1_000)
const url = `ws://127.0.0.1:${process.env['PORT'] ?? '8081'}/store`
const page = connectStore({ ...app, url, token: 'ann', webSocket: WebSocket })
const send = (command: Command) => page.dispatch(command, { signal: AbortSignal.timeout(60_000) })

const team = 'acme'
const things = ['The search', 'The export', 'The checkout', 'Dark mode', 'The invoice', 'The calendar', 'Signing up']
const faults = ['is slow on phones', 'forgets the time zone', 'needs a shortcut', 'fails for long names', 'lacks a translation']
const pick = <T>(values: ReadonlyArray<T>): T => values[Math.floor(Math.random() * values.length)] as T

const file = async (): Promise<void> => {
  const id = newId()
  await send(work.filed({ team, id, title: `${pick(things)} ${pick(faults)}` })).result()
  if (Math.random() < 0.3)
    await send(work.edited({ team, id, status: pick(['todo', 'doing', 'done']), assignee: pick(['ann', 'ben']) })).result()
}

console.log(`Filling ${url}`)
// A second run finds the team, so these two may be declined.
await send(work.founded(team)).outcome()
await send(work.added({ team, user: 'ben' })).outcome()
for (let done = 0; done < count; done += 200) await Promise.all(Array.from({ length: Math.min(200, count - done) }, file))
console.log(`The team ${team} has ${count} more issues. Log in as ann or ben.`)
await page.close()
