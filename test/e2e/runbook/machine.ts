import { execFileSync, spawn } from 'node:child_process'
import { chmodSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { Running } from '../processes.js'
import type { Site } from './site.js'

const system = resolve('test/e2e/runbook/system.sh')
const absolutePath = /(?<=^|[\s"'=>])\/(?=\w)(?!dev\/)/g

/** A machine of the runbook: a folder that stands for its `/`, and shells in the home of its root. */
export class Machine {
  private readonly shells = new Set<Running>()
  private settings: object = {}

  constructor(
    private readonly site: Site,
    readonly id: string,
    /** The name of its service in systemd. */
    private readonly unit: string,
  ) {
    for (const folder of ['/bin', '/etc/profile.d', '/etc/systemd/system', '/var/lib', '/var/backups', '/root', '/tmp'])
      mkdirSync(this.path(folder), { recursive: true })
    execFileSync('chmod', ['-R', '755', this.path('')])
    chmodSync(this.path('/root'), 0o700)
    chmodSync(this.path('/tmp'), 0o1777)
  }

  path(absolute: string): string {
    return join(this.site.prefix, this.id, absolute)
  }

  /** The port that the pages call 3000. */
  get appPort(): number {
    return this.site.portBase + 200 + Number(this.id.slice(1))
  }

  /** The port that the pages call 9464. */
  get metricsPort(): number {
    return this.appPort + 10
  }

  /** Writes a file that every user can read. */
  write(absolute: string, text: string): void {
    const file = this.path(absolute)
    const made = mkdirSync(dirname(file), { recursive: true })
    writeFileSync(file, text)
    execFileSync('chmod', ['-R', 'a+rX', made ?? file])
  }

  /** Starts commands in a new shell, which ends at the first one that fails. */
  start(commands: string): Running {
    const { prefix, serviceUid, portBase } = this.site
    const env = {
      PATH: [this.path('/bin'), dirname(process.execPath), process.env['PATH']].join(':'),
      HOME: this.path('/root'),
      TMPDIR: this.path('/tmp'),
      ROOT: this.path(''),
      PREFIX: prefix,
      UNIT: this.unit,
      SERVICE_UID: String(serviceUid),
      NODE_OPTIONS: `--require ${join(prefix, 'user.cjs')}`,
      RXRAFT_TIMEOUT_MS: '60000', // for a busy machine
      // A command that misses its settings must not reach a cluster on the default ports. A command for
      // replicas refuses that variable, so it gets a file, which its own file replaces.
      ...(this.unit === 'rxraft' ? { RXRAFT_PORT_BASE: String(portBase) } : { RXRAFT_CONFIG: join(prefix, 'ports.json') }),
    }
    const args = ['-c', `source "$0"\n${this.local(commands)}`, system]
    const shell = new Running(spawn('bash', args, { cwd: env.HOME, env, detached: true, stdio: ['ignore', 'pipe', 'pipe'] }))
    this.shells.add(shell)
    void shell.exited.then(() => this.shells.delete(shell))
    return shell
  }

  /** Gives what the commands print, or throws with the end of the journal. */
  async run(commands: string): Promise<string> {
    const { code, stdout, stderr } = await this.start(commands).exited
    if (code === 0) return stdout
    const journal = existsSync(this.path('/journal')) ? readFileSync(this.path('/journal'), 'utf8') : ''
    throw new Error(`This failed on ${this.id}:\n${commands}\n${stdout}${stderr}\nIts journal ends with:\n${journal.slice(-2_000)}`)
  }

  /** Adds settings to the file of the service. */
  configure(json: string): void {
    this.settings = { ...this.settings, ...(JSON.parse(this.local(json)) as object) }
    this.write('/etc/rxraft/rxraft.config.json', JSON.stringify(this.settings))
  }

  /** Kills the service, and each shell with its processes. */
  async crash(): Promise<void> {
    await this.run(`systemctl kill --signal KILL ${this.unit}`)
    for (const { child } of this.shells) process.kill(-child.pid!, 'SIGKILL')
  }

  /** Moves the paths of a page into this machine, its addresses to loopback, and its ports to free ones. */
  local(text: string): string {
    const { portBase } = this.site
    return text
      .replace(/10\.0\.0\.(\d):3000/g, (_, n) => `127.0.0.1:${portBase + 200 + Number(n)}`)
      .replaceAll('10.0.0.', '127.0.0.')
      .replace(/\b8[45]0\d\b/g, (port) => String(portBase + Number(port) - 8400))
      .replace(/\b7[45]01\b/g, (port) => String(portBase + 4 + Number(port) - 7401))
      .replace(absolutePath, this.path('/'))
  }
}
