import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { resolve } from 'node:path'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import { EMPTY, filter, firstValueFrom, fromEvent, merge, type Observable, ReplaySubject, Subject, takeUntil } from 'rxjs'

/** The command of this build. npm and jest run in the package's own directory. */
export const bin = resolve('bin/rxraft.js')

/** The result of a command. */
export interface Ran {
  readonly code: number | null
  readonly stdout: string
  readonly stderr: string
}

/** A process that is running. Tests, tools and benchmarks all start theirs with this file. */
export class Running {
  /** The last thousand lines of both outputs. */
  private readonly line$ = new ReplaySubject<string>(1_000)
  readonly exited: Promise<Ran>
  private stdout = ''
  private stderr = ''

  constructor(readonly child: ChildProcess) {
    this.exited = once(child, 'close').then(([code]) => {
      this.line$.complete()
      living.delete(this)
      return { code: code as number | null, stdout: this.stdout, stderr: this.stderr }
    })
    living.add(this)
    child.stdout?.on('data', (text: Buffer) => (this.stdout += text.toString()))
    child.stderr?.on('data', (text: Buffer) => (this.stderr += text.toString()))
    const ended$ = fromEvent(child, 'close')
    merge(linesOf(child.stdout), linesOf(child.stderr))
      .pipe(takeUntil(ended$))
      .subscribe((line) => this.line$.next(line))
  }

  /** The first line that matches, also among earlier ones. Fails if the process ends without it. */
  async says(what: RegExp): Promise<string> {
    const line = await firstValueFrom(this.line$.pipe(filter((line) => what.test(line))), { defaultValue: null })
    if (line !== null) return line
    throw new Error(`it ended without saying ${String(what)}:\n${this.stdout}${this.stderr}`)
  }

  async kill(signal: NodeJS.Signals): Promise<Ran> {
    this.child.kill(signal)
    return this.exited
  }
}

const linesOf = (stream: Readable | null): Observable<string> =>
  stream === null ? EMPTY : (fromEvent(createInterface({ input: stream }), 'line') as Observable<string>)

const living = new Set<Running>()

const killed$ = new Subject<void>()
/** Emits when a test is over and its processes are killed. */
export const over$ = killed$.asObservable()

/** Kills processes, and waits until they have ended. */
export const killEach = async (all: Iterable<Running>): Promise<void> => {
  await Promise.all([...all].map((running) => running.kill('SIGKILL')))
}

/** For `afterEach`: ends all processes, whatever happened. */
export const killAll = (): Promise<unknown> => {
  killed$.next()
  return killEach(living)
}

/**
 * The environment of servers that keep their leader while a process stalls. Reads and writes outlast an election, but
 * a change of the members, `status` and a plain HTTP request are not repeated after one.
 */
export const patient = { RXRAFT_HEARTBEAT_MS: '250', RXRAFT_ELECTION_TIMEOUT_MS: '2000-3000' }

const inherited = { PATH: process.env['PATH'] ?? '', NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'] }

/** Starts `rxraft` in `cwd`. Its only configuration is `env`. `program` is the command of another build. */
export const start = (
  args: ReadonlyArray<string>,
  { cwd, env = {}, program = bin }: { readonly cwd: string; readonly env?: NodeJS.ProcessEnv; readonly program?: string },
): Running =>
  new Running(spawn(process.execPath, [program, ...args], { cwd, env: { ...inherited, ...env }, stdio: ['pipe', 'pipe', 'pipe'] }))

/** Runs `rxraft` to its end. */
export const run = (args: ReadonlyArray<string>, options: Parameters<typeof start>[1] & { readonly stdin?: string }): Promise<Ran> => {
  const running = start(args, options)
  running.child.stdin?.end(options.stdin ?? '')
  return running.exited
}

const isFree = async (port: number): Promise<boolean> => {
  const server = createServer()
  // `once` rejects if the server fails instead.
  const free = await once(server.listen(port, '127.0.0.1'), 'listening').then(
    () => true,
    () => false,
  )
  if (free) await once(server.close(), 'close')
  return free
}

const [lanes, basesPerLane] = [11, 6]
let turn = Math.floor(Math.random() * basesPerLane)

/**
 * A port base whose ports are all free, for so many servers. It is below the range from which the system gives ports to
 * clients. Each worker of jest has a lane of its own, and takes its bases in turn. So a port stays free while a server
 * starts or is down.
 */
export const freePortBase = async (servers = 3, lane = Number(process.env['JEST_WORKER_ID'] ?? 0)): Promise<number> => {
  for (;;) {
    const base = 10_000 + 300 * (lanes * (turn++ % basesPerLane) + (lane % lanes))
    const free = await Promise.all(
      Array.from({ length: servers }, (_, i) => [i + 1, i + 101, i + 201])
        .flat()
        .map((n) => isFree(base + n)),
    )
    if (free.every(Boolean)) return base
  }
}

/** The first ports after such a base, at most 99. */
export const freePorts = async (count: number): Promise<ReadonlyArray<number>> => {
  const base = await freePortBase(count)
  return Array.from({ length: count }, (_, i) => base + 1 + i)
}
