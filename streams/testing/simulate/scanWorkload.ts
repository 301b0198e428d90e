import { from, map } from 'rxjs'
import { isLeft } from '../../../src/either.js'
import { describeThrown } from '../../base/text/thrown.js'
import { RunningScan } from '../../raft/scan/runningScan.js'
import { isScanMachine, type ScanMachine } from '../../raft/scan/definition.js'
import { json } from '../../raft/wire/codec.js'
import type { SimulateOptions } from './options.js'
import type { SnapshotMachine, Workload } from './workload.js'

/** The result of a command whose reducer threw. `error` is a line such as `RangeError: overdrawn`. */
interface Thrown {
  readonly _tag: 'Threw'
  readonly error: string
}

/** The workload of a `scanMachine`. By default its codec is `json()`, and clients repeat no command. */
export interface ScanWorkload<C, S, R = S> extends Partial<Omit<Workload<C, R | Thrown>, 'stateMachine' | 'command'>> {
  readonly stateMachine: ScanMachine<C, S, R>
  /** The next command of a client; `serial` counts its commands from 1. */
  readonly command: (random: () => number, client: number, serial: number) => NoInfer<C>
}

/** The options of a simulation with either kind of workload. */
export type AnySimulateOptions<C, R, S> = Omit<SimulateOptions, 'workload'> & {
  readonly workload?: () => Workload<C, R> | ScanWorkload<C, S, R>
}

/** The same workload, in which each start of a server runs the `scanMachine` anew. */
export const plainWorkload = (workload: Workload<unknown, unknown> | ScanWorkload<unknown, unknown>): Workload<unknown, unknown> => {
  const { stateMachine } = workload
  if (!isScanMachine(stateMachine)) return workload as Workload<unknown, unknown>
  return { codec: json(), retries: false, ...workload, stateMachine: () => startScan(stateMachine) }
}

const startScan = (definition: ScanMachine<unknown, unknown>): SnapshotMachine<unknown, unknown> => {
  const { stateMachine, take } = new RunningScan(definition)
  const thrown = (error: unknown): Thrown => ({ _tag: 'Threw', error: describeThrown(error) })
  return {
    take,
    stateMachine: (apply$, snapshot) =>
      from(stateMachine(apply$, snapshot)).pipe(
        map(({ index, result }) => ({ index, result: isLeft(result) ? thrown(result.left.error) : result.right })),
      ),
  }
}
