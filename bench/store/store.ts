import { say } from '../report.js'
import { startFloor } from './floor.js'
import { startPostgres } from './postgres.js'
import { startReplicas } from './replicas.js'
import {
  type Contest,
  contestsOf,
  type Figure,
  printSpread,
  ratiosOf,
  type RoundsOptions,
  saySummary,
  type Spread,
  type Summary,
  summaryOf,
  titleOf,
} from './rounds.js'
import { maxScanRows, startScan } from './scan.js'
import { type Start, withServices } from './service.js'
import { startValkey } from './valkey.js'
import { type Workload, workloadNames } from './workloads.js'

/*
 * A service with accounts, on `openStore` and on other systems. Each has three replicas without TLS, and answers a
 * write when two disks have it.
 */

export interface StoreBenchOptions extends RoundsOptions {
  readonly systems: ReadonlyArray<SystemName>
  /** The folder of PostgreSQL's programs; empty if they are on the path. */
  readonly postgres: string
  /** The program of Valkey's server. */
  readonly valkey: string
}

interface System {
  readonly start: (options: StoreBenchOptions) => Start
  readonly workloads: ReadonlyArray<Workload>
}

export const systemNames = ['rxraft', 'scan', 'floor', 'postgres', 'transaction', 'valkey'] as const
type SystemName = (typeof systemNames)[number]

const systems: Readonly<Record<SystemName, System>> = {
  rxraft: { start: () => startReplicas(), workloads: workloadNames },
  scan: { start: () => startScan(), workloads: ['row'] },
  floor: { start: () => startFloor, workloads: ['row'] },
  postgres: { start: ({ postgres }) => startPostgres(postgres, 'procedure'), workloads: workloadNames },
  transaction: { start: ({ postgres }) => startPostgres(postgres, 'transaction'), workloads: ['transfers', 'skewed'] },
  valkey: { start: ({ valkey }) => startValkey(valkey), workloads: ['row', 'transfers', 'skewed', 'reads'] },
}

/** A ratio of the store to another system that we aim at. */
interface Goal extends Pick<Contest, 'workload' | 'clients'> {
  readonly figure: Figure
  readonly beside: SystemName
  readonly goal: string
}

const goals: ReadonlyArray<Goal> = [
  { workload: 'skewed', clients: 64, figure: 'perSecond', beside: 'postgres', goal: 'at least 5' },
  { workload: 'row', clients: 64, figure: 'perSecond', beside: 'floor', goal: 'at least 0.4' },
  { workload: 'row', clients: 256, figure: 'perSecond', beside: 'floor', goal: 'at least 0.55' },
  { workload: 'row', clients: 64, figure: 'p99Ms', beside: 'postgres', goal: 'at most 1' },
  { workload: 'index', clients: 64, figure: 'p99Ms', beside: 'postgres', goal: 'at most 1' },
  { workload: 'reads', clients: 64, figure: 'perSecond', beside: 'postgres', goal: 'at least 1.5' },
]

export interface StoreSpeed extends Pick<RoundsOptions, 'rows' | 'rounds' | 'seconds'> {
  readonly figures: Summary
  readonly ratios: Readonly<Record<string, Spread>>
}

export const storeSpeed = async (options: StoreBenchOptions): Promise<StoreSpeed> => {
  const { rows, rounds, seconds, workloads = workloadNames } = options
  const takes = (name: string, workload: Workload): boolean => systems[name as SystemName].workloads.includes(workload)
  const names = options.systems.filter((name) => workloads.some((workload) => takes(name, workload)))
  if (names.length === 0) throw new Error('None of these systems runs one of these workloads. Add rxraft to --systems.')
  const starts = Object.fromEntries(names.map((name) => [name, systems[name].start(options)]))
  const contests = await withServices(starts, rows, (services) => contestsOf(services, workloads, options, takes))
  const figures = summaryOf(contests)
  say(`\nstore: ${rows.toLocaleString('en')} rows; the median and the range of ${rounds} rounds of ${seconds} s`)
  saySummary(figures)
  if (names.includes('scan') && rows > maxScanRows) say(`scan has only ${maxScanRows.toLocaleString('en')} rows.`)
  say('\nstore: the ratios of rxraft to others within each round')
  const ratios: Record<string, Spread> = {}
  for (const { figure, beside, goal, ...contest } of goals) {
    const { rxraft, [beside]: other } = contests.find((one) => titleOf(one) === titleOf(contest))?.turns ?? {}
    if (rxraft === undefined || other === undefined) continue
    const title = `${titleOf(contest)}, ${figure === 'p99Ms' ? 'p99' : 'rate'} beside ${beside}`
    say(`  ${title.padEnd(44)}${printSpread((ratios[title] = ratiosOf(figure, rxraft, other))).padEnd(24)}goal: ${goal}`)
  }
  return { rows, rounds, seconds, figures, ratios }
}
