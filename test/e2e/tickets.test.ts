import { afterAll, expect, it } from '@jest/globals'
import { spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { filter, firstValueFrom } from 'rxjs'
import { WebSocket } from 'ws'
import { app } from '../../examples/tickets/app.js'
import { box } from '../../examples/tickets/box.js'
import { tokenOf } from '../../examples/tickets/users.js'
import { connectStore } from '../../streams/store.js'
import { freePortBase, run as runCommand, Running } from './processes.js'

/* examples/tickets, with the commands of its README. */

const [DATA, port] = [mkdtempSync(join(tmpdir(), 'rxraft-tickets-')), (await freePortBase()) + 1]
const run = (...args: ReadonlyArray<string>): Running =>
  new Running(
    spawn(process.execPath, ['tools/unbuilt.js', 'examples/tickets/main.ts', ...args], {
      env: { PATH: process.env['PATH'], PAGE: 'examples/tickets/page', DATA, PORT: String(port) },
    }),
  )

/** Repeats a request after 503, as the README says. */
const ask = async (replica: number, user: string, method: string, path: string, body?: object): Promise<Record<string, unknown>> => {
  const request = { method, headers: { authorization: `Bearer ${tokenOf(user)}` }, body: body === undefined ? null : JSON.stringify(body) }
  for (;;) {
    const response = await fetch(`http://127.0.0.1:${port + replica}${path}`, request)
    const answer = (await response.json()) as object
    if (response.status !== 503) return { ...answer, code: response.status }
  }
}

const cluster = run()
const url = [0, 1, 2].map((i) => `ws://127.0.0.1:${port + i}/store`)
const page = connectStore({ slices: app.slices, url, token: tokenOf('李雷'), webSocket: WebSocket, reconnectMs: { min: 100, max: 500 } })

afterAll(async () => {
  page.close()
  await cluster.kill('SIGTERM')
  rmSync(DATA, { recursive: true })
})

it('three processes serve the API and a page, go on when one is killed, and end cleanly', async () => {
  await Promise.all([/^Open /, /^n1 listens/, /^n2 listens/, /^n3 listens/].map((line) => cluster.says(line)))
  expect(await (await fetch(`http://127.0.0.1:${port}/main.js`)).text()).toContain('Your bookings')
  const hold = { id: randomUUID(), show: 'peony-pavilion', seat: 7 }
  expect(await ask(0, 'Zoë', 'POST', '/bookings', hold)).toMatchObject({ code: 200, owner: 'Zoë', title: '牡丹亭' })
  expect(await ask(1, 'ben', 'DELETE', `/bookings/${hold.id}`)).toMatchObject({ code: 404, reason: 'no-booking' })
  expect(await ask(1, 'ben', 'POST', '/bookings', { ...hold, seat: 0 })).toMatchObject({ code: 400, reason: 'invalid' })
  expect(await ask(1, 'ben', 'POST', '/shows/hamlet/close')).toMatchObject({ code: 404 })
  expect(await ask(1, '', 'GET', '/bookings')).toMatchObject({ code: 401 })
  expect((await fetch(`http://127.0.0.1:${port}/bookings`, { headers: { authorization: 'Bearer Zoë' } })).status).toBe(401)
  expect(await ask(1, 'ben', 'GET', '/shows/magic%2Dflute/seats')).toMatchObject({ code: 200, free: { length: 48 } })
  expect(await ask(1, 'ben', 'GET', '/shows/100%/seats')).toMatchObject({ code: 400, reason: 'invalid' })

  await firstValueFrom(page.state$.pipe(filter(({ box }) => box.seats.get('peony-pavilion.7')?.isFree === false)))
  expect(page.getState().box.bookings.size).toBe(0)

  expect(await run('fill', '600').exited).toMatchObject({ code: 0 })
  const first = await ask(1, 'guest-1', 'GET', '/bookings?limit=60')
  expect(first['bookings']).toHaveLength(60)
  const rest = await ask(2, 'guest-1', 'GET', `/bookings?after=${encodeURIComponent(String(first['next']))}`)
  expect(rest).toMatchObject({ bookings: { length: 40 }, next: null })
  expect(await ask(2, 'guest-1', 'GET', '/bookings?after=junk')).toMatchObject({ code: 400, reason: 'invalid' })

  const pid = /\d+$/.exec(await cluster.says(/^n1 listens/))![0]
  process.kill(Number(pid), 'SIGKILL')
  expect(await ask(1, 'Zoë', 'POST', `/bookings/${hold.id}/pay`)).toMatchObject({ code: 200, status: 'paid' })
  expect(await page.dispatch(box.held({ ...hold, id: randomUUID() })).outcome()).toMatchObject({ reason: 'seat-taken' })

  await cluster.says(new RegExp(`^n1 listens .* process (?!${pid}$)`))
  expect(await ask(0, 'Zoë', 'GET', '/bookings')).toMatchObject({ bookings: [{ id: hold.id, status: 'paid' }] })

  const rxraft = (...args: string[]) => runCommand(args, { cwd: DATA, env: { RXRAFT_REPLICAS: `127.0.0.1:${port + 101}` } })
  expect((await rxraft('state', 'box', 'bookings', '--by', 'owner', '--is', 'Zoë')).stdout).toContain(`${hold.id}\t`)
  expect(await rxraft('dispatch', 'box/cancelled', `"${hold.id}"`, '--as', 'Zoë')).toMatchObject({ code: 0 })
  expect(await ask(0, 'Zoë', 'GET', '/bookings')).toMatchObject({ bookings: [] })

  const { code, stdout } = await cluster.kill('SIGTERM')
  expect([code, stdout.match(/has ended with 0/g)?.length]).toEqual([0, 3])
}, 180_000)
