import { execFileSync, spawn } from 'node:child_process'
import { chownSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import pg from 'pg'
import { Running } from '../../e2e/processes.js'

/** A NATS server on loopback. */
export class Nats {
  readonly address: string
  private running: Running | null = null

  constructor(
    private readonly program: string,
    private readonly port: number,
  ) {
    this.address = `127.0.0.1:${port}`
  }

  async start(): Promise<void> {
    this.running = new Running(spawn(this.program, ['--addr', '127.0.0.1', '--port', String(this.port)]))
    await this.running.says(/Server is ready/)
  }

  async kill(): Promise<void> {
    await this.running?.kill('SIGKILL')
  }
}

/** PostgreSQL refuses to run as root. It then runs as `nobody`. */
const user = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : {}

/** A PostgreSQL server on loopback, with its files in a new folder. */
export class Postgres {
  private running: Running | null = null

  constructor(
    private readonly programs: string,
    private readonly folder: string,
    private readonly port: number,
  ) {
    mkdirSync(folder)
    if (user.uid !== undefined) chownSync(folder, user.uid, user.gid)
    execFileSync(join(programs, 'initdb'), ['-D', folder, '-U', 'raft', '-A', 'trust', '--no-sync', '--no-locale'], {
      ...user,
      cwd: folder,
    })
  }

  get psql(): string {
    return join(this.programs, 'psql')
  }

  urlOf(database: string): string {
    return `postgres://raft@127.0.0.1:${this.port}/${database}`
  }

  async start(): Promise<void> {
    const flags = ['-D', this.folder, '-h', '127.0.0.1', '-p', String(this.port), '-k', '']
    this.running = new Running(spawn(join(this.programs, 'postgres'), flags, { ...user, cwd: this.folder }))
    await this.running.says(/ready to accept connections/)
  }

  /** It writes nothing more, so the next start has only what its log has. */
  async crash(): Promise<void> {
    await this.running?.kill('SIGQUIT')
  }

  async query(sql: string, database = 'postgres'): Promise<void> {
    const client = new pg.Client(this.urlOf(database))
    await client.connect()
    await client.query(sql).finally(() => client.end())
  }

  /** Makes an empty database in place of any with that name, and returns its URL. */
  async renew(database: string): Promise<string> {
    await this.query(`DROP DATABASE IF EXISTS ${database} WITH (FORCE)`)
    await this.query(`CREATE DATABASE ${database}`)
    return this.urlOf(database)
  }
}
