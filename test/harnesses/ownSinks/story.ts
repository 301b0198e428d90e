import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { restoreReplica } from 'rxraft/node'
import { postgresStorage } from '../../../examples/own-sinks/postgresStorage.js'
import { killEach, run, Running } from '../../e2e/processes.js'
import { Line, type Nats, type Postgres } from './services.js'

const program = fileURLToPath(new URL('replica.js', import.meta.url))
const founders = ['n1', 'n2', 'n3']

const until = async (what: string, isSo: () => Promise<boolean>): Promise<void> => {
  const deadline = performance.now() + 90_000
  while (!(await isSo().catch(() => false))) {
    assert.ok(performance.now() < deadline, `This never came: ${what}`)
    await pause(100)
  }
}

/** Processes of examples/own-sinks, and a client that remembers each acknowledged write. */
class Service {
  readonly running = new Map<string, Running>()
  readonly acknowledged = new Map<string, number>()
  private writes = 0

  constructor(
    private readonly env: { readonly NATS: string; readonly SECRET: string },
    private readonly postgres: Postgres,
    private readonly ports: ReadonlyArray<number>,
  ) {}

  async start(id: string, databasePort?: number): Promise<void> {
    const own = { ID: id, DATABASE: this.postgres.urlOf(id, databasePort), PORT: String(this.portOf(id)), LISTEN: this.listenOf(id) }
    const replica = new Running(spawn(process.execPath, [program], { env: { ...this.env, ...own } }))
    await replica.says(/serves at port/)
    this.running.set(id, replica)
  }

  async kill(id: string): Promise<void> {
    await this.running.get(id)!.kill('SIGKILL')
    this.running.delete(id)
  }

  async fetch(id: string, path: string, init: RequestInit = {}): Promise<Response> {
    const response = await fetch(`http://127.0.0.1:${this.portOf(id)}${path}`, { ...init, signal: AbortSignal.timeout(20_000) })
    if (!response.ok) throw new Error(await response.text())
    return response
  }

  async command(...words: ReadonlyArray<string>): Promise<string> {
    const RXRAFT_REPLICAS = [...this.running.keys()].map((id) => `${id}=${this.listenOf(id)}`).join()
    const { code, stdout, stderr } = await run(words, { cwd: '.', env: { RXRAFT_REPLICAS, RXRAFT_SECRET: this.env.SECRET } })
    assert.equal(code, 0, stdout + stderr)
    return stdout
  }

  async leader(): Promise<string> {
    return (JSON.parse(await this.command('member', 'list', '--json')) as { leader: string }).leader
  }

  /** Tries one write at the next replica. */
  async write(length = 10): Promise<void> {
    const ids = [...this.running.keys()]
    const name = `/note-${++this.writes}`
    try {
      await (await this.fetch(ids[this.writes % ids.length]!, name, { method: 'PUT', body: 'x'.repeat(length) })).text()
      this.acknowledged.set(name, length)
    } catch {
      await pause(20) // It may have been done, or not.
    }
  }

  /** Plays a scene under writes. Then each replica must have all that was ever acknowledged. */
  async through(scene: string, play: () => Promise<unknown>): Promise<void> {
    const writing = new AbortController()
    const writers = [1, 2, 3].map(async () => {
      while (!writing.signal.aborted) await Promise.all([this.write(), pause(20)])
    })
    try {
      await play()
      const enough = this.acknowledged.size + 30
      await until(`writes after ${scene}`, () => Promise.resolve(this.acknowledged.size >= enough))
    } finally {
      writing.abort()
      await Promise.all(writers)
    }
    await this.check()
    console.log(`${this.running.size} replicas have all ${this.acknowledged.size} acknowledged writes after ${scene}.`)
  }

