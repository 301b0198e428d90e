import { strict as assert } from 'node:assert'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { exhaustMap, filter, firstValueFrom, timeout, timer } from 'rxjs'
import { freePortBase, killEach, run, type Running, start } from '../../../e2e/processes.js'

export const secret = 'the-secret-of-the-shop-0123456789abcdef'

export const linkOf = async (dashboard: Running): Promise<string> => (await dashboard.says(/dashboard is at/)).split(' ').at(-1)!

/** A verdict that changes would move the page while its first check measures that. */
const untilHealthy = (link: string): Promise<unknown> => {
  const [address, token] = link.split('#token=')
  const ask = async () => (await fetch(`${address}api/overview`, { headers: { authorization: `Bearer ${token}` } })).text()
  return firstValueFrom(
    timer(0, 200).pipe(
      exhaustMap(ask),
      filter((text) => /Healthy.*1 replica may fail/.test(text)),
      timeout(120_000),
    ),
  )
}

/** Three processes of a store with an archive, and `rxraft dashboard` in a fourth. */
export const openShop = async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'rxraft-shop-'))
  mkdirSync(join(cwd, 'archive'))
  const ids = ['n1', 'n2', 'n3']
  const base = await freePortBase()
  const peers = ids.map((id, i) => `${id}=127.0.0.1:${base + 1 + i}`).join()
  // A busy machine must cause no election.
  const options = { cluster: 'shop', peers, secret, archive: 'archive', recorderBytes: 0, electionTimeoutMs: { min: 3_000, max: 4_000 } }
  const program = resolve('test/harnesses/web/store/replica.mjs')
  const startReplica = (id: string): Running => start([JSON.stringify({ ...options, id, data: id })], { cwd, program })
  const replicas = new Map(ids.map((id) => [id, startReplica(id)]))
  const restart = async (id: string): Promise<void> => {
    await replicas.get(id)?.kill('SIGKILL')
    replicas.set(id, startReplica(id))
  }
  let tasks = 0
  const perform = async (task: ReadonlyArray<unknown>, id = 'n1'): Promise<void> => {
    const replica = replicas.get(id)!
    replica.child.stdin!.write(`${JSON.stringify([++tasks, ...task])}\n`)
    await replica.says(new RegExp(`^done ${tasks}$`))
  }
  const env = { RXRAFT_REPLICAS: peers, RXRAFT_SECRET: secret }
  const operate = async (...args: ReadonlyArray<string>): Promise<void> => {
    const { code, stderr } = await run(args, { cwd, env })
    assert.equal(code, 0, stderr)
  }
  await perform(['stock', 100])
  await perform(['archive'])
  const dashboard = start(['dashboard', '--port', '0', '--archive', 'archive'], { cwd, env })
  const close = async (): Promise<void> => {
    await killEach([dashboard, ...replicas.values()])
    rmSync(cwd, { recursive: true, force: true })
  }
  const url = await linkOf(dashboard)
  await untilHealthy(url)
  return { url, cwd, env, replicas, dashboard, perform, operate, restart, close }
}
