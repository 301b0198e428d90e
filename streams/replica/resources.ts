import { BehaviorSubject, type Observable, type SchedulerLike, Subject } from 'rxjs'
import type { NodeId } from '../../src/raft/ids.js'
import { type Signal, signalIn } from '../base/abort.js'
import { clockOf, defaultClock } from '../base/time/defaultClock.js'
import { Events } from './autopilot/events.js'
import type { AdmitAdmin } from '../network/tcp/options.js'
import { Conditions } from '../server/life/conditions.js'
import { LagWatch } from '../server/life/lagWatch.js'
import { ServerStates } from '../server/life/majorChanges.js'
import type { SharedWiring } from '../server/contract/wiring.js'
import type { Notify } from '../storage/disk/notice.js'
import { forDatabase, rewording } from './advice.js'
import { checkMessageLimit } from './messageLimit.js'
import { type ReplicaOptions, type ResolvedReplica, resolvedReplica } from './options.js'
import { notifying, automaticRuntime, type Platform } from './diskAndPort.js'

/** What is made before the server: a disk, a port, an autopilot and its events. Nothing is open yet. */
export interface ReplicaResources extends ReturnType<typeof automaticRuntime> {
  readonly id: NodeId
  readonly options: ResolvedReplica
  /** Aborts the opening. */
  readonly signal: Signal | undefined
  readonly platform: Platform
  readonly scheduler: SchedulerLike
  readonly events: Events
  readonly wiring: Required<Omit<SharedWiring, 'compactsAtOnce'>>
  /** Emits when the log or Raft's snapshot begins to wait for space. */
  readonly diskFull$: Observable<void>
  /** The port gives each connection of the command line to the last value. `openReplica` sets it before the start. */
  readonly admin$: BehaviorSubject<AdmitAdmin | null>
}

/** Throws `InvalidOption`. */
export const createResources = (platform: Platform, given: ReplicaOptions): ReplicaResources => {
  const options = resolvedReplica(given)
  checkMessageLimit(options)
  const { id, scheduler = defaultClock } = options
  const signal = signalIn({ signal: options.signal })
  const events = new Events(scheduler)
  const conditions = new Conditions()
  const diskFull$ = new Subject<void>()
  const notify: Notify = (notice) => {
    notifying(events, conditions)(notice)
    if (notice._tag === 'Full') diskFull$.next()
  }
  const admin$ = new BehaviorSubject<AdmitAdmin | null>(null)
  const admitAdmin: AdmitAdmin = (socket, mayBe) => admin$.value!(socket, mayBe)
  const state$ = new ServerStates()
  const warn = events.notice
  const absentVoters = (): ReadonlyArray<NodeId> => runtime.autopilot.absentVoters()
  const lags = new LagWatch({ id, server: () => state$.current, absentVoters, scheduler: clockOf(scheduler), warn })
  const hooks = { admitAdmin, slackMs: lags.slackMs }
  const runtime = automaticRuntime(options, events, conditions, { ...platform, disk: { notify, ...platform.disk }, ...hooks })
  platform.takeFound?.(() => runtime.autopilot.found())
  const { isHeld$, reachesAll } = runtime.autopilot
  const ofReplica = rewording(runtime.autopilot)
  const reword: typeof ofReplica = options.storage === undefined ? ofReplica : (rejected) => forDatabase(ofReplica(rejected))
  const wiring = { state$, conditions, lags, warn, reword, standsAtOnce: true, isHeld$, reachesAll }
  return { ...runtime, id, options, signal, platform, scheduler, events, wiring, diskFull$, admin$ }
}
