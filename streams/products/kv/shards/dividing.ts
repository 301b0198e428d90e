import { catchError, concat, EMPTY, exhaustMap, filter, ignoreElements, last, map, merge, mergeMap, type Observable, of } from 'rxjs'
import { Subject, tap, throttleTime, timer } from 'rxjs'
import { anonymous } from '../../../../src/products/kv/command.js'
import { divisionVersion, type GivingCommand } from '../../../../src/products/kv/division/commands.js'
import { maxPieceBytes, minPieceBytes } from '../../../../src/products/kv/division/giving.js'
import type { CallOffReason, Copying, Outgoing } from '../../../../src/products/kv/division/state.js'
import { hasKeysWith } from '../../../../src/products/kv/giveUp.js'
import { withPrefix } from '../../../../src/products/service/key.js'
import type { Part } from '../../../../src/products/kv/part.js'
import { stateAt } from '../../../../src/products/kv/past.js'
import { encodeRequest } from '../../../../src/products/kv/requestCodec.js'
import { isAnswer } from '../../../../src/products/kv/result.js'
import type { GiveUp } from '../../../../src/products/kv/shardCommands.js'
import type { KvStore } from '../../../../src/products/kv/store.js'
import { countingIn } from '../../../../src/products/kv/tree.js'
import { versionOf } from '../../../../src/products/kv/versions.js'
import { mapVersion } from '../../../../src/products/kv/shards/checks.js'
import { givenBy, isComplete } from '../../../../src/products/kv/shards/duties.js'
import { groupIn, type ShardMap } from '../../../../src/products/kv/shards/map.js'
import { type Report, reported } from '../../../../src/products/kv/shards/reports.js'
import { present } from '../../../base/rx/present.js'
import { duringLead } from '../../../server/life/whileLeading.js'
import type { Raft } from '../../../server/createRaft.js'
import { inTimeSlices } from '../../../stateMachine/inTimeSlices.js'
import { copier } from './copying.js'
import { sendingCopies } from './copyRequests.js'
import { later, type LeadingOptions } from './leading.js'
import { stepwise } from './stepwise.js'

export interface DividingOptions extends Omit<LeadingOptions, 'memberOf'> {
  /** The server of the map on this machine. */
  readonly mapRaft: Pick<Raft, 'ask' | 'stateMachineVersion$'>
}

/** After a step that may not succeed for long. */
const retryMs = 1_000
/** Between two reports of the progress. */
const progressMs = 1_000

/**
 * The leader of a group gives keys to the new groups in the map, one after another (docs/kv/shards.md#divide-a-store).
 * It finds each step in the store and the map, so a new leader goes on where the former one has stopped. Emits nothing.
 */
