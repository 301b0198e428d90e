import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import type { ReplicaHealth } from '../../streams/node.js'
import { seeded } from '../../streams/testing.js'
import { oneOf } from '../../streams/testing/simulate/random.js'
import { freePortBase, killAll, type Running, start } from '../e2e/processes.js'
import type { UpgradeOptions } from './run.js'

export interface StoreUpgradeReport {
  operations: number
  /** Commands without an answer, because their replica was being replaced. */
  unknown: number
  /** A sentence for each thing that is wrong. */
  readonly violations: string[]
}

interface Status extends ReplicaHealth {
  /** The limit of size comes with format 3 of the log. */
  readonly hasLimit: boolean
  readonly hasTable: boolean
}

const ids = ['n1', 'n2', 'n3']
const backMs = 60_000

/**
 * Replaces real replicas of a store by another build, while clients write and read. In between, each build leads, and
 * sends its snapshot to a wiped replica of the other. A second round migrates a record to a table.
 */
export const runStoreUpgrade = async (options: UpgradeOptions): Promise<StoreUpgradeReport> => {
  const { from, to, betweenMs, tell } = options
  const directory = await mkdtemp(join(tmpdir(), 'rxraft-stores-'))
  const report: StoreUpgradeReport = { operations: 0, unknown: 0, violations: [] }
  const replicas = new Replicas(directory, options.portBase ?? (await freePortBase()), options.electionTimeoutMs, report)
  const over = new AbortController()
  const step = async (what: string, work: Promise<unknown>): Promise<void> => {
    await work
    const before = report.operations
    await pause(betweenMs)
    if (report.operations === before) report.violations.push(`no request was answered after this step: ${what}`)
    tell(`${report.operations} operations: ${what}.`)
  }
  try {
    await Promise.all(ids.map((id) => replicas.replace(id, from)))
    const hasLimit = async (): Promise<boolean> => (await replicas.until()).some((status) => status.hasLimit)
    const hadLimit = await hasLimit()
    const random = seeded(options.seed)
    const clients = Array.from({ length: options.clients }, (_, i) => count(`key${i}`, replicas, random, report, over.signal))
    await step('n3 leads with the old build', replicas.lead('n3'))
    await step('n1 runs the new build', replicas.replace('n1', to))
    await step('n1 was wiped', replicas.replace('n1', to, { isWiped: true }))
    await step('n1 leads with the new build', replicas.lead('n1'))
    await step('n2 was wiped, and runs the old build', replicas.replace('n2', from, { isWiped: true }))
    await step('n2 runs the new build', replicas.replace('n2', to))
    await step('n2 is back at the old build', replicas.replace('n2', from))
    await step('n2 runs the new build again', replicas.replace('n2', to))
    if (!hadLimit && (await hasLimit())) report.violations.push('the format rose before the last old replica was replaced')
    await step('n3 runs the new build', replicas.replace('n3', to))
    await replicas.until((status) => status.hasLimit)
    for (const id of ids) await step(`${id} knows version 2`, replicas.replace(id, to, { version: 2 }))
    await step(
      'the record is a table',
      replicas.until(({ hasTable }) => hasTable),
    )
    over.abort()
    await Promise.all(clients)
    return report
  } finally {
    over.abort()
    await killAll()
    await rm(directory, { recursive: true, force: true })
  }
}

/** A client with a count of its own. Each answer has all its acknowledged commands, and none twice. */
const count = async (
  key: string,
  replicas: Replicas,
  random: () => number,
  report: StoreUpgradeReport,
  signal: AbortSignal,
): Promise<void> => {
  let [least, most] = [0, 0]
  while (!signal.aborted && report.violations.length === 0) {
    const [id, route] = [oneOf(random, [...replicas.serving]), oneOf(random, ['raise', 'read'])]
    const added = route === 'raise' ? 1 : 0
    most += added
    const answer = await replicas.ask<number>(id, `${route}/${key}`)
    if (answer === null && replicas.serving.has(id)) report.violations.push(`${id} did not answer a ${route}`)
    if (answer === null) report.unknown += added
    else {
      if (!(answer >= least + added && answer <= most))
        report.violations.push(`${id} has ${answer} for ${key}, not ${least + added} to ${most}`)
      least = answer
      report.operations++
    }
    await pause(20)
  }
}

/** Three processes of storeReplica.mjs. */
class Replicas {
  readonly serving = new Set<string>()
  private readonly processes = new Map<string, Running>()

  constructor(
    private readonly cwd: string,
    private readonly portBase: number,
    private readonly electionTimeoutMs: string,
    private readonly report: StoreUpgradeReport,
  ) {}

  /** Starts a replica with the build of this command, and waits until it votes. */
  async replace(id: string, command: string, { version = 1, isWiped = false } = {}): Promise<void> {
    const { cwd } = this
    this.serving.delete(id)
    await this.processes.get(id)?.kill('SIGTERM')
    if (isWiped) await rm(join(cwd, id), { recursive: true })
    const env = {
      BUILD: dirname(dirname(command)),
      ID: id,
      PEERS: ids.map((peer) => `${peer}=127.0.0.1:${this.portOf(peer) + 100}`).join(),
      PORT: `${this.portOf(id)}`,
      VERSION: `${version}`,
      ELECTION_TIMEOUT_MS: this.electionTimeoutMs,
    }
    const running = start([], { cwd, env, program: resolve('test/upgrade/storeReplica.mjs') })
    this.processes.set(id, running)
    void running.exited.then(({ code, stderr }) => {
      if (code !== 0 && code !== null) this.report.violations.push(`${id} has ended: ${stderr}`)
    })
    await this.until()
    this.serving.add(id)
  }

  async lead(id: string): Promise<void> {
    await this.ask((await this.until())[0]!.leader!, `transfer/${id}`)
    await this.until(({ leader }) => leader === id)
  }

  /** Waits until all replicas are ready, vote, and are as wanted. */
  async until(isWanted = (_: Status): boolean => true): Promise<ReadonlyArray<Status>> {
    const fits = (status: Status | null): status is Status =>
      status?.isReady === true && status.voters.length === ids.length && isWanted(status)
    const giveUpAt = performance.now() + backMs
    for (;;) {
      const all = await Promise.all(ids.map((id) => this.ask<Status>(id, 'status')))
      if (all.every(fits)) return all
      if (performance.now() > giveUpAt) throw new Error(`the replicas are not ready: ${JSON.stringify([all, this.report.violations])}`)
      await pause(100)
    }
  }

  /** Null if the request has failed. */
  ask<T>(id: string, path: string): Promise<T | null> {
    return fetch(`http://127.0.0.1:${this.portOf(id)}/${path}`, { signal: AbortSignal.timeout(backMs) })
      .then((response) => (response.ok ? (response.json() as Promise<T>) : null))
      .catch(() => null)
  }

  private portOf(id: string): number {
    return this.portBase + 1 + ids.indexOf(id)
  }
}
