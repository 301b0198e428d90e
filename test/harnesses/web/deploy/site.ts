import assert from 'node:assert/strict'
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as pause } from 'node:timers/promises'
import { promisify } from 'node:util'
import type { ReplicaHealth } from '../../../../streams/node.js'
import { type Built, built, type Release } from './releases.js'

/** A limit that only ends a hang. */
export const timeoutMs = 600_000

export const until = async (what: string, isSo: () => boolean | Promise<boolean>): Promise<void> => {
  const end = Date.now() + timeoutMs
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
  private readonly data = mkdtempSync(join(tmpdir(), 'rxraft-deploy-'))
  private readonly programs = mkdtempSync('dist-deploy-')

  constructor(
    port: number,
    readonly say: (line: string) => void,
  ) {
    this.replicas = [0, 1, 2].map((i) => ({ id: `n${i + 1}`, origin: `http://127.0.0.1:${port + i}`, takesRequests: false, requests: 0 }))
    this.peers = this.replicas.map(({ id }, i) => `${id}=127.0.0.1:${port + 100 + i}`).join()
  }

  get origins(): string[] {
    return this.replicas.map(({ origin }) => origin)
  }

  /** Takes the next replica when the one before is ready. */
  async deploy(release: Release): Promise<void> {
    this.say(`Deploys the ${release} release.`)
    const code = await built(release, this.programs)
    for (const replica of this.replicas) {
      replica.takesRequests = false
      await until(`${replica.id} has answered`, () => replica.requests === 0)
      await this.replace(replica, code, 'SIGTERM')
    }
  }

  /** Kills and replaces all replicas at once. Or it does so with one after another, and then again with the leader. */
  async deployByKills(release: Release, isRolling: boolean): Promise<void> {
    this.say(`Deploys the ${release} release.`)
    const code = await built(release, this.programs)
    const replace = (replica: Replica): Promise<void> => this.replace(replica, code, 'SIGKILL')
    if (!isRolling) return void (await Promise.all(this.replicas.map(replace)))
    for (const replica of this.replicas) await replace(replica)
    const leader = (await this.health(this.replicas.at(-1)!))?.leader
    await replace(this.replicas.find(({ id }) => id === leader) ?? this.replicas[0]!)
  }

  /** Waits until the health of each replica says so. */
  all(what: string, isSo: (health: ReplicaHealth) => boolean): Promise<void> {
    return until(what, async () =>
      (await Promise.all(this.replicas.map((one) => this.health(one)))).every((one) => one !== null && isSo(one)),
    )
  }

  async request(user: string, method: string, path: string, body?: object, replica = this.nextReplica()): Promise<unknown> {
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
    this.say(`$ rxraft ${args.join(' ')}\n${stdout.trimEnd()}`)
    return stdout
  }

  /** Kills the replicas, and removes their files. */
  remove(): void {
    for (const replica of this.replicas) replica.process?.kill('SIGKILL')
    for (const folder of [this.data, this.programs]) rmSync(folder, { recursive: true, force: true, maxRetries: 10 })
  }

  private nextReplica(): Replica {
    const open = this.replicas.filter(({ takesRequests }) => takesRequests)
    return open[this.turn++ % open.length] ?? this.replicas[0]!
  }

  private async replace(replica: Replica, { program, version }: Built, signal: NodeJS.Signals): Promise<void> {
    const { id, origin, process: former } = replica
    replica.takesRequests = false
    if (former?.kill(signal) === true) await once(former, 'exit')
    const shared = { PATH: process.env['PATH'], PEERS: this.peers, ORIGINS: this.origins.join(), VERSION: String(version) }
    const env = { ...shared, PAGE: 'examples/tickets/page', ID: id, DATA: join(this.data, id), PORT: new URL(origin).port }
    const child = spawn(process.execPath, ['--max-old-space-size=3072', program, 'replica'], { env, stdio: ['ignore', 'ignore', 'pipe'] })
    replica.process = child
    createInterface(child.stderr).on('line', (line) => /version|error|warn|lead/i.test(line) && this.say(`  ${line}`))
    child.on('exit', (code) => assert.ok(child.killed, `${id} has ended by itself, with ${String(code)}.`))
    await until(`${id} is ready`, async () => (await this.health(replica))?.isReady === true)
    this.say(`  ${id} is ready.`)
    replica.takesRequests = true
  }

  private health({ origin }: Replica): Promise<ReplicaHealth | null> {
    return fetch(`http://127.0.0.1:${Number(new URL(origin).port) + 200}/readyz`)
      .then((response) => response.json() as Promise<ReplicaHealth>)
      .catch(() => null)
  }
}
