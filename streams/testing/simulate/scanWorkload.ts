import { from, map, NEVER, noop } from 'rxjs'
import type { Outcome } from '../../raft/scan/outcome.js'
import { createScanServer } from '../../raft/scan/scanServer.js'
import type { Raft } from '../../raft/server/raftServer.js'
import { isScanMachine, type ScanMachine } from '../../raft/stateMachine/scanDefinition.js'
import type { StateMachine } from '../../raft/stateMachine/stateMachine.js'
import { type Codec, json } from '../../raft/wire/codec.js'
import { overRaft } from './overRaft.js'
import type { Host, Process } from './process.js'
import type { Software } from './software.js'
import type { Workload } from './workload.js'

/** The result of a command whose reducer threw. `error` is a line such as `RangeError: overdrawn`. */
interface Thrown {
  readonly _tag: 'Threw'
  readonly error: string
}

/** The result of a command whose reducer returned `decline(reason)`. */
type Refused<E> = [E] extends [never] ? never : { readonly _tag: 'Declined'; readonly reason: E }

/** The workload of a `scanMachine`. By default its codec is `json()`, and clients repeat no command. */
export interface ScanWorkload<C, S, R = S, E = never> extends Partial<
  Omit<Workload<C, R | Thrown | Refused<E>>, 'stateMachine' | 'command'>
> {
  readonly stateMachine: ScanMachine<C, S, R, E>
  /** The next command of a client; `serial` counts its commands from 1. */
  readonly command: (random: () => number, client: number, serial: number) => NoInfer<C>
}

/** The servers and clients of either kind of workload. */
export const softwareOf = (workload: Workload<unknown, unknown> | ScanWorkload<unknown, unknown>): Software => {
  const { stateMachine, codec = json() } = workload
  if (!isScanMachine(stateMachine)) return overRaft(workload as Workload<unknown, unknown>)
  const withoutMachine = overRaft({ retries: false, ...workload, codec, stateMachine: () => () => NEVER })
  return { ...withoutMachine, serve: (host) => serveScan(stateMachine, codec, host) }
}

/** The real server of a `scanMachine`. The clients and the checks get its outcomes as plain values. */
const serveScan = (
  stateMachine: ScanMachine<unknown, unknown, unknown, unknown>,
  codec: Codec<unknown>,
  { options, snapshotEvery, applier }: Host,
): Process => {
  let raft!: Raft<unknown>
  const snapshots = { everyEntries: snapshotEvery ?? Number.MAX_SAFE_INTEGER }
  createScanServer({ ...options, codec, stateMachine, snapshots }, { isJudged: true, warn: noop }, (inner, wiring) => {
    const machine = inner.stateMachine as StateMachine<unknown, Outcome | undefined>
    const plain: StateMachine<unknown> = (apply$, snapshot) =>
      from(machine(apply$, snapshot)).pipe(map(({ index, result }) => ({ index, result: result && resultOf(result) })))
    raft = applier.createRaft({ ...inner, stateMachine: plain }, wiring)
    return raft as Raft<unknown, Outcome>
  })
  return { raft, start: () => raft.start() }
}

const resultOf = (outcome: Outcome): unknown => {
  if (outcome._tag === 'Applied') return outcome.result
  if (outcome._tag === 'Declined') return { _tag: 'Declined', reason: outcome.reason }
  return outcome._tag === 'Threw' ? { _tag: 'Threw', error: outcome.text } : { _tag: outcome._tag }
}
