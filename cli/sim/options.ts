import { availableParallelism } from 'node:os'
import { either } from 'fp-ts'
import { flagOf, wholeOption } from '../client/values.js'
import { type FaultName, faultNames } from '../../streams/testing/simulate/faults/index.js'
import type { CommandCall } from '../command.js'
import { type CliOutcome, usage } from '../outcome.js'

/**
 * `kv`: the servers and clients of the key/value service. `store`: the replicated store of `rxraft/store`. `registers`:
 * a small state machine over `createRaft`.
 */
export type WorkloadKind = 'kv' | 'store' | 'registers'
/** `real`: the files of a server on a simulated disk. `memory`: no files. */
export type DiskKind = 'real' | 'memory'

/** The options of `rxraft sim`. */
export interface SimSettings {
  /** Run only this seed. */
  readonly seed: number | null
  readonly explain: boolean
  readonly hours: number
  readonly maxMinutes: number | null
  readonly maxSeeds: number
  /** Operations found linearizable. */
  readonly maxOperations: number
  readonly until: boolean
  readonly ledger: string | null
  readonly firstSeed: number | null
  readonly forMs: number
  readonly servers: number | null
  readonly operationsPerSecond: number | null
  readonly clients: number | null
  /** Null: it depends on the seed. */
  readonly workload: WorkloadKind | null
  readonly disk: DiskKind | null
  /** Null: all, but each seed leaves some out. */
  readonly faults: ReadonlyArray<FaultName> | null
  readonly workers: number | null
  readonly twice: boolean
}

const defaultLedger = 'rxraft-sim.ledger'
const defaultForMs = 120_000

/** Every seed is below this: a double holds all of them exactly. */
const seeds = { min: 0, max: 999_999_999_999_999 }
const some = { min: 1, max: 999_999_999_999_999 }
/**
 * The most workers. Each is a process that keeps a core busy. More of them slow down each other and all other programs.
 */
const maxWorkers = 4 * availableParallelism()

const numberOption = <A>({ options }: CommandCall, name: string, fallback: A): either.Either<CliOutcome, number | A> => {
  const text = options[name]
  if (text === undefined) return either.right(fallback)
  const value = typeof text === 'string' && /^\d{1,9}(\.\d{1,6})?h?$/.test(text) ? Number(text.replace('h', '')) : 0
  return value > 0
    ? either.right(value)
    : either.left(
        usage('Usage', `--${name} is ${JSON.stringify(text)}, not a number of ${name === 'minutes' ? 'minutes' : 'hours'} above 0`),
      )
}

/** Options without an effect on a single seed. They are refused, not silently ignored. */
const ofMany = ['hours', 'until', 'ledger', 'minutes', 'seeds', 'operations', 'firstSeed', 'twice', 'workers'] as const

const misplaced = ({ options }: CommandCall): string | null => {
  if (options['seed'] === undefined) return options['explain'] === true ? '--explain tells one run: say which, with --seed <N>' : null
  const [other] = ofMany.filter((name) => options[name] !== undefined)
  return other === undefined
    ? null
    : `${flagOf(other)} does not go with --seed, which is one run: for one with it, --first-seed ${String(options['seed'])} --seeds 1`
}

/** One of some kinds; null if the option is not there. */
const kindOption = <K extends string>(
  { options }: CommandCall,
  name: string,
  ...kinds: ReadonlyArray<K>
): either.Either<CliOutcome, K | null> => {
  const given = options[name]
  const kind = kinds.find((known) => known === given)
  return kind !== undefined || given === undefined
    ? either.right(kind ?? null)
    : either.left(usage('Usage', `--${name} is ${JSON.stringify(given)}, not ${kinds.join(' or ')}`))
}

/** Names of faults with commas between them; null if the option is not there. */
const faultsOption = ({ options }: CommandCall): either.Either<CliOutcome, ReadonlyArray<FaultName> | null> => {
  const given = options['faults']
  if (typeof given !== 'string') return either.right(null)
  const names = given.split(',')
  const unknown = names.find((name) => !(faultNames as ReadonlyArray<string>).includes(name))
  return unknown === undefined
    ? either.right(names as ReadonlyArray<FaultName>)
    : either.left(usage('Usage', `--faults has ${JSON.stringify(unknown)}, which is none of ${faultNames.join(', ')}`))
}

export const simSettings = (call: CommandCall): either.Either<CliOutcome, SimSettings> => {
  const { options } = call
  const wrong = misplaced(call)
  if (wrong !== null) return either.left(usage('Usage', wrong))
  const seed = wholeOption(call, 'seed', null, seeds)
  // By default: as many as fit into the minutes.
  const enough = options['minutes'] === undefined ? 1 : Number.POSITIVE_INFINITY
  const hours = numberOption(call, options['until'] === undefined ? 'hours' : 'until', enough)
  const maxMinutes = numberOption(call, 'minutes', null)
  const maxSeeds = wholeOption(call, 'seeds', Number.POSITIVE_INFINITY, some)
  const maxOperations = wholeOption(call, 'operations', Number.POSITIVE_INFINITY, some)
  const firstSeed = wholeOption(call, 'firstSeed', null, seeds)
  const forMs = wholeOption(call, 'forMs', defaultForMs, some)
  const servers = wholeOption(call, 'servers', null, { min: 3, max: 9 })
  const operationsPerSecond = wholeOption(call, 'opsPerSecond', null, { min: 0, max: 1_000_000 })
  const clients = wholeOption(call, 'clients', null, { min: 1, max: 10_000 })
  const workers = wholeOption(call, 'workers', null, { min: 1, max: maxWorkers })
  const disk = kindOption<DiskKind>(call, 'disk', 'real', 'memory')
  const workload = kindOption<WorkloadKind>(call, 'workload', 'kv', 'store', 'registers')
  const faults = faultsOption(call)
  if (either.isRight(faults) && faults.right?.includes('flippedBit') === true && options['disk'] === 'memory')
    return either.left(usage('Usage', '--faults flippedBit needs files: leave out --disk memory'))
  const all = [
    seed,
    hours,
    maxMinutes,
    maxSeeds,
    maxOperations,
    firstSeed,
    forMs,
    servers,
    operationsPerSecond,
    clients,
    disk,
    workload,
    faults,
    workers,
  ]
  for (const option of all) if (either.isLeft(option)) return option
  const valueOf = <A>(option: either.Either<CliOutcome, A>): A => (option as either.Right<A>).right
  const until = options['until'] !== undefined
  const ledger = options['ledger']
  return either.right({
    seed: valueOf(seed),
    explain: options['explain'] === true,
    hours: valueOf(hours),
    maxMinutes: valueOf(maxMinutes),
    maxSeeds: valueOf(maxSeeds),
    maxOperations: valueOf(maxOperations),
    until,
    ledger: typeof ledger === 'string' ? ledger : until ? defaultLedger : null,
    firstSeed: valueOf(firstSeed),
    forMs: valueOf(forMs),
    servers: valueOf(servers),
    operationsPerSecond: valueOf(operationsPerSecond),
    clients: valueOf(clients),
    workload: valueOf(workload),
    disk: valueOf(disk),
    faults: valueOf(faults),
    workers: valueOf(workers),
    twice: options['twice'] === true,
  })
}
