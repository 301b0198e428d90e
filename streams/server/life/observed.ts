import type { Observable, SchedulerLike } from 'rxjs'
import { type Configuration } from '../../../src/raft/state/configuration.js'
import type { Run } from '../../../src/raft/state/runs.js'
import { leads, type Server } from '../../../src/raft/state/server.js'
import { newestVersion } from '../../../src/raft/state/version.js'
import type { Inspection } from '../../loop/run.js'
import type { NetworkUser, Rejected } from '../../network/network.js'
import { changesOf, Hot } from '../../base/rx/hotInternals.js'
import type { RunningStorage } from '../../storage/runningStorage.js'
import { LeaderWork } from './leaderWork.js'
import { counting } from '../metrics/metrics.js'
import { ServerStates } from './majorChanges.js'
import { RefusedCopies } from './refusedCopies.js'

/** The facts that the other servers get with each run. */
type Known = Pick<Run, 'version' | 'stateMachineVersion' | 'answers'>

/** The run as it is sent to the other servers. Each field by name: a spread costs many times as much. */
const withKnown = ({ number, nonce, found, written }: Run, { version, stateMachineVersion, answers }: Required<Known>): Run =>
  answers
    ? { number, nonce, found, written, version, stateMachineVersion, answers }
    : { number, nonce, found, written, version, stateMachineVersion }

/** The state, the storage, the refusals and the steps of a server. It is made before the parts that read them. */
export class Observed {
  /** Null until `start()` has opened the storage. */
  openStorage: RunningStorage | null = null
  readonly rejected$ = new Hot<Rejected>()
  readonly inspect$ = new Hot<Inspection>()
  readonly configuration$: Observable<Configuration>
  readonly lastRuns$: Observable<Server['lastRuns']>
  readonly counters = counting()
  readonly copies: RefusedCopies

  /** `group` is the number of its group. */
  constructor(
    scheduler: Pick<SchedulerLike, 'now'>,
    readonly group = 0,
    readonly state$ = new ServerStates(),
    readonly work = new LeaderWork(),
  ) {
    this.copies = new RefusedCopies(scheduler)
    this.configuration$ = state$.major$.pipe(changesOf(({ log }) => log.configuration))
    this.lastRuns$ = state$.major$.pipe(changesOf(({ lastRuns }) => lastRuns))
  }

  /** The facts that the network needs. */
  user({ incarnation, settings }: Server, constants: Readonly<Record<string, number>>, answers: boolean): NetworkUser {
    const { configuration$, lastRuns$ } = this
    const disk = this.openStorage!
    const announced = { version: newestVersion, stateMachineVersion: settings.stateMachineVersion, answers }
    const directory = disk.directory === undefined ? {} : { directory: disk.directory }
    const known = { incarnation, ...directory, configuration$, lastRuns$, constants }
    return disk.run === undefined ? known : { ...known, run: () => withKnown(disk.run!(), announced) }
  }

  readonly onStep = (inspection: Inspection): void => {
    this.counters.watch(inspection)
    if (inspection.before !== inspection.after) this.state$.next(inspection.after)
    if (!leads(inspection.after)) this.work.stepDown()
    if (this.inspect$.observed) this.inspect$.next(inspection)
  }

  readonly onRejected = (what: Rejected): void => {
    this.counters.rejected()
    this.copies.note(what)
    this.rejected$.next(what)
  }
}
