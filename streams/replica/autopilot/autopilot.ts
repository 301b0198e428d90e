import {
  BehaviorSubject,
  combineLatest,
  concatMap,
  defer,
  endWith,
  ignoreElements,
  map,
  merge,
  type Observable,
  of,
  ReplaySubject,
  type SchedulerLike,
  Subject,
  switchMap,
  tap,
} from 'rxjs'
import { bootstrapText } from '../../../src/raft/autopilot/bootstrap.js'
import type { ClusterRecord } from '../../../src/raft/autopilot/clusterRecord.js'
import { conditionsOf, knownTolerance } from '../../../src/raft/autopilot/diagnosis.js'
import { absentVoters, statusOfMember } from '../../../src/raft/autopilot/discovery.js'
import { holdsElection } from '../../../src/raft/autopilot/hold.js'
import { isOnlyVoter } from '../../../src/raft/autopilot/otherHistories.js'
import { type Chance, chanceOfFounding } from '../../../src/raft/autopilot/permission.js'
import { missingSlicesAt } from '../../../src/raft/autopilot/secondService.js'
import { initialState, type Kept, startFrom } from '../../../src/raft/autopilot/start.js'
import { type AutopilotSettings, type AutopilotState, heals, type Sample } from '../../../src/raft/autopilot/state.js'
import { reachesAll } from '../../../src/raft/autopilot/tolerance.js'
import { type Condition, ranks } from '../../../src/raft/conditions.js'
import type { NodeId } from '../../../src/raft/ids.js'
import type { Server } from '../../../src/raft/state/server.js'
import { present } from '../../base/rx/present.js'
import type { Network } from '../../network/network.js'
import type { Conditions } from '../../server/life/conditions.js'
import type { ClusterRecordStorage } from '../../storage/clusterRecord.js'
import type { OpenStorage, Storage } from '../../storage/storage.js'
import { Events } from './events.js'
import { autopilotLoop, type Drivers } from './loop.js'
import type { PeerPort } from './peerPort.js'

export interface AutopilotOptions extends AutopilotSettings {
  readonly port: PeerPort
  /** It has an incarnation. A new one has no members. */
  readonly storage: Storage
  readonly record: ClusterRecordStorage
  readonly conditions: Conditions
  readonly scheduler: SchedulerLike
}

/** The server that the autopilot steers. */
export type SteeredRaft = Drivers['raft'] & {
  readonly state$: Observable<Server>
  readonly missingSlices?: (() => ReadonlyArray<string>) | undefined
  /** Brings the lag in its state up to date. */
  readonly lookAtLoop?: () => void
}

/**
 * Lets a Raft server bootstrap its cluster, join it and heal it (docs/production.md). It stands between the server and
 * its sinks: make the server from `network` and `storage`, and give it to `steer`. `src/raft/autopilot/step.ts`
 * decides.
 */
export class Autopilot {
  private readonly raft$ = new ReplaySubject<SteeredRaft>(1)
  private readonly start$ = new ReplaySubject<Kept>(1)
  private readonly permitted$ = new Subject<string>()
  private readonly held$ = new BehaviorSubject(false)
  /** True while the server must not stand. Give it to the server's wiring. */
  readonly isHeld$ = this.held$.asObservable()
  /** The state at this moment; null before the server has started. */
  private current: () => AutopilotState | null = () => null
  /** The state after the last step. Unlike `current`, it takes no look at the event loop. */
  private last: () => AutopilotState | null = () => null

  constructor(
    private readonly options: AutopilotOptions,
    readonly events: Events = new Events(options.scheduler),
  ) {}

  readonly storage: Storage = {
    open: () =>
      defer(() => this.options.storage.open()).pipe(
        concatMap((opened) => this.options.record.read().pipe(concatMap((record) => this.prepare(opened, record)))),
      ),
  }

  readonly network: Network = (message$, user) =>
    combineLatest([this.raft$, this.start$]).pipe(
      switchMap(([raft, start]) => {
        const { port, record, conditions, scheduler } = this.options
        const sample = (): Sample => {
          raft.lookAtLoop?.()
          return {
            now: scheduler.now(),
            server: present(raft.state$) ?? state$.value.server, // A server that has stopped has no state.
            address: port.address(),
            run: user?.run?.(),
            missingSlices: raft.missingSlices?.(),
            conditions: conditions.all,
          }
        }
        const state$: BehaviorSubject<AutopilotState> = new BehaviorSubject(initialState(start, sample()))
        this.current = () => ({ ...state$.value, ...sample() })
        this.last = () => state$.value
        conditions.follow(state$.pipe(map(missingSlicesAt)))
        const holding$ = state$.pipe(tap((state) => this.held$.next(holdsElection(state))))
        const drivers = { raft, port, record, scheduler, sample, events: this.events, permitted$: this.permitted$ }
        return merge(holding$.pipe(ignoreElements()), autopilotLoop(state$, drivers, message$, user))
      }),
    )

  /** The network opens when the server is given here and has started, in either order. */
  steer(raft: SteeredRaft): void {
    this.raft$.next(raft)
  }

  /** Permits a founding by the present founders, if they are all empty. The others learn that from its status. */
  found(): Chance {
    const state = this.current()
    const chance: Chance = state === null ? { _tag: 'Impossible', why: `${this.options.id} is starting` } : chanceOfFounding(state)
    if (chance._tag === 'Possible') this.permitted$.next(chance.clusterId)
    return chance
  }

  /** False if this replica leads, and knows that the voter is cut off from another one. */
  readonly reachesAll = (id: NodeId): boolean => {
    const state = this.current()
    return state === null || reachesAll(state, id)
  }

  absentVoters(): ReadonlyArray<NodeId> {
    const state = this.last()
    return state === null ? [] : absentVoters(state)
  }

  /** All conditions of this replica. */
  conditions(): ReadonlyArray<Condition> {
    const state = this.current()
    return state === null ? [{ _tag: 'Joining', message: `${this.options.id} is starting.` }] : conditionsOf(state)
  }

  /** True if that member has last said that it cannot lead. */
  isUnable(id: string): boolean {
    const state = this.current()
    return state !== null && statusOfMember(state, id)?.rank === ranks.unable
  }

  /** The number of further voters that may fail, as the leader has last said. 0 without a leader. */
  failureTolerance(): number {
    const state = this.current()
    return state === null ? 0 : knownTolerance(state)
  }

  /** The name that each founding, restore and recovery renews. Null until this replica has a cluster. */
  history(): string | null {
    return this.current()?.record.founding?.clusterId ?? null
  }

  get heals(): boolean {
    const state = this.current()
    return state !== null && heals(state)
  }

  private prepare(opened: OpenStorage, stored: ClusterRecord): Observable<OpenStorage> {
    const { log, alone, ...start } = startFrom(this.options, opened.recovered, stored)
    const prepared = log === opened.recovered.log ? opened : { ...opened, recovered: { ...opened.recovered, log } }
    this.held$.next(isOnlyVoter({ id: this.options.id, incarnation: opened.recovered.incarnation ?? null, log }))
    this.start$.next(start)
    if (alone === null) return of(prepared)
    this.events.report({ _tag: 'Founding', level: 'warn', message: bootstrapText(alone) })
    if (start.record === stored) return of(prepared)
    return this.options.record.write(start.record).pipe(ignoreElements(), endWith(prepared))
  }
}
