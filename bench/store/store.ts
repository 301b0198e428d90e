import { setTimeout as pause } from 'node:timers/promises'
import { table, tell } from '../report.js'
import { ask } from './front.js'
import { type Load, load } from './load.js'
import { usPerChange } from './pages.js'
import { withPostgres } from './postgres.js'
import type { Usage } from './replica.js'
import { type Replicas, withReplicas } from './replicas.js'
import { withValkey } from './valkey.js'

/*
 * A service with accounts, on `openStore` and on two databases. Each request changes an indexed field of a random row.
 */

export interface StoreBenchOptions {
  /** The rows of the large store. */
  readonly keys: number
  /** The length of the steady load. */
  readonly minutes: number
  /** The folder of PostgreSQL's programs; empty if they are on the path. */
  readonly postgres: string
  /** The program of Valkey's server. */
  readonly valkey: string
}

type Figures = Record<string, number>

const fewRows = 1_000
const [warmSeconds, seconds] = [10, 20]

export const storeSpeed = async ({ keys: rows, minutes, postgres, valkey }: StoreBenchOptions): Promise<Record<string, Figures>> => {
  const all: Record<string, Figures> = {}
  const report = (title: string, figures: Figures): void => table(`store: ${title}`, (all[title] = figures), '')
  const many = rows.toLocaleString('en')
  report(`PostgreSQL, ${many} rows`, await withPostgres(postgres, rows, (port) => speedOf([port], rows)))
  report(`Valkey, ${many} rows without indexes`, await withValkey(valkey, rows, (port) => speedOf([port], rows)))
  report('openStore, 1,000 rows', await withReplicas(fewRows, (replicas) => speedOf(replicas.ports, fewRows, replicas)))
  tell(`filling ${many} rows`)
  await withReplicas(rows, async (replicas) => {
    report(`openStore, ${many} rows`, await speedOf(replicas.ports, rows, replicas))
    report(`${minutes} minutes with 64 clients`, await steady(replicas, rows, 60 * minutes))
    report('a replica comes back, in seconds', { restarted: await replicas.restart(0), wiped: await replicas.wipe(1) })
  })
  report('a change with 1,000 pages, in µs', { '1,000 rows': await usPerChange(fewRows), [`${many} rows`]: await usPerChange(rows) })
  return all
}

/** Requests a second. With `replicas`, also the processor time that one takes in all three. */
const speedOf = async (ports: ReadonlyArray<number>, rows: number, replicas?: Replicas): Promise<Figures> => {
  const figures: Figures = {}
  const loads = [await load({ ports, rows, clients: 64, seconds: warmSeconds })]
  for (const clients of [1, 64, 256]) {
    const before = await replicas?.usages()
    // One client alone asks each replica in turn, since only one of them leads.
    const turns = clients === 1 ? ports.map((port) => [port]) : [ports]
    const own: Load[] = []
    for (const asked of turns) own.push(await load({ ports: asked, rows, clients, seconds: seconds / turns.length }))
    loads.push(...own)
    figures[`${clients} clients, /s`] = Math.round(sumOf(own, 'perSecond') / own.length)
    if (clients !== 64) continue
    figures['64 clients, p99 ms'] = own[0]!.p99Ms
    const after = await replicas?.usages()
    if (before && after) figures['64 clients, CPU µs'] = Math.round((sumOf(after, 'cpuUs') - sumOf(before, 'cpuUs')) / own[0]!.answered)
  }
  const [stored, answered] = [await ask<number>(ports[0]!, 'sum'), sumOf(loads, 'answered')]
  if (stored !== answered) throw new Error(`${answered} requests were answered, and the balances add up to ${stored}`)
  return { ...figures, failed: sumOf(loads, 'failed') }
}

const steady = async (replicas: Replicas, rows: number, seconds: number): Promise<Figures> => {
  const before = await replicas.usages()
  const loading = load({ ports: replicas.ports, rows, clients: 64, seconds })
  const usages: Usage[] = []
  const snapshots = new Set<number>()
  for (let done: Load | undefined; done === undefined;) {
    done = await Promise.race([loading, pause(2_000, undefined)])
    const now = await replicas.usages()
    usages.push(...now)
    if (now[0]!.snapshotIndex !== before[0]!.snapshotIndex) snapshots.add(now[0]!.snapshotIndex)
  }
  const { perSecond, p99Ms, failed } = await loading
  const most = (field: 'term' | 'longestTurnMs' | 'maxRssBytes'): number => Math.max(...usages.map((usage) => usage[field]))
  return {
    '/s': perSecond,
    'p99 ms': p99Ms,
    failed,
    elections: most('term') - before[0]!.term,
    'snapshots of one': snapshots.size,
    'longest turn ms': most('longestTurnMs'),
    'most memory MiB': Math.round(most('maxRssBytes') / 2 ** 20),
  }
}

const sumOf = <Field extends string>(all: ReadonlyArray<Readonly<Record<Field, number>>>, field: Field): number =>
  all.reduce((sum, one) => sum + one[field], 0)
