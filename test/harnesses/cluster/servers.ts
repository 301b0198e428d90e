import { readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { bin, type Ran, run, type Running, start } from '../../e2e/processes.js'

const cluster = 'shop'

/** Real processes of `rxraft serve` on this machine, each with its own disk. Their names are n1, n2, … */
export class Servers {
  private readonly running = new Map<string, Running>()
  private readonly killed = new Set<Running>()
  /** The last words of each server that ended by itself. None may. */
  readonly failures: string[] = []
  private last: Promise<unknown> = Promise.resolve()

  constructor(
    private readonly directory: string,
    private readonly portBase: number,
    /** The options of `rxraft serve` for a server. */
    private readonly options: (id: string) => ReadonlyArray<string>,
    /** The command that makes the directories and runs the servers. */
    private program = bin,
  ) {}

  /** The notation of `--peers`. */
  placeOf(id: string): string {
    const number = Number(id.slice(1))
    return `${id}=127.0.0.1:${this.portBase + 100 + number}/${this.portBase + number}`
  }

  urlOf(id: string): string {
    return `http://127.0.0.1:${this.portBase + Number(id.slice(1))}`
  }

  /** The servers that run, or are about to run again. */
  get ids(): ReadonlyArray<string> {
    return [...this.running.keys()]
  }

  /** Makes a cluster of these servers, and starts them. */
  async found(ids: ReadonlyArray<string>): Promise<void> {
    const peers = ids.map((id) => this.placeOf(id)).join()
    await Promise.all(ids.map((id) => this.done('init', '--id', id, '--peers', peers, '--cluster', cluster, '--data', id)))
    for (const id of ids) this.start(id)
  }

  /** Gives a server an empty disk in place of the one that it had, and starts it. */
  async startEmpty(id: string): Promise<void> {
    await this.stop(id)
    await rm(join(this.directory, id), { recursive: true, force: true })
    await this.done('init', '--join', '--id', id, '--cluster', cluster, '--data', id)
    this.start(id)
  }

  /** Kills these servers at the same time, and starts them again from their disks. */
  async restart(ids: ReadonlyArray<string>, downMs: number): Promise<void> {
    await Promise.all(ids.map((id) => this.stop(id)))
    await pause(downMs)
    for (const id of ids) this.start(id)
  }

  /** Stops a server in good order, and starts it with another build. So do all servers that start later. */
  async upgrade(id: string, program: string, whileDown?: () => Promise<void>): Promise<void> {
    await this.stop(id, 'SIGTERM')
    await whileDown?.()
    this.program = program
    this.start(id)
  }

  /** Kills a server that does not come back. */
  async end(id: string): Promise<void> {
    await this.stop(id)
    this.running.delete(id)
  }

  /** Waits until a server has logged such a line since its last start. */
  says(id: string, what: RegExp): Promise<string> {
    return this.running.get(id)!.says(what)
  }

  async incarnationOf(id: string): Promise<string> {
    const identity = JSON.parse(await readFile(join(this.directory, id, 'identity.json'), 'utf8')) as { readonly incarnation: string }
    return identity.incarnation
  }

  /** Runs a command that asks the servers that run. */
  ask(...args: ReadonlyArray<string>): Promise<Ran> {
    const endpoints = this.ids.map((id) => this.urlOf(id).slice('http://'.length)).join()
    return run([...args, '--endpoints', endpoints, '--json'], { cwd: this.directory })
  }

  /** Runs one change after another. So no server is killed while it gets a new disk. */
  inTurn<A>(change: () => Promise<A>): Promise<A> {
    const turn = this.last.then(change)
    this.last = turn.catch(() => undefined)
    return turn
  }

  /** Kills a server. Its address stays among those that clients try. */
  async stop(id: string, signal: 'SIGKILL' | 'SIGTERM' = 'SIGKILL'): Promise<void> {
    const server = this.running.get(id)
    if (server === undefined) return
    this.killed.add(server)
    await server.kill(signal)
  }

  /** A frozen server keeps its connections, and answers nothing. */
  signal(id: string, signal: 'SIGSTOP' | 'SIGCONT'): void {
    this.running.get(id)!.child.kill(signal)
  }

  private start(id: string): void {
    const { directory: cwd, program, options } = this
    const server = start(['serve', '--id', id, '--peers', this.placeOf(id), '--data', id, ...options(id)], { cwd, program })
    this.running.set(id, server)
    void server.exited.then(({ code, stderr }) => {
      if (!this.killed.has(server)) this.failures.push(`${id} ended by itself, with exit code ${code}: ${stderr}`)
    })
  }

  private async done(...args: ReadonlyArray<string>): Promise<void> {
    const { code, stderr } = await run(args, { cwd: this.directory, program: this.program })
    if (code !== 0) throw new Error(`rxraft ${args.join(' ')}: ${stderr}`)
  }
}