export const dividing = (options: DividingOptions): Observable<never> => {
  const { group, server, map$, report, mapRaft, maxCommandBytes, scheduler } = options
  const { raft } = server
  const [store, shards] = [(): KvStore => server.store(), (): ShardMap => present(map$)!]
  const version = (): number => present(raft.stateMachineVersion$) ?? 0
  const execute = (command: GivingCommand | GiveUp): Observable<boolean> =>
    raft.propose(encodeRequest({ caller: anonymous, command })).progress$.pipe(
      last(),
      map((event) => event._tag === 'Applied' && isAnswer(event.result)),
    )
  const slowly = (done$: Observable<boolean>): Observable<unknown> =>
    done$.pipe(mergeMap((isDone) => (isDone ? EMPTY : timer(retryMs, scheduler))))
  const callOff = ({ prefix, group }: Part, reason: CallOffReason) => slowly(execute({ _tag: 'CallOffDivision', prefix, group, reason }))
  const { copy, finish } = copier({ ...options, store, shards, execute, send: sendingCopies(mapRaft, scheduler) })
  const progress$ = new Subject<Report>()

  const copyAll = (copying: Copying): Observable<unknown> => {
    const { prefix, group, revision } = copying
    const known = groupIn(shards(), group)?.copy?.of ?? 0
    const range = withPrefix(prefix)
    const count$ = known > 0 ? of(known) : inTimeSlices(scheduler, () => countingIn(stateAt(store(), revision, range), range))
    const positions$ = copy(copying, () => whyEnd(shards(), store(), group) === null)
    // The old group may stop meanwhile, or restore a snapshot: then its former store cannot be read.
    return count$.pipe(
      mergeMap((of) => positions$.pipe(tap(({ keys }) => progress$.next({ _tag: 'Copying', group, keys, of })))),
      catchError(() => timer(retryMs, scheduler)),
    )
  }

  const goOn = (outgoing: Outgoing): Observable<unknown> | null => {
    const { prefix, group } = outgoing
    const one = groupIn(shards(), group)
    if (outgoing._tag === 'Copying') {
      const reason = whyEnd(shards(), store(), group)
      return reason === null ? copyAll(outgoing) : callOff(outgoing, reason)
    }
    if (outgoing._tag === 'Switched' && one?.keys === 'Wanted')
      return finish(outgoing).pipe(mergeMap(() => report({ _tag: 'Given', group })))
    const isSafe = outgoing._tag === 'Deleting' || (one?.keys === 'Held' && isComplete(one))
    return isSafe ? execute({ _tag: 'DeleteCopy', prefix, group }) : null
  }

  /** Until all servers know divisions, only a prefix without keys can leave. */
  const giveUp = (command: GiveUp): Observable<boolean> =>
    inTimeSlices(scheduler, () => hasKeysWith(store(), command.prefix)).pipe(
      mergeMap((hasKeys) => (hasKeys || version() < versionOf(command) ? of(false) : execute(command))),
    )

  const begin = (): Observable<unknown> | null => {
    const wanted = givenBy(shards(), group)
    const unwanted = shards().groups.find((one) => one.parent === group && one.keys === 'Wanted' && one.copy?.isUnwanted === true)
    if (version() < divisionVersion || present(mapRaft.stateMachineVersion$)! < mapVersion)
      return wanted.length === 0 ? null : concat(...wanted.map((one) => slowly(giveUp(one))))
    if (unwanted !== undefined) return callOff(unwanted, 'Asked')
    const [first] = wanted
    if (first === undefined) return null
    if (groupIn(shards(), first.group)?.copy === undefined) return report({ _tag: 'Copying', group: first.group, keys: 0, of: 0 })
    return slowly(execute(startOf(first, store(), maxCommandBytes)))
  }

  const next = (): Observable<unknown> | null => {
    if (present(map$) === null) return null
    const { outgoing } = store().divisions
    const lost = version() >= divisionVersion ? lostSwitch(shards(), store(), group) : undefined
    if (lost !== undefined) return slowly(execute({ _tag: 'ConcedeKeys', prefix: lost.prefix, group: lost.group }))
    // Writes wait for the rest, so it does not wait for the map.
    const step$ = outgoing && goOn(outgoing)
    const reports = step$ === null ? reportsOf(store()).filter((one) => reported(shards(), one) !== shards()) : []
    return step$ ?? (reports.length > 0 ? merge(...reports.map(report)) : outgoing === null ? begin() : null)
  }

  const changed$ = merge(later(map$), later(server.store$.pipe(map(({ divisions, shard }) => divisions.outgoing?._tag ?? shard))))
  return duringLead(raft.role$, merge(reporting(progress$, options), stepwise(next, changed$, scheduler)))
}

/** Reports some of the progress. The copy does not wait for that, because the map may have no majority. */
const reporting = (progress$: Observable<Report>, { map$, report, scheduler }: DividingOptions): Observable<never> =>
  progress$.pipe(
    filter((one) => reported(present(map$)!, one) !== present(map$)),
    throttleTime(progressMs, scheduler, { leading: true, trailing: true }),
    exhaustMap(report),
    ignoreElements(),
  )

/** The history may grow to so many times its limit during a division, and by so many bytes at most. */
const holdFactor = 4
const maxHoldBytes = 2 ** 32

const startOf = ({ prefix, group }: Part, { limits }: KvStore, maxCommandBytes: number): GivingCommand => ({
  _tag: 'StartDivision',
  prefix,
  group,
  pieceBytes: Math.max(minPieceBytes, Math.min(maxPieceBytes, Math.floor(maxCommandBytes / 2))),
  holdBytes: Math.min(maxHoldBytes, holdFactor * limits.maxHistoryBytes),
})

/** Why the division that makes a group has to be called off; null if it goes on. */
const whyEnd = (shards: ShardMap, { alarms }: KvStore, group: number): CallOffReason | null => {
  const one = groupIn(shards, group)
  if (one === undefined ? group < shards.nextGroup : one.copy?.isUnwanted === true) return 'Asked'
  return alarms.length > 0 ? 'DiskAlarm' : null
}

/**
 * A group that serves keys which this store has not given away, as after its recovery. A store that is behind looks so
 * too.
 */
const lostSwitch = ({ groups }: ShardMap, { historyId, shard, divisions: { outgoing } }: KvStore, parent: number): Part | undefined =>
  groups.find(
    (one) =>
      historyId !== null &&
      one.parent === parent &&
      one.keys !== 'Wanted' &&
      (outgoing ?? one).group === one.group &&
      !shard.given.some(({ group }) => group === one.group),
  )

/** The divisions that have ended in this store. */
const reportsOf = ({ shard, divisions: { outgoing, calledOff } }: KvStore): ReadonlyArray<Report> => [
  ...calledOff.map(({ group, reason }): Report => ({ _tag: 'CalledOff', group, reason })),
  ...shard.given.flatMap(({ group }): ReadonlyArray<Report> =>
    group === outgoing?.group
      ? []
      : [
          { _tag: 'Given', group },
          { _tag: 'Deleted', group },
        ],
  ),
]
