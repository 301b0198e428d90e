import { setTimeout as pause } from 'node:timers/promises'
import { table, tell } from '../report.js'
import { usPerChange } from './pages.js'
import type { Usage } from './replica.js'
import { type Replicas, startReplicas } from './replicas.js'
import { type Service, type Turn, withServices } from './service.js'
import { workloads } from './workloads.js'
import { electionsBetween } from '../elections.js'

/* What a large state costs: under a steady load, when a replica comes back, and for pages. */

export interface LargeOptions {
  readonly rows: number
  /** The length of the steady load. */
  readonly minutes: number
}

export type Figures = Readonly<Record<string, number>>

export const largeState = async (options: LargeOptions): Promise<Record<'costs' | 'pages', Figures>> => {
  const { rows, minutes } = options
  const costs = await withServices({ rxraft: startReplicas() }, rows, async ([replicas]) => ({
    ...(await costsOf(replicas!, options)),
    'empty disk s': await replicas!.wipe(1),
  }))
  const many = `${rows.toLocaleString('en')} rows`
  table(`large: ${many}, and 64 clients that change an index for ${minutes} minutes`, costs, '')
  const pages = { '1,000 rows': await usPerChange(1_000), [many]: await usPerChange(rows) }
  table('large: a change reaches its page, among 1,000 pages', pages, 'µs')
  return { costs, pages }
}

/** 64 clients change an indexed field. Then one replica is killed, and starts again. */
export const costsOf = async (replicas: Service<Replicas>, { rows, minutes }: LargeOptions): Promise<Figures> => {
  tell(`${replicas.name} gets a steady load and a restart`)
  const before = await replicas.usages()
  const loading = replicas.turn(workloads.index(rows), 64, 60 * minutes)
  const usages: Usage[] = []
  const snapshots = new Set<number>()
  for (let done: Turn | undefined; done === undefined;) {
    done = await Promise.race([loading, pause(2_000, undefined)])
    const now = await replicas.usages()
    usages.push(...now)
    if (now[0]!.snapshotIndex !== before[0]!.snapshotIndex) snapshots.add(now[0]!.snapshotIndex)
  }
  const { perSecond, p99Ms, cpuUs, failed } = await loading
  const most = (field: 'term' | 'longestTurnMs' | 'maxRssBytes'): number => Math.max(...usages.map((usage) => usage[field]))
  return {
    'requests a second': perSecond,
    'p99 ms': p99Ms,
    'CPU µs of a request': cpuUs,
    failed,
    elections: electionsBetween(before[0]!.term, most('term')),
    'snapshots of one': snapshots.size,
    'longest turn ms': most('longestTurnMs'),
    'peak memory MiB': Math.round(most('maxRssBytes') / 2 ** 20),
    'restart s': await replicas.restart(0),
  }
}
