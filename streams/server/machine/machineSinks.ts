import { type Observable, Subject } from 'rxjs'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import type { Sink } from '../../loop/sink.js'
import { applied, type AppliedSink, type RefusedCommand } from '../../sinks/applied.js'
import { lastRuns } from '../../sinks/lastRuns.js'
import { snapshotPolicy } from '../../sinks/snapshotPolicy.js'
import type { ServerConfig } from '../contract/config.js'
import { refusingForeignData } from '../contract/foreignData.js'
import { type HungMachineWatch, watchHungMachine } from './hungMachine.js'
import type { Raft } from '../contract/raftServer.js'
import type { Locate, StateLocation } from '../options/stateLocation.js'

/** The sinks around the state machine: they apply commands, take snapshots, and notice a machine that hangs. */
export interface MachineSinks<C, R> extends Pick<StateLocation<C, R>, 'storage' | 'readState'> {
  readonly sinks: ReadonlyArray<Sink>
  readonly applied: AppliedSink<C, R>
  /** The commands that `apply$` leaves out. */
  readonly refused$: Observable<RefusedCommand>
  readonly hung: HungMachineWatch
  readonly snapshot: Raft['snapshot']
}

/** A snapshot waits this long before it replaces the log. That covers the deployment of a reader. */
const waitMs = 60_000

export const machineSinks = <C, R>(config: ServerConfig<C, R>, locateState: Locate): MachineSinks<C, R> => {
  const { options, snapshots, codec, tuning, wiring, observed, state$, scheduler, warn } = config
  const { stateMachine } = options
  const storage = wiring.dataOwner ? refusingForeignData(options.storage, wiring.dataOwner) : options.storage
  const location = locateState(
    { storage, stateMachine, snapshots },
    { state$, scheduler, warn, opened: () => observed.openStorage!.snapshots },
  )
  const refused$ = new Subject<RefusedCommand>()
  const machine = applied<C, R>({
    stateMachine: location.stateMachine,
    ...(location.readSnapshot && { readSnapshot: location.readSnapshot }),
    decode: (command) => codec.decode(command),
    maxAppliesPerTurn: tuning.maxAppliesPerTurn,
    maxApplyMsPerTurn: wiring.scan?.maxApplyMsPerTurn,
    onRefused: (refused) => refused$.next(refused),
    isAnnotated: wiring.scan !== undefined,
    scheduler,
  })
  const maxEveryBytes = Math.max(1, tuning.maxLogBytes - tuning.maxCommandBytes)
  const policy = snapshotPolicy({ ...location.policy, maxEveryBytes, scheduler, warn, ...(wiring.compactsAtOnce !== true && { waitMs }) })
  const hung = watchHungMachine(config)
  return {
    sinks: [
      wiring.plain?.aroundSnapshots(policy.sink) ?? policy.sink,
      lastRuns({ storage: () => observed.openStorage!, scheduler }),
      machine.sink,
      hung.sink,
    ],
    applied: machine,
    refused$,
    hung,
    storage: location.storage,
    readState: location.readState,
    snapshot: snapshots === undefined ? takesNone : (index, data) => policy.offer(index, data),
  }
}

const takesNone = (): never => {
  throw new InvalidOption('snapshots', 'is needed for taking any, on every server of the cluster')
}
