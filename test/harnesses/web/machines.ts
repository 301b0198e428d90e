import { execFileSync, spawn } from 'node:child_process'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { bin, Running } from '../../e2e/processes.js'

const ip = (...args: ReadonlyArray<string>): Buffer => execFileSync('ip', args, { stdio: 'pipe' })

const bridge = 'rxraft0'
const network = '10.79.0'
const diskMiB = 48

/**
 * Three servers, each on a machine of its own: a network namespace and a small disk. It needs root, and `ip` of
 * iproute2. The machines reach nothing but each other and this process.
 */
export class Machines {
  readonly ids = ['n1', 'n2', 'n3']
  private readonly servers = new Map<string, Running>()

  constructor(
    readonly directory: string,
    /** More flags of `rxraft serve`. */
    private readonly flags: ReadonlyArray<string> = [],
  ) {
    this.remove()
    ip('link', 'add', bridge, 'type', 'bridge')
    ip('addr', 'add', `${network}.254/24`, 'dev', bridge)
    ip('link', 'set', bridge, 'up')
    for (const id of this.ids) {
      const name = this.nameOf(id)
      ip('netns', 'add', name)
      ip('link', 'add', name, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', name)
      ip('link', 'set', name, 'master', bridge, 'up')
      ip('-n', name, 'addr', 'add', `${this.addressOf(id)}/24`, 'dev', 'eth0')
      for (const device of ['lo', 'eth0']) ip('-n', name, 'link', 'set', device, 'up')
      mkdirSync(this.diskOf(id))
      execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${diskMiB}m`, 'tmpfs', this.diskOf(id)])
    }
  }

  private nameOf(id: string): string {
    return `rxraft-${id}`
  }

  private addressOf(id: string): string {
    return `${network}.${id.slice(1)}`
  }

  private diskOf(id: string): string {
    return join(this.directory, id)
  }

  /** The data directory of a server. */
  dataOf(id: string): string {
    return join(this.diskOf(id), 'data')
  }

  get peers(): string {
    return this.ids.map((id) => `${id}=${this.addressOf(id)}:7501/7401`).join()
  }

  urlOf(id: string): string {
    return `http://${this.addressOf(id)}:7401`
  }

  private run(id: string, ...args: ReadonlyArray<string>): Running {
    const inside = ['netns', 'exec', this.nameOf(id), process.execPath, bin, ...args, '--id', id, '--data', this.dataOf(id)]
    const env = { PATH: process.env['PATH'] ?? '', RXRAFT_PEERS: this.peers }
    return new Running(spawn('ip', inside, { cwd: this.directory, env, stdio: ['ignore', 'pipe', 'pipe'] }))
  }

  async found(): Promise<void> {
    for (const id of this.ids) await this.run(id, 'init').exited
    for (const id of this.ids) this.start(id)
  }

  start(id: string): void {
    const flags = ['--insecure', '--recorder-bytes', String(16 << 20), '--election-timeout-ms', '300-600', ...this.flags]
    this.servers.set(id, this.run(id, 'serve', ...flags))
  }

  /** The process is killed, and starts again after a while. */
  async kill(id: string, forMs: number): Promise<void> {
    await this.servers.get(id)!.kill('SIGKILL')
    await pause(forMs)
    this.start(id)
  }

  /** The process stands still. */
  async pause(id: string, forMs: number): Promise<void> {
    const { child } = this.servers.get(id)!
    child.kill('SIGSTOP')
    await pause(forMs)
    child.kill('SIGCONT')
  }

  /** No packet comes or goes. */
  async cut(id: string, forMs: number): Promise<void> {
    ip('link', 'set', this.nameOf(id), 'down')
    await pause(forMs)
    ip('link', 'set', this.nameOf(id), 'up')
  }

  /** The disk is full. A server that has stopped over it starts again. */
  async fill(id: string, forMs: number): Promise<void> {
    const filler = join(this.diskOf(id), 'filler')
    try {
      for (let i = 0; i < diskMiB; i++) writeFileSync(filler, Buffer.alloc(1 << 20), { flag: 'a' })
    } catch {
      // It is full.
    }
    await pause(forMs)
    rmSync(filler)
    if (this.servers.get(id)!.child.exitCode !== null) this.start(id)
  }

  /** Kills all servers, and leaves nothing behind. */
  async close(): Promise<void> {
    await Promise.all([...this.servers.values()].map((server) => server.kill('SIGKILL')))
    this.remove()
  }

  private remove(): void {
    const quietly = (program: string, ...args: ReadonlyArray<string>): void => {
      try {
        execFileSync(program, args, { stdio: 'ignore' })
      } catch {
        // It is not there.
      }
    }
    for (const id of this.ids) {
      quietly('umount', this.diskOf(id))
      // A process that was left behind would keep the namespace, and the link with it.
      quietly('ip', 'link', 'del', this.nameOf(id))
      quietly('ip', 'netns', 'del', this.nameOf(id))
    }
    quietly('ip', 'link', 'del', bridge)
  }
}
