import { identity, map, NEVER, noop, type Observable } from 'rxjs'
import { flag } from '../../../src/options/checks.js'
import { checkNames } from '../../../src/options/names.js'
import { known } from '../../../src/options/given.js'
import type { WaitOptions } from '../../base/abort.js'
import type { MachineOutcome } from '../../scan/outcome.js'
import type { JudgedEntry } from '../../scan/runningScan.js'
import { createScanServer } from '../../scan/scanServer.js'
import type { Raft } from '../../server/contract/raftServer.js'
import type { Proposal, ProposalProgress } from '../../sinks/proposal.js'
import { isScanMachine, type ScanMachine } from '../../stateMachine/scanDefinition.js'
import { type Codec, json } from '../../wire/codec.js'
import { KeyChecks, keyOf, plainResult } from './keyChecks.js'
import { type Bookmark, OutcomeChecks } from './outcomeChecks.js'
import { overRaft } from './overRaft.js'
import type { Host, Operation, Process } from './process.js'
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
  /**
   * The result of `scanMachine`, which all servers run. Its reducer may read a clock, because only the leader runs it.
   */
  readonly stateMachine: ScanMachine<C, S, R, E>
  /** The next command of a client; `serial` counts its commands from 1. */
  readonly command: (random: () => number, client: number, serial: number) => NoInfer<C>
  /** True: each operation has its own `idempotencyKey`, and clients repeat it at any server. Default: false. */
  readonly idempotencyKeys?: boolean
}

const names = ['codec', 'stateMachine', 'command', 'reads', 'retries', 'same', 'model', 'operation', 'linearizable'] as const

/** The servers and clients of either kind of workload. */
export const softwareOf = (workload: Workload<unknown, unknown> | ScanWorkload<unknown, unknown>): Software => {
  const { stateMachine, codec = json() } = workload
  if (!isScanMachine(stateMachine)) return overRaft(known(workload as Workload<unknown, unknown>, names, { within: 'workload' }))
  const { idempotencyKeys = false } = workload as ScanWorkload<unknown, unknown>
  checkNames(workload as ScanWorkload<unknown, unknown>, [...names, 'idempotencyKeys'], { within: 'workload' })
  flag('workload.idempotencyKeys', idempotencyKeys)
  const withoutMachine = overRaft({ retries: idempotencyKeys, ...workload, codec, stateMachine: () => () => NEVER })
  const scan: SimulatedScan = { stateMachine, codec, idempotencyKeys, keyChecks: new KeyChecks(), bookmark: { read: undefined } }
  return { ...withoutMachine, serve: (host) => serveScan(scan, host) }
}

interface SimulatedScan {
  readonly stateMachine: ScanMachine<unknown, unknown, unknown, unknown>
  readonly codec: Codec<unknown>
  readonly idempotencyKeys: boolean
  readonly keyChecks: KeyChecks
  readonly bookmark: Bookmark
}

/** A call with a key retries for this long. Its client has asked another server by then, so the two compete. */
const callMs = 2_000

/** The real server of a `scanMachine`. The clients and the checks get its outcomes as plain values. */
const serveScan = ({ stateMachine, codec, idempotencyKeys, keyChecks, bookmark }: SimulatedScan, host: Host): Process => {
  const { options, snapshotEvery, applier } = host
  const outcomeChecks = new OutcomeChecks(host, bookmark)
  const judge = (judged: JudgedEntry): void => {
    keyChecks.applied(judged, host)
    outcomeChecks.applied(judged)
  }
  let raft!: Raft<unknown, MachineOutcome>
  const snapshots = { everyEntries: snapshotEvery ?? Number.MAX_SAFE_INTEGER }
  const server = createScanServer({ ...options, codec, stateMachine, snapshots }, { judge, warn: noop }, (inner, wiring) => {
    raft = applier.createRaft(inner, wiring, identity, (outcome) => plainResult(outcome as MachineOutcome | undefined))
    return raft
  })
  const optionsOf = (operation: Operation): WaitOptions & { readonly idempotencyKey: string } => {
    const deadline = new AbortController()
    options.scheduler.schedule(() => deadline.abort(), callMs)
    return { idempotencyKey: keyOf(operation), signal: deadline.signal }
  }
  const propose = (command: unknown, operation: Operation): Observable<ProposalProgress> =>
    (
      raft.propose(command, idempotencyKeys ? optionsOf(operation) : undefined) as unknown as Pick<Proposal<MachineOutcome>, 'progress$'>
    ).progress$.pipe(map((event) => keyChecks.eventForClient(event, operation, host)))
  const start = (): void => {
    raft.start()
    outcomeChecks.read(server)
  }
  return { raft, start, propose }
}
