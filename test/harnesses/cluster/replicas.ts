import { rm } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import type { ReplicaHealth } from '../../../streams/node.js'
import { type Running, start } from '../../e2e/processes.js'

interface Status extends ReplicaHealth {
  readonly logFormat: number
  readonly hasTable: boolean
  /** Only a replica of a scan reports it, in place of the two fields above. */
  readonly clusterVersion?: number
}

export const ids = ['n1', 'n2', 'n3']
/** The time limit for an answer, and for a replica to come back. */
export const backMs = 60_000

/** The folder of the build that has this command. */
export const rootOf = (command: string): string => dirname(dirname(command))

/** Three processes of replica.mjs, or of another program with such routes. */
export class Replicas {
  readonly serving = new Set<string>()
  private readonly processes = new Map<string, Running>()

  constructor(
    private readonly cwd: string,
    private readonly portBase: number,
    private readonly electionTimeoutMs: string,
    /** Gets a sentence for each thing that is wrong. */
    private readonly violations: string[],
    private readonly program = 'test/harnesses/cluster/replica.mjs',
  ) {}

  get urls(): string[] {
    return ids.map((id) => `ws://127.0.0.1:${this.portOf(id)}`)
  }

  urlOf(id: string): string {
    return `http://127.0.0.1:${this.portOf(id)}`
  }

  /** Stops a replica in good order, starts it with the build of this command, and waits until it votes. */
  async replace(id: string, command: string, { version = 1, isWiped = false } = {}): Promise<void> {
    await this.stop(id, 'SIGTERM', isWiped)
    this.start(id, command, version)
    await this.until()
    this.serving.add(id)
  }

  async stop(id: string, signal: 'SIGKILL' | 'SIGTERM', isWiped: boolean): Promise<void> {
    this.serving.delete(id)
    await this.processes.get(id)?.kill(signal)
    if (isWiped) await rm(join(this.cwd, id), { recursive: true })
  }

  start(id: string, command: string, version = 1): void {
    const env = {
      BUILD: rootOf(command),
      ID: id,
      PEERS: ids.map((peer) => `${peer}=127.0.0.1:${this.portOf(peer) + 100}`).join(),
      PORT: `${this.portOf(id)}`,
      VERSION: `${version}`,
      ELECTION_TIMEOUT_MS: this.electionTimeoutMs,
    }
    const running = start([], { cwd: this.cwd, env, program: resolve(this.program) })
    this.processes.set(id, running)
    void running.exited.then(({ code, stderr }) => {
      if (code !== 0 && code !== null) this.violations.push(`${id} has ended: ${stderr}`)
    })
  }

  /** Lets these replicas die as soon as a migration pauses the commands. `activate` brings that about. */
  async killAtPause(doomed: ReadonlyArray<string>, activate: () => void): Promise<void> {
    for (const id of doomed) this.serving.delete(id)
    for (const id of doomed) await this.ask(id, 'doom')
    activate()
    const exited = Promise.race(doomed.map((id) => this.processes.get(id)!.exited))
    if ((await Promise.race([exited, pause(backMs, null, { ref: false })])) === null) this.violations.push('no migration has paused')
  }

  async lead(id: string): Promise<void> {
    await this.ask((await this.until())[0]!.leader!, `transfer/${id}`)
    await this.until(({ leader }) => leader === id)
  }

  /** Waits until a replica leads. */
  leader(): Promise<string> {
    return this.poll((all) => ids.find((_, i) => all[i]?.role === 'Leader'))
  }

  /** Waits until these replicas are ready, vote, and are as wanted. */
  until(isWanted = (_: Status): boolean => true, among = ids): Promise<ReadonlyArray<Status>> {
    const fits = (status: Status | null): status is Status =>
      status?.isReady === true && status.voters.length === ids.length && isWanted(status)
    return this.poll((all) => (all.every(fits) ? all : undefined), among)
  }

  /** Null if the request has failed. */
  ask<T>(id: string, path: string): Promise<T | null> {
    return fetch(`${this.urlOf(id)}/${path}`, { signal: AbortSignal.timeout(backMs) })
      .then((response) => (response.ok ? (response.json() as Promise<T>) : null))
      .catch(() => null)
  }

  private async poll<T>(find: (all: ReadonlyArray<Status | null>) => T | undefined, among = ids): Promise<T> {
    const giveUpAt = performance.now() + backMs
    for (;;) {
      const all = await Promise.all(among.map((id) => this.ask<Status>(id, 'status')))
      const found = find(all)
      if (found !== undefined) return found
      if (performance.now() > giveUpAt) throw new Error(`the replicas are not ready: ${JSON.stringify([all, this.violations])}`)
      await pause(100)
    }
  }

  private portOf(id: string): number {
    return this.portBase + 1 + ids.indexOf(id)
  }
}
