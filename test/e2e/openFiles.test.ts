import { afterEach, expect, it } from '@jest/globals'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { Agent, type IncomingMessage, request } from 'node:http'
import { connect, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { bin, freePortBase, killAll, run, Running } from './processes.js'
import { until } from './servers.js'

const sockets: Socket[] = []
/** One connection, which stays open. */
const agent = new Agent({ keepAlive: true, maxSockets: 1 })
const ask = async (url: string, method = 'GET'): Promise<string> => {
  const [answer] = (await once(request(url, { agent, method }).end(method === 'PUT' ? 'v' : ''), 'response')) as [IncomingMessage]
  return `${answer.statusCode} ${await text(answer)}`
}
let cwd: string
afterEach(async () => {
  for (const socket of sockets) socket.destroy()
  agent.destroy()
  await killAll()
  await rm(cwd, { recursive: true })
})

it('a server whose clients take all files that it may open refuses more of them, and goes on writing', async () => {
  cwd = await mkdtemp(join(tmpdir(), 'rxraft-files-'))
  const base = await freePortBase()
  const server = ['--id', 'n1', '--peers', `n1=127.0.0.1:${base + 1}/${base}`, '--data', 'n1']
  expect(await run(['init', ...server], { cwd })).toMatchObject({ code: 0 })
  const limited = ['-c', 'ulimit -n 64; exec "$0" "$@"', process.execPath, bin, 'serve', ...server, '--snapshot-entries', '10']
  const running = new Running(spawn('sh', limited, { cwd, stdio: ['ignore', 'pipe', 'pipe'] }))
  const url = `http://127.0.0.1:${base}`
  await until([url], (all) => all.some(({ role }) => role === 'Leader'))
  expect(await ask(`${url}/v1/kv/first`, 'PUT')).toMatch(/^200/)
  for (let i = 0; i < 70; i++) {
    const socket = connect(base, '127.0.0.1').on('error', () => undefined)
    sockets.push(socket)
    await once(socket, 'connect')
  }
  for (let i = 0; i < 50; i++) expect(await ask(`${url}/v1/kv/k${i}`, 'PUT')).toMatch(/^200/)
  const metrics = await ask(`${url}/metrics`)
  expect(Number(/http_connections_refused_total\{[^}]*bound="openFiles"[^}]*\} (\d+)/.exec(metrics)?.[1])).toBeGreaterThan(0)
  expect(await running.kill('SIGTERM')).toMatchObject({ code: 0 })
})
