import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { concatMap, first, firstValueFrom, timeout, timer } from 'rxjs'
import { killEach, run, type Running, start } from '../../e2e/processes.js'

/** The values of a scrape by their series, such as `rxraft_has_leader{group="2"}`. Null: there was no answer. */
export type Scrape = ReadonlyMap<string, number> | null

export interface Setup {
  readonly size: number
  /** Flags of `rxraft serve`. */
  readonly flags?: ReadonlyArray<string>
  readonly env?: NodeJS.ProcessEnv
  /** Replicas of `openStore` instead of `rxraft serve`. */
  readonly isApp?: true
  /** With `isApp`: replicas of a scan, which propose the body of each `put`. */
  readonly isScan?: true
}

/** Real processes on loopback. */
export class Cluster {
  readonly ids: ReadonlyArray<string>
  readonly running = new Map<string, Running>()

  constructor(
    private readonly setup: Setup,
    readonly cwd: string,
    private readonly base: number,
  ) {
    this.ids = Array.from({ length: setup.size }, (_, i) => `n${i + 1}`)
  }

  port(id: string, of: 'http' | 'peer' | 'etcd'): number {
    return this.base + { http: 0, etcd: 10, peer: 100 }[of] + Number(id.slice(1))
  }

  async begin(): Promise<void> {
    if (this.setup.isApp !== true) for (const id of this.ids) await this.rxraft('init', '--id', id, '--data', id)
    for (const id of this.ids) this.start(id)
  }

  start(id: string, more: NodeJS.ProcessEnv = {}): void {
    const { isApp, isScan, flags = [] } = this.setup
    const options = { cwd: this.cwd, env: { ...this.setup.env, ...more } }
    const serve = ['serve', '--id', id, '--data', id, '--peers', this.peers(), '--etcd-port', `${this.port(id, 'etcd')}`, ...flags]
    const replica = [isScan ? 'scan' : 'replica', id, this.peers().replace(/\/\d+/g, ''), join(this.cwd, id), `${this.port(id, 'http')}`]
    this.running.set(id, isApp ? start(replica, { ...options, program: fileURLToPath(import.meta.url) }) : start(serve, options))
  }

  async kill(ids: ReadonlyArray<string> = this.ids): Promise<void> {
    await killEach(ids.map((id) => this.running.get(id)!))
  }

  rxraft(...args: ReadonlyArray<string>): Promise<unknown> {
    return run([...args, '--peers', this.peers()], { cwd: this.cwd })
  }

  atReplicas(...args: ReadonlyArray<string>): Promise<unknown> {
    return run([...args, '--replicas', this.peers()], { cwd: this.cwd })
  }

  async put(id: string, key: string, body: string): Promise<boolean> {
    const answer = await fetch(`http://127.0.0.1:${this.port(id, 'http')}/v1/kv/${key}`, { method: 'PUT', body })
    await answer.text()
    return answer.ok
  }

  /** Asks all servers, as Prometheus does. */
  scrape(): Promise<ReadonlyArray<Scrape>> {
    const scrape = async (id: string): Promise<Scrape> => {
      const answer = await fetch(`http://127.0.0.1:${this.port(id, 'http')}/metrics`, { signal: AbortSignal.timeout(10_000) })
      const samples = (await answer.text()).matchAll(/^([^#].*) (\S+)$/gm)
      return answer.ok ? new Map(Array.from(samples, ([, series, value]) => [series!, Number(value)])) : null
    }
    return Promise.all(this.ids.map((id) => scrape(id).catch(() => null)))
  }

  /** The servers at which a series has this value. */
  async having(series: string, value: number): Promise<ReadonlyArray<string>> {
    const scrapes = await this.scrape()
    return this.ids.filter((_, i) => scrapes[i]?.get(series) === value)
  }

  /** Waits until so many servers have it. */
  until(count: number, series: string, value: number): Promise<ReadonlyArray<string>> {
    const found$ = timer(0, 500).pipe(concatMap(() => this.having(series, value)))
    return firstValueFrom(
      found$.pipe(
        first(({ length }) => length === count),
        timeout(180_000),
      ),
    )
  }

  private peers(): string {
    return this.ids.map((id) => `${id}=127.0.0.1:${this.port(id, 'peer')}/${this.port(id, 'http')}`).join()
  }
}
