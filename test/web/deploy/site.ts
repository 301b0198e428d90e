import assert from 'node:assert/strict'
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import type { ReplicaHealth } from '../../../streams/open/health.js'

export type Release = 'first' | 'broken' | 'mended'

/** A limit that only ends a hang. */
export const patienceMs = 600_000

export const until = async (what: string, isSo: () => boolean | Promise<boolean>): Promise<void> => {
  const end = Date.now() + patienceMs
  while (!(await isSo())) {
    assert.ok(Date.now() < end, `It takes too long until ${what}.`)
    await pause(200)
  }
}

export const say = (line: string): void => console.log(`${process.uptime().toFixed(1).padStart(6)} s  ${line}`)

interface Replica {
  readonly id: string
  readonly origin: string
  process?: ChildProcess
  takesRequests: boolean
  requests: number
}

/** Three replicas of examples/tickets, behind a load balancer that repeats nothing. */
export class Site {
  readonly replicas: ReadonlyArray<Replica>
  readonly peers: string
  private turn = 0

  constructor(
    private readonly folder: string,
    port: number,
  ) {
    this.replicas = [0, 1, 2].map((i) => ({ id: `n${i + 1}`, origin: `http://127.0.0.1:${port + i}`, takesRequests: false, requests: 0 }))
    this.peers = this.replicas.map(({ id }, i) => `${id}=127.0.0.1:${port + 100 + i}`).join()
  }

  get origins(): string[] {
    return this.replicas.map(({ origin }) => origin)
  }

  async start(replica: Replica, release: Release): Promise<void> {
    const { id, origin } = replica
    const shared = { PATH: process.env['PATH'], PEERS: this.peers, ORIGINS: this.origins.join(), VERSION: release === 'first' ? '1' : '2' }
    const env = { ...shared, PAGE: 'examples/tickets/page', ID: id, DATA: join(this.folder, id), PORT: new URL(origin).port }
    const program = fileURLToPath(new URL('replica.js', import.meta.url))
    const child = spawn(process.execPath, ['--max-old-space-size=3072', program, release], { env, stdio: ['ignore', 'ignore', 'pipe'] })
    replica.process = child
    createInterface(child.stderr).on('line', (line) => /version|error|warn|lead/i.test(line) && say(`  ${line}`))
    child.on('exit', (code) => assert.ok(child.killed, `${id} has ended by itself, with ${String(code)}.`))
    await until(`${id} is ready`, async () => (await this.health(replica))?.isReady === true)
    say(`  ${id} is ready.`)
    replica.takesRequests = true
  }

  /** Takes the next replica when the one before is ready. */
  async deploy(release: Release): Promise<void> {
    say(`Deploys the ${release} release.`)
    for (const replica of this.replicas) {
      replica.takesRequests = false
      await until(`${replica.id} has answered`, () => replica.requests === 0)
      replica.process!.kill('SIGTERM')
      await once(replica.process!, 'exit')
      await this.start(replica, release)
    }
  }

  /** Waits until the health of each replica says so. */
  all(what: string, isSo: (health: ReplicaHealth) => boolean): Promise<void> {
    return until(what, async () =>
      (await Promise.all(this.replicas.map((one) => this.health(one)))).every((one) => one !== null && isSo(one)),
    )
  }

  async request(user: string, method: string, path: string, body?: object): Promise<unknown> {
    const open = this.replicas.filter(({ takesRequests }) => takesRequests)
    const replica = open[this.turn++ % open.length]!
    const headers = { authorization: `Bearer ${user}`, connection: 'close' }
    replica.requests++
    try {
      const response = await fetch(replica.origin + path, { method, headers, body: body === undefined ? null : JSON.stringify(body) })
      const text = await response.text()
      assert.ok(response.ok, `${method} ${path} at ${replica.id}: ${response.status} ${text.trim()}`)
      return JSON.parse(text)
    } finally {
      replica.requests--
    }
  }

  /** Runs the command `rxraft`, and gives what it prints. */
  async rxraft(...args: ReadonlyArray<string>): Promise<string> {
    const { stdout } = await promisify(execFile)(process.execPath, ['bin/rxraft.js', ...args, '--replicas', this.peers])
    say(`$ rxraft ${args.join(' ')}\n${stdout.trimEnd()}`)
    return stdout
  }

  kill(): void {
    for (const replica of this.replicas) replica.process?.kill('SIGKILL')
  }

  private health({ origin }: Replica): Promise<ReplicaHealth | null> {
    return fetch(`${origin}/readyz`)
      .then((response) => response.json() as Promise<ReplicaHealth>)
      .catch(() => null)
  }
}
