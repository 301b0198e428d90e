import { concatMap, exhaustMap, filter, from, ignoreElements, map, merge, type Observable, type SchedulerLike, throttleTime } from 'rxjs'
import type { SetAlarm } from '../../../../src/products/kv/alarmCommands.js'
import { anonymous } from '../../../../src/products/kv/command.js'
import { encodeRequest } from '../../../../src/products/kv/requestCodec.js'
import type { KvResult } from '../../../../src/products/kv/result.js'
import type { KvStore } from '../../../../src/products/kv/store.js'
import { versionOf } from '../../../../src/products/kv/versions.js'
import { present } from '../../../base/rx/present.js'
import type { Raft } from '../../../server/createRaft.js'
import type { Metrics } from '../../../server/metrics/metrics.js'

/** An alarm ends below this part of the quota. So it does not come and go with single writes. */
const endsBelow = 0.9

const alarmVersion = versionOf({ _tag: 'SetAlarm', server: '', stands: true })

/** The leader ends the alarm of a server that was silent for so long: that server must not stop the others. */
const lostAfterMs = 30_000

/** The shortest time between two snapshots that are taken because of an alarm. */
const snapshotEveryMs = 10_000

/** The metrics that an alarm depends on. */
export type DiskMetrics = Pick<Metrics, 'id' | 'role' | 'followers' | 'storageBytes' | 'snapshotBytes' | 'logBytes' | 'stateMachineVersion'>

/**
 * The bytes that a data directory needs until its next snapshot is there. That one is written beside the present one,
 * and is at most as large as the present one and the log after it.
 */
export const neededBytes = ({ storageBytes, snapshotBytes, logBytes }: DiskMetrics): number => storageBytes + snapshotBytes + logBytes

/**
 * The alarms that a server must set or end: its own, and as leader also those of servers that are lost or were removed.
 * None while a member may not know the command.
 */
export const dueAlarms = (metrics: DiskMetrics, alarms: ReadonlyArray<string>, quotaBytes: number): ReadonlyArray<SetAlarm> => {
  const { id, role, followers, stateMachineVersion } = metrics
  if (stateMachineVersion < alarmVersion) return []
  const stood = alarms.includes(id)
  const stands = neededBytes(metrics) > quotaBytes * (stood ? endsBelow : 1)
  const isLost = (server: string): boolean => (followers.find((follower) => follower.id === server)?.silentMs ?? Infinity) > lostAfterMs
  const lost = role === 'Leader' ? alarms.filter((server) => server !== id && isLost(server)) : []
  return [
    ...(stands === stood ? [] : [{ _tag: 'SetAlarm', server: id, stands } as const]),
    ...lost.map((server): SetAlarm => ({ _tag: 'SetAlarm', server, stands: false })),
  ]
}

export interface DiskAlarmsOptions {
  readonly raft: Pick<Raft<Uint8Array, KvResult>, 'metrics$' | 'state$' | 'propose'>
  readonly store: () => KvStore
  /** Frees the disk space of what was deleted. */
  readonly shrink: () => Observable<unknown>
  readonly scheduler: SchedulerLike
  readonly quotaBytes: number | null
  /** The bytes of other files that count for the quota. */
  readonly otherBytes: () => number
}

/**
 * Sets the alarm of this server when its data directory needs more than its quota, and ends it when there is space
 * again. Deletes free space only when a snapshot has replaced the log, so it takes snapshots while its alarm stands.
 * A store on disk defragments itself meanwhile. Emits nothing.
 *
 *   metrics$  --1--2--3--4--5---    1, 5: there is space; 2 to 4: there is none
 *   propose   -----S--------E---    S: the alarm stands, E: it ends
 *   shrink    --------s---------
 */
export const diskAlarms = ({ raft, store, shrink, scheduler, quotaBytes, otherBytes }: DiskAlarmsOptions): Observable<never> => {
  const withOthers = (metrics: Metrics): DiskMetrics =>
    quotaBytes === null ? metrics : { ...metrics, storageBytes: metrics.storageBytes + otherBytes() }
  // An incomplete snapshot would count twice.
  const disk$ = raft.metrics$.pipe(
    filter(() => {
      const { taking, receiving } = present(raft.state$)!.snapshots
      return taking === null && receiving === null
    }),
  )
  const setting$ = disk$.pipe(
    map((metrics) => dueAlarms(withOthers(metrics), store().alarms, quotaBytes ?? Infinity)),
    exhaustMap((due) => from(due).pipe(concatMap((command) => raft.propose(encodeRequest({ caller: anonymous, command })).progress$))),
  )
  const shrinking$ = disk$.pipe(
    filter(({ id, snapshotIndex }) => store().alarms.includes(id) && store().appliedIndex > snapshotIndex),
    throttleTime(snapshotEveryMs, scheduler),
    exhaustMap(shrink),
  )
  return merge(setting$, shrinking$).pipe(ignoreElements())
}
