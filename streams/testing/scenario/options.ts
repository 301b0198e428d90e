import type { Observable } from 'rxjs'
import { check, fn, having, optional, record } from '../../../src/options/checks.js'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import { checkNames, namesIn } from '../../../src/options/names.js'
import type { NodeId } from '../../../src/raft/ids.js'
import type { Role } from '../../../src/raft/state/role.js'
import type { ScanServer } from '../../server/scanRaft.js'
import { isScanMachine, type ScanMachine } from '../../stateMachine/scanDefinition.js'
import type { StateMachine } from '../../stateMachine/stateMachine.js'
import type { Codec } from '../../wire/codec.js'
import type { SnapshotMachine } from '../simulate/workload.js'
import { rowNames } from './results.js'
import { isGiven } from './setup.js'
import type { GivenRows } from './streams.js'

/** A value of a row, with its server and its millisecond. */
export interface RowValue<T = unknown> {
  readonly id: NodeId
  readonly at: number
  readonly value: T
}

/** What a rule gets: each of your rows and the row `role`, merged over all servers. They complete with the diagram. */
export type MergedRows<Rows> = { readonly [Name in keyof Rows]: Observable<RowValue<Rows[Name]>> } & {
  readonly role: Observable<RowValue<Role['_tag'] | 'Crashed'>>
}

/** The rows of a diagram that are inputs of your own code. Every server that runs gets their values. */
export type InputRows = Pick<GivenRows, 'hot'>

// It is a type alias, because an interface would not fit the pattern of keys in the last signature of `marbles`.
/** Your code on the servers of a diagram. `Rows` has the type of the values of each row. */
export type MarbleCluster<Rows = Record<string, unknown>, C = unknown, R = unknown, S = unknown> = {
  /**
   * A stream for each server: `job` gives the rows `n1 job`, `n2 job` and so on. A crash unsubscribes from it, and a
   * restart calls the function again. The timers of RxJS use the time of the diagram. `value$`, `readValue` and
   * `outcomes` need a `scanMachine`. `hot('beats')` has the values of the diagram's row `beats`.
   */
  readonly rows?: { readonly [Name in keyof Rows]: (server: ScanServer<C, S, R, C, never>, inputs: InputRows) => Observable<Rows[Name]> }
  /** A rule, as a stream of its violations: the test fails at its first value or error. */
  readonly never?: (rows: MergedRows<Rows>) => Observable<unknown>
  /** As for `createRaft`. Default, unless there is a `codec`: a `scanMachine` that keeps the last command. */
  readonly stateMachine?: ScanMachine<C, S, R, unknown> | StateMachine<C, R>
  /**
   * Use it in place of `stateMachine` for a state machine with its own snapshots. It is called at each start of each
   * server.
   */
  readonly snapshotMachine?: () => SnapshotMachine<C, R>
  /** Turns commands into bytes and back. Default: `json()`. */
  readonly codec?: Codec<C>
  /** The commands that the letters of `n1 client` stand for. A search proposes them at random times. */
  readonly commands?: Readonly<Record<string, NoInfer<C>>>
  /** The `idempotencyKey` with which `n1 client` and a search propose a command. It needs a `scanMachine`. */
  idempotencyKey?(command: NoInfer<C>): string | undefined
  /** The values that other letters stand for. A string of one character and a digit stand for themselves. */
  readonly values?: Readonly<Record<string, unknown>>
}

const letters = (name: string, value: unknown): void => {
  record(name, value)
  const wrong = Object.keys(value as object).find((key) => !/^[^-\s|#?,]$/.test(key))
  if (wrong !== undefined) throw new InvalidOption(name, `must have single letters as keys, not ${JSON.stringify(wrong)}`)
}

const rows = (name: string, value: unknown): void => {
  record(name, value)
  for (const [row, streamOf] of Object.entries(value as object)) {
    fn(`${name}.${row}`, streamOf)
    if (!/^[\p{L}\d_$-]+$/u.test(row)) throw new InvalidOption(name, `must have single words as keys, not ${JSON.stringify(row)}`)
    if (rowNames.includes(row) || isGiven({ name: `n1 ${row}` }))
      throw new InvalidOption(`${name}.${row}`, 'is a row that every server has: choose another name')
  }
}

/** The test that a search prints repeats a run with the options of that search. */
const ofSearch = ['seed', 'runs', 'faults'] as const

export const clusterNames = () => namesIn(checks)

const checks = {
  rows: optional(rows),
  never: optional(fn),
  stateMachine: (): void => undefined, // `createRaft` checks it.
  snapshotMachine: optional(fn),
  codec: optional(having('encode', 'decode')),
  commands: optional(letters),
  idempotencyKey: optional(fn),
  values: optional(letters),
}

/** Throws `InvalidOption` if the options cannot work. An unknown one could be a rule that is never checked. */
export const checkCluster = (options: MarbleCluster): void => {
  checkNames(options as MarbleCluster & Partial<Record<(typeof ofSearch)[number], unknown>>, [...clusterNames(), ...ofSearch])
  check(options, checks)
  const { stateMachine, snapshotMachine, commands = {}, values = {} } = options
  if (stateMachine !== undefined && snapshotMachine !== undefined)
    throw new InvalidOption('snapshotMachine', 'takes the place of stateMachine: leave one out')
  const hasScan = snapshotMachine === undefined && (stateMachine === undefined ? options.codec === undefined : isScanMachine(stateMachine))
  if (options.idempotencyKey !== undefined && !hasScan) throw new InvalidOption('idempotencyKey', 'needs a scanMachine as stateMachine')
  const twice = Object.keys(commands).find((letter) => Object.hasOwn(values, letter))
  if (twice !== undefined) throw new InvalidOption(`values.${twice}`, 'is a command too: choose another letter')
}
