import { afterAll, expect, it } from '@jest/globals'
import { spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer, type ServerResponse } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { elementAt, filter, firstValueFrom, ReplaySubject } from 'rxjs'
import { freePortBase, run, Running } from './processes.js'

/* The jobs of examples/tickets, while its processes are killed and deployed. */

const [DATA, base] = [mkdtempSync(join(tmpdir(), 'rxraft-tickets-')), await freePortBase(4)]
const ids = [1, 2, 3]
const PEERS = ids.map((i) => `n${i}=127.0.0.1:${base + 100 + i}`).join()

/** The mail server answers when the test says so. The path names the replica that calls. */
const mail$ = new ReplaySubject<{ key: string; from: number; response: ServerResponse }>(100)
const keys: string[] = []
const mailServer = createServer((request, response) => {
  const key = String(request.resume().headers['idempotency-key'])
  keys.push(key)
  mail$.next({ key, from: Number(request.url!.slice(1)), response })
}).listen(base + 4, '127.0.0.1')
const mailOf = (id: string, n: number) =>
  firstValueFrom(
    mail$.pipe(
      filter(({ key }) => key.includes(id)),
      elementAt(n),
    ),
  )

const replicas = new Map<number, Running>()
const start = async (n: number): Promise<void> => {
  const own = { ID: `n${n}`, DATA: join(DATA, `n${n}`), PORT: String(base + n), MAIL_URL: `http://127.0.0.1:${base + 4}/${n}` }
  const child = spawn(process.execPath, ['tools/unbuilt.js', 'examples/tickets/main.ts', 'replica'], {
    env: { PATH: process.env['PATH'], PAGE: 'examples/tickets/page', PEERS, ...own },
  })
  const running = new Running(child)
  replicas.set(n, running)
  await running.says(/ listens /)
  await until(async () => (await get(n, '/readyz')).ok)
}
const signal = (n: number, name: NodeJS.Signals) => {
  const running = replicas.get(n)!
  replicas.delete(n)
  return running.kill(name)
}

const get = (n: number, path: string) =>
  fetch(`http://127.0.0.1:${base + n}${path}`, { headers: { authorization: 'Bearer ann', connection: 'close' } })
const until = async (isSo: () => Promise<boolean>): Promise<void> => {
  while (!(await isSo())) await pause(50)
}
const post = async (path: string, body = {}): Promise<unknown> => {
  const request = { method: 'POST', headers: { authorization: 'Bearer ann' }, body: JSON.stringify(body) }
  for (;;) {
    const response = await fetch(`http://127.0.0.1:${base + 1}${path}`, request)
    if (response.status !== 503) return response.json()
    await pause(50)
  }
}
/** A show that a first try has opened is declined. */
const open = (show: object): Promise<void> =>
  until(async () => {
    const { code, stdout } = await run(['dispatch', 'box/opened', JSON.stringify(show), '--json', '--replicas', PEERS], { cwd: DATA })
    return code === 0 || stdout.includes('id-in-use')
  })
const buy = async (seat: number): Promise<string> => {
  const id = randomUUID()
  await post('/bookings', { id, show: 'gull', seat })
  await post(`/bookings/${id}/pay`)
  return id
}
const bookings = async (): Promise<string> => (await get(1, '/bookings')).text()
const nothingWaits = (): Promise<void> => until(async () => !/mailAt|expiresAt|reason/.test(await bookings()))

afterAll(async () => {
  await Promise.all([...replicas.keys()].map((n) => signal(n, 'SIGKILL')))
  mailServer.close().closeAllConnections()
  rmSync(DATA, { recursive: true })
})

it('holds expire, a failure and a kill repeat a mail under its key, and a deployment repeats none', async () => {
  await Promise.all(ids.map(start))
  await open({ id: 'gull', title: 'Чайка', seats: 9 })
  await open({ id: 'rush', title: 'Rush', seats: 1, holdSeconds: 2 })

  const repeated = await buy(1)
  const first = await mailOf(repeated, 0)
  first.response.writeHead(500).end()
  await replicas.get(first.from)!.says(/"confirm".* failed: The mail service/)
  const { from: killed } = await mailOf(repeated, 1)
  expect(await (await get(first.from + 200, '/metrics')).text()).toContain('rxraft_due_runs_total{name="confirm",end="Failed"} 1')
  expect(await post('/bookings', { id: randomUUID(), show: 'rush', seat: 1 })).toMatchObject({ title: 'Rush', status: 'held' })
  await signal(killed, 'SIGKILL')
  ;(await mailOf(repeated, 2)).response.end()
  await start(killed)
  await nothingWaits()
  expect(await (await get(1, '/shows/rush/seats')).json()).toEqual({ free: [1] })

  const { from: deployed, key, response } = await mailOf(await buy(2), 0)
  const exited = signal(deployed, 'SIGTERM')
  await pause(1_000) // The mail service is slow.
  response.end()
  expect(await exited).toMatchObject({ code: 0 })
  await start(deployed)
  expect(keys).toEqual([first.key, first.key, first.key, key])
  await nothingWaits()
}, 180_000)
