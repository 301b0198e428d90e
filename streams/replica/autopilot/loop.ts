import {
  type BehaviorSubject,
  catchError,
  concatMap,
  defer,
  distinctUntilChanged,
  endWith,
  filter,
  first,
  ignoreElements,
  map,
  merge,
  mergeMap,
  NEVER,
  type Observable,
  of,
  type SchedulerLike,
  Subject,
  switchMap,
  tap,
  throwError,
  timer,
} from 'rxjs'
import type { ClusterRecord } from '../../../src/raft/autopilot/clusterRecord.js'
import type { AutopilotEffect, AutopilotEvent } from '../../../src/raft/autopilot/events.js'
import type { Repair } from '../../../src/raft/autopilot/healing.js'
import { statedBy } from '../../../src/raft/autopilot/prospects.js'
import { type AutopilotState, isOfElection, joinsElections, openClusterId, type Sample } from '../../../src/raft/autopilot/state.js'
import type { Status } from '../../../src/raft/autopilot/status.js'
import { step } from '../../../src/raft/autopilot/step.js'
import type { Message } from '../../../src/raft/messages.js'
import type { Address } from '../../../src/raft/state/address.js'
import { changesOf } from '../../base/rx/hotInternals.js'
import { transitions } from '../../base/rx/transitions.js'
import { ofTag } from '../../loop/ofTag.js'
import type { NetworkError, NetworkEvent, NetworkUser } from '../../network/network.js'
import type { Raft } from '../../server/contract/raftServer.js'
import type { ClusterRecordStorage } from '../../storage/clusterRecord.js'
import type { Events } from './events.js'
import type { PeerPort } from './peerPort.js'

type Tagged = { readonly _tag: string }

/** The things on which the autopilot acts. */
export interface Drivers {
  readonly raft: {
    readonly leader$: Observable<string | null>
    readonly configuration$: Observable<unknown>
    readonly readIndex: () => Observable<Tagged>
    readonly changeMembership: Raft['changeMembership']
  }
  readonly port: PeerPort
  readonly record: Pick<ClusterRecordStorage, 'write'>
  readonly events: Pick<Events, 'report' | 'holds'>
  /** Emits the `clusterId` of each founding that an operator permits. */
  readonly permitted$: Observable<string>
  readonly scheduler: SchedulerLike
  readonly sample: () => Sample
}

/**
 * The autopilot as the network of its server: it runs while the server is subscribed, and its error stops the server.
 * Each new state goes to `state$`, before its effects are performed.
 *
 *   probed    --d 99ms ---------     d: by a replica with data
 *   disk      --- 99ms ^---!         the record of its cluster
 *   network   ^-- 99ms !             without a cluster
 *             --- 99ms ----^----     of that cluster
 */
export const autopilotLoop = (
  state$: BehaviorSubject<AutopilotState>,
  drivers: Drivers,
  message$: Observable<Message>,
  user?: NetworkUser,
): Observable<NetworkEvent> => {
  const { raft, port, events, scheduler, sample } = drivers
  const current = (): AutopilotState => ({ ...state$.value, ...sample() })
  const status = (): Status => statedBy(current())
  const probed$ = new Subject<AutopilotEvent>()
  const effect$ = new Subject<AutopilotEffect>()
  const on = <Tag extends AutopilotEffect['_tag']>(tag: Tag) => effect$.pipe(ofTag<AutopilotEffect, Tag>(tag))

  const event$: Observable<AutopilotEvent> = merge(
    on('ArmTimer').pipe(switchMap(({ afterMs }) => timer(afterMs, scheduler).pipe(map(() => timerFired)))),
    on('Persist').pipe(concatMap(({ record }) => persisting(drivers, record))),
    on('Probe').pipe(mergeMap(({ address }) => probing(drivers, address, status))),
    on('Read').pipe(mergeMap(() => reading(drivers))),
    on('Repair').pipe(mergeMap(({ repair }) => repairing(drivers, repair))),
    on('Stop').pipe(mergeMap(({ message }) => throwError((): unknown => ({ _tag: 'NetworkFailed', message }) satisfies NetworkError))),
    merge(raft.leader$, raft.configuration$).pipe(map(() => serverChanged)),
    drivers.permitted$.pipe(map((clusterId) => ({ _tag: 'Permitted', clusterId }) as const)),
    probed$,
  )
  const report$ = merge(
    on('Report').pipe(tap(({ event }) => events.report(event))),
    on('Warn').pipe(tap(({ event, afterMs }) => events.holds(event, afterMs))),
  )
  const step$ = event$.pipe(
    map((event) => [event, sample()] as const),
    transitions(step, () => state$.value),
    tap(([state, effects]) => {
      state$.next(state)
      for (const effect of effects) effect$.next(effect)
    }),
  )

  const answer = (other: Status): Status => {
    probed$.next({ _tag: 'Probed', status: other })
    return status()
  }
  const addresses$ = state$.pipe(changesOf(({ addresses }) => addresses))
  // An empty replica that is not a founder sends no message of an election.
  const sent$ = message$.pipe(filter((message) => !isOfElection(message) || joinsElections(current())))
  const received$ = state$.pipe(
    map(openClusterId),
    distinctUntilChanged(),
    switchMap((clusterId) => (clusterId === null ? NEVER : port.network(clusterId, addresses$, answer)(sent$, user))),
  )
  return merge(merge(report$, step$).pipe(ignoreElements()), received$)
}

const timerFired: AutopilotEvent = { _tag: 'TimerFired' }
const serverChanged: AutopilotEvent = { _tag: 'ServerChanged' }

const persisting = ({ record: storage }: Drivers, record: ClusterRecord): Observable<AutopilotEvent> =>
  storage.write(record).pipe(ignoreElements(), endWith({ _tag: 'Persisted', record } as const))

const probing = ({ port }: Drivers, address: Address, own: () => Status): Observable<AutopilotEvent> =>
  defer(() => port.probe(address, own)).pipe(
    first(),
    map((status) => ({ _tag: 'ProbeAnswered', address, status }) as const),
    catchError((error: unknown) => of({ _tag: 'ProbeFailed', address, why: (error as Error).message } as const)),
  )

const reading = ({ raft }: Drivers): Observable<AutopilotEvent> =>
  reaches(raft.readIndex(), 'Read').pipe(map((isServed) => ({ _tag: 'ReadEnded', isServed })))

const repairing = ({ raft }: Drivers, repair: Repair): Observable<AutopilotEvent> => {
  const add = (repair.change.add ?? []).map((member) => ({ ...member, learner: true }))
  const stage$ = raft.changeMembership({ ...repair.change, add }).progress$
  return reaches(stage$, 'Committed').pipe(map((isCommitted) => ({ _tag: 'RepairEnded', repair, isCommitted })))
}

/** Emits once: whether a call comes to that stage before it ends or fails. */
const reaches = (stage$: Observable<Tagged>, tag: 'Read' | 'Committed'): Observable<boolean> =>
  stage$.pipe(
    map(({ _tag }) => _tag === tag),
    first(Boolean, false),
    catchError(() => of(false)),
  )