  private async check(): Promise<void> {
    for (const id of this.running.keys()) {
      let lengths: Record<string, number> = {}
      await until(`a read at ${id}`, async () => {
        await this.fetch(id, '/readyz')
        lengths = (await (await this.fetch(id, '/')).json()) as typeof lengths
        return true
      })
      for (const [name, length] of this.acknowledged) assert.equal(lengths[name], length, `${id} lacks ${name}`)
    }
    await until('three voters', async () => /^rxraft_failure_tolerance\S* 1$/m.test(await (await this.fetch('n1', '/metrics')).text()))
  }

  private portOf(id: string): number {
    return this.ports[2 * Number(id.slice(1)) - 2]!
  }

  private listenOf(id: string): string {
    return `127.0.0.1:${this.ports[2 * Number(id.slice(1)) - 1]!}`
  }
}

/** Takes the example through its faults. It needs two ports for each of four replicas, and two more. */
export const playStory = async (nats: Nats, postgres: Postgres, secret: string, ports: ReadonlyArray<number>): Promise<void> => {
  const [toNats, toPostgres] = [new Line(ports[8]!, nats.port), new Line(ports[9]!, postgres.port)]
  const service = new Service({ NATS: `127.0.0.1:${toNats.port}`, SECRET: secret }, postgres, ports)
  const follower = async (): Promise<string> => ((await service.leader()) === 'n2' ? 'n3' : 'n2')
  const startEmpty = (id: string): Promise<void> => postgres.renew(id).then(() => service.start(id))

  for (const id of founders) await startEmpty(id)
  await service.through('the founding', () => service.command('found'))
  await service.through('a killed leader', async () => {
    const leader = await service.leader()
    await service.kill(leader)
    await until('another leader', async () => (await service.leader()) !== leader)
    await service.start(leader)
  })
  await service.through('a restart of the broker', async () => {
    await nats.kill()
    await pause(2_000)
    await nats.start()
  })
  await service.through('a silent broker', async () => {
    toNats.silenceAll()
    const began = performance.now()
    await pause(1_000)
    const known = service.acknowledged.size
    await until('a write', () => service.write().then(() => service.acknowledged.size > known))
    assert.ok(performance.now() - began < 10_000, 'The replicas have not left the silent broker within ten seconds.')
  })
  await service.through('refused logins', async () => {
    await nats.kill()
    await nats.start('--user', 'other', '--pass', secret)
    await pause(3_000)
    await nats.kill()
    await nats.start()
  })
  await service.through('a machine that has died inside a commit', async () => {
    const dying = await follower()
    await service.kill(dying)
    await service.start(dying, toPostgres.port)
    toPostgres.silenceAfter = 'INSERT INTO raft_rows'
    await until('a commit', () => Promise.resolve(toPostgres.silenceAfter === null))
    await service.kill(dying)
    const began = performance.now()
    await service.start(dying)
    assert.ok(performance.now() - began < 10_000, 'The replica has waited for the transaction of its dead machine.')
  })
  await service.through('a follower that was 10 MB behind', async () => {
    const behind = await follower()
    await service.kill(behind)
    const large = (): number => [...service.acknowledged.values()].filter((length) => length > 1e6).length
    await until('10 MB of commands', () => service.write(2_000_000).then(() => large() >= 5))
    await service.start(behind)
  })
  await service.through('a dropped database', async () => {
    const dropped = await follower()
    await postgres.renew(dropped)
    assert.match((await service.running.get(dropped)!.exited).stderr, /has stopped\. .*database/)
    await service.start(dropped)
  })
  await service.through('a fourth replica', () => startEmpty('n4'))
  assert.match(await service.command('member', 'list'), /n4/)

  const backup = new Uint8Array(await (await service.fetch('n4', '/backup')).arrayBuffer())
  await killEach(service.running.values())
  service.running.clear()
  await restoreReplica(backup, { id: 'n1', storage: postgresStorage(await postgres.renew('n1')) })
  await service.start('n1')
  await service.through('a restore', () => Promise.all(['n2', 'n3'].map((id) => postgres.renew(id).then(() => service.start(id)))))
  await killEach(service.running.values())
  for (const line of [toNats, toPostgres]) line.close()
}
