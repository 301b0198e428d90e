import { execFileSync, spawn } from 'node:child_process'
import { chownSync, mkdirSync } from 'node:fs'
import { connect, createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import pg from 'pg'
import { Running } from '../../e2e/processes.js'

/** A NATS server on loopback. */
export class Nats {
  readonly address: string
  private running: Running | null = null

  constructor(
    private readonly program: string,
    readonly port: number,
  ) {
    this.address = `127.0.0.1:${port}`
  }

  async start(...flags: ReadonlyArray<string>): Promise<void> {
    this.running = new Running(spawn(this.program, ['--addr', '127.0.0.1', '--port', String(this.port), ...flags]))
    await this.running.says(/Server is ready/)
  }

  async kill(): Promise<void> {
    await this.running?.kill('SIGKILL')
  }
}

/** Passes connections on to a port of loopback. One that is silenced carries nothing more, and never closes. */
export class Line {
  /** Silences the connection whose caller next sends this text, after the text has passed. */
  silenceAfter: string | null = null
  private readonly heard = new Set<Socket>()
  private readonly sockets: Socket[] = []
  private readonly server

  constructor(
    readonly port: number,
    target: number,
  ) {
    this.server = createServer({ noDelay: true }, (near) => {
      const far = connect({ port: target, host: '127.0.0.1', noDelay: true })
      this.heard.add(near.unref())
      far.unref()
      this.sockets.push(near, far)
      for (const [from, to] of [
        [near, far],
        [far, near],
      ] as const)
        from
          .on('error', () => undefined)
          .on('data', (bytes) => this.heard.has(near) && to.write(bytes))
          .on('close', () => this.heard.has(near) && to.destroy())
      near.on('data', (bytes: Buffer) => {
        if (this.silenceAfter === null || !bytes.includes(this.silenceAfter)) return
        this.silenceAfter = null
        this.heard.delete(near)
      })
    })
      .listen(port, '127.0.0.1')
      .unref()
  }

  /** Later connections work, as those to another server of the broker would. */
  silenceAll(): void {
    this.heard.clear()
  }

  close(): void {
    this.server.close()
    for (const socket of this.sockets) socket.destroy()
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
    readonly port: number,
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

  urlOf(database: string, port = this.port): string {
    return `postgres://raft@127.0.0.1:${port}/${database}`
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
