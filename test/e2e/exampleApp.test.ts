import { afterAll, afterEach, expect, it } from '@jest/globals'
import { execFileSync, spawn } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { Agent, type ClientRequest, type IncomingMessage, request } from 'node:http'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { killAll, run, Running } from './processes.js'

/* How the process of examples/app ends. */

const scratch = mkdtempSync(join(tmpdir(), 'rxraft-app-'))
afterEach(killAll)
afterAll(() => rmSync(scratch, { recursive: true }))

/** Starts one replica at an address of its own. */
const started = async () => {
  const host = `127.${randomInt(1, 255)}.${randomInt(256)}.1`
  const env = { ID: 'n1', PEERS: 'local', DATA: join(scratch, host), POD_IP: host }
  const args = ['--require', resolve('test/e2e/pods/network.cjs'), 'examples/app/app.mjs']
  const app = new Running(spawn(process.execPath, args, { env }))
  await app.says(/reports/)
  const agent = new Agent({ keepAlive: true })
  const post = (): ClientRequest => request({ host, port: 3000, method: 'POST', agent }).on('error', () => undefined)
  /** Sends one request after another, as a proxy does, until one fails. */
  const keepAsking = (): void =>
    void post()
      .on('response', (answer) => answer.resume().on('end', keepAsking))
      .end()
  return { app, post, keepAsking, archive: `${env.DATA}-archive` }
}

it('at SIGTERM it closes its store and its archive, also while connections are busy', async () => {
  const { app, post, keepAsking, archive } = await started()
  const endless = post()
  endless.write('a body without an end')
  const [answer] = (await once(endless, 'response')) as [IncomingMessage]
  expect(answer.statusCode).toBe(200)
  for (let i = 0; i < 8; i++) keepAsking()
  await app.says(/reports: \d\d/)
  expect(await app.kill('SIGTERM')).toMatchObject({ code: 0 })
  expect((await run(['archive', 'log', archive, '--since', '1h', '--limit', '1'], { cwd: scratch })).stdout).toContain('counter/added')
})

it('when its disk fails, it ends with an error', async () => {
  const { app, keepAsking } = await started()
  execFileSync('prlimit', [`--pid=${app.child.pid}`, '--fsize=1'])
  keepAsking()
  expect(await app.exited).toMatchObject({ code: 1, stderr: expect.stringContaining('n1 has stopped') })
})
