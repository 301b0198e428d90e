import { filter, map, merge, type Observable, type SchedulerLike, skipWhile, switchMap, take, throttleTime } from 'rxjs'
import { inMiB, stateIsFull } from '../../../src/store/values/size.js'
import { wallNowOf } from '../../base/time/clock.js'
import type { Raft } from '../../raft/server/raftServer.js'
import type { Reducing } from '../../../src/store/reduce/reducing.js'
import type { ReplicaState } from '../../../src/store/log/replica.js'
import type { Heap } from '../../../src/store/log/heap.js'

/* The warnings of a store about its own size and speed. */

/** The limit of a store whose program names none. */
export const firstLimitOf = (heap: Heap | undefined): number => Math.min(512 << 20, heap?.maxStateBytes ?? Infinity)

/** Leaves out the entries that a restart replays, which say nothing about today. */
export const afterReplay = (raft: Pick<Raft, 'state$'>, replica$: Observable<ReplicaState>): Observable<ReplicaState> =>
  raft.state$.pipe(
    take(1),
    switchMap(({ log }) => replica$.pipe(skipWhile(({ appliedIndex }) => appliedIndex <= log.lastIndex))),
  )

const nearlyFull = 0.8
const repeatMs = 600_000

/** Emits a warning before the state reaches its limit or fills the heap, and when commands are refused. */
export const sizeWarnings = (
  raft: Pick<Raft, 'state$'>,
  store$: Observable<ReplicaState>,
  heap: Heap | undefined,
  scheduler: SchedulerLike,
): Observable<string> => {
  const replica$ = afterReplay(raft, store$)
  const when = (isSo: (replica: ReplicaState) => boolean, say: (replica: ReplicaState) => string): Observable<string> =>
    replica$.pipe(filter(isSo), throttleTime(repeatMs, scheduler), map(say))
  return merge(
    when(
      ({ stateBytes, maxStateBytes }) => stateBytes >= nearlyFull * (maxStateBytes ?? Infinity),
      ({ stateBytes, maxStateBytes }) =>
        `The state has ${inMiB(stateBytes)}, and maxStateBytes is ${inMiB(maxStateBytes!)}: delete something, or raise that option.`,
    ),
    when(
      ({ changes }) => changes.some(({ problem }) => problem === stateIsFull),
      ({ stateBytes, maxStateBytes }) =>
        `Commands are refused that add too much. The state has ${inMiB(stateBytes)} of ${inMiB(maxStateBytes!)} (maxStateBytes).`,
    ),
    when(
      ({ stateBytes }) => stateBytes > (heap?.maxStateBytes ?? Infinity),
      ({ stateBytes }) => heap!.warningAt(stateBytes),
    ),
  )
}

/** A reducer is slow if each of its last runs took `slowMs`, and together they took an election timeout. */
const [slowMs, slowTogetherMs] = [15, 300]

/** `reducing.reduce`, with a warning for each reducer that is slow. */
export const timed = ({ reduce }: Reducing, scheduler: SchedulerLike, onTrouble: (warning: string) => void): Reducing['reduce'] => {
  const now = wallNowOf(scheduler)
  /** By the type of the command. Infinity: it was reported. */
  const slowRunsMs = new Map<string, number>()
  return (state, command, ...terms) => {
    const begunAt = now()
    const reduced = reduce(state, command, ...terms)
    const [ms, before] = [now() - begunAt, slowRunsMs.get(command.type) ?? 0]
    if (before === Infinity) return reduced
    const together = ms < slowMs ? 0 : before + ms
    // One run alone may have waited for a processor.
    const isSlow = before > 0 && together >= slowTogetherMs
    slowRunsMs.set(command.type, isSlow ? Infinity : together)
    if (isSlow) onTrouble(slowReducer(command.type, ms))
    return reduced
  }
}

const slowReducer = (type: string, ms: number): string =>
  `The reducer ${type} takes ${Math.round(ms)} ms, and its server does nothing else meanwhile. A command costs as much as the records ` +
  'and lists that it changes are long, and as many rows as it uses. Keep a large collection in a table, and find its rows with an index ' +
  '(docs/tables.md).'
