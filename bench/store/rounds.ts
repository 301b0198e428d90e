import { median } from '../measure.js'
import { say, tell } from '../report.js'
import type { Service, Turn } from './service.js'
import { type Workload, workloads } from './workloads.js'

/* Services take short turns, so that a change in the speed of the machine meets all of them. */

export interface RoundsOptions {
  readonly rows: number
  readonly workloads?: ReadonlyArray<Workload>
  readonly clients?: ReadonlyArray<number>
  readonly rounds: number
  /** The length of each turn. */
  readonly seconds: number
  /** The seconds for which each service first runs its workloads, so that Node has compiled what runs often. */
  readonly warmUp: number
}

/** One workload with so many clients. Each service has a turn for each round. */
export interface Contest {
  readonly workload: Workload
  readonly clients: number
  readonly turns: Readonly<Record<string, ReadonlyArray<Turn>>>
}

/** No service is always the first. */
export const orderIn = <S>(round: number, services: ReadonlyArray<S>): ReadonlyArray<S> =>
  round % 2 === 0 ? services : services.toReversed()

/** `chosen` are the workloads, and `takes` says which of them a service runs. */
export const contestsOf = async (
  services: ReadonlyArray<Service>,
  chosen: ReadonlyArray<Workload>,
  { clients, rounds, seconds, warmUp }: RoundsOptions,
  takes: (name: string, workload: Workload) => boolean = () => true,
): Promise<ReadonlyArray<Contest>> => {
  tell('warming up')
  for (const { name, rows, turn } of services) {
    const own = chosen.filter((workload) => takes(name, workload))
    for (const workload of own) await turn(workloads[workload](rows), 64, warmUp / own.length)
  }
  const contests = chosen.flatMap((workload) =>
    (clients ?? (workload === 'row' ? [1, 64, 256] : [64])).map((clients) => ({ workload, clients, turns: {} as Record<string, Turn[]> })),
  )
  for (let round = 0; round < rounds; round++) {
    tell(`round ${round + 1} of ${rounds}`)
    for (const { workload, clients, turns } of contests)
      for (const { name, rows, turn } of orderIn(round, services))
        if (takes(name, workload)) (turns[name] ??= []).push(await turn(workloads[workload](rows), clients, seconds))
  }
  return contests
}

/** A figure of several rounds. */
export interface Spread {
  readonly median: number
  readonly least: number
  readonly most: number
}

export const spreadOf = (values: ReadonlyArray<number>): Spread => ({
  median: median(values),
  least: Math.min(...values),
  most: Math.max(...values),
})

export const printSpread = ({ median, least, most }: Spread): string =>
  `${median.toLocaleString('en')} (${least.toLocaleString('en')} to ${most.toLocaleString('en')})`

export type Figure = 'perSecond' | 'medianMs' | 'p99Ms' | 'cpuUs'

export const ratio = (one: number, other: number): number => Number((one / other).toFixed(2))

/** The ratios within each round. */
export const ratiosOf = (figure: Figure, ones: ReadonlyArray<Turn>, others: ReadonlyArray<Turn>): Spread =>
  spreadOf(ones.map((turn, round) => ratio(turn[figure], others[round]![figure])))

/** The figures of each service, by the title of the contest. */
export type Summary = Readonly<Record<string, Readonly<Record<string, Readonly<Record<Figure, Spread> & { failed: number }>>>>>

export const titleOf = ({ workload, clients }: Pick<Contest, 'workload' | 'clients'>): string =>
  `${workload}, ${clients} ${clients === 1 ? 'client' : 'clients'}`

const figuresOf = (turns: ReadonlyArray<Turn>): Summary[string][string] => {
  const spread = (figure: Figure): Spread => spreadOf(turns.map((turn) => turn[figure]))
  const failed = turns.reduce((sum, turn) => sum + turn.failed, 0)
  return { perSecond: spread('perSecond'), medianMs: spread('medianMs'), p99Ms: spread('p99Ms'), cpuUs: spread('cpuUs'), failed }
}

export const summaryOf = (contests: ReadonlyArray<Contest>): Summary =>
  Object.fromEntries(
    contests.map((contest) => [
      titleOf(contest),
      Object.fromEntries(Object.entries(contest.turns).map(([name, turns]) => [name, figuresOf(turns)])),
    ]),
  )

/** Prints a title and its figures in columns. */
export const sayColumns = (title: string, ...cells: ReadonlyArray<string>): void =>
  say(
    [title, ...cells]
      .map((cell) => `${cell} `.padEnd(28))
      .join('')
      .trimEnd(),
  )

export const saySummary = (summary: Summary): void => {
  for (const [title, services] of Object.entries(summary)) {
    sayColumns(title, 'requests a second', 'median ms', 'p99 ms', 'CPU µs of a request')
    for (const [name, { perSecond, medianMs, p99Ms, cpuUs, failed }] of Object.entries(services))
      sayColumns(`  ${name}`, ...[perSecond, medianMs, p99Ms, cpuUs].map(printSpread), failed > 0 ? `${failed} failed` : '')
  }
}
