import { EMPTY, filter, map, merge, type Observable, type SchedulerLike, skipWhile, switchMap, take, throttleTime, timer } from 'rxjs'
import { inMiB, stateIsFull } from '../../../../src/values/size.js'
import { changesOf } from '../../../base/rx/hotInternals.js'
import { wallNowOf } from '../../../base/time/clock.js'
import type { Raft } from '../../../server/contract/raftServer.js'
import type { RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'
import type { ReplicaState } from '../../../../src/products/store/log/replica.js'
import { codeSkewWarning, pendingSkew } from '../../../../src/products/store/log/former/codeSkew.js'
import { blockingMs } from '../../../../src/products/store/log/attempts.js'
import type { Heap } from '../../../../src/products/store/log/heap.js'
import { majorStoreChanges } from './majorChanges.js'

/* The warnings of a store about its own state, size and speed. */

/** The limit of a store whose program names none. */
export const defaultStateLimit = (heap: Heap | undefined): number => Math.min(512 << 20, heap?.maxStateBytes ?? Infinity)

/** Leaves out the entries that a restart replays, which say nothing about today. */
export const afterReplay = (raft: Pick<Raft, 'state$'>, replica$: Observable<ReplicaState>): Observable<ReplicaState> =>
  raft.state$.pipe(
    take(1),
    map(({ log }) => log.lastIndex), // `switchMap` keeps its value, and a state would keep its log.
    switchMap((lastIndex) => replica$.pipe(skipWhile(({ appliedIndex }) => appliedIndex <= lastIndex))),
  )

/** Emits a warning, and again each minute, if this replica keeps the log in a former format. */
export const codeSkewWarnings = (store$: Observable<ReplicaState>, scheduler: SchedulerLike): Observable<string> =>
  majorStoreChanges(store$).pipe(
    changesOf(pendingSkew),
    switchMap((found) => (found === null ? EMPTY : timer(0, 60_000, scheduler).pipe(map(() => codeSkewWarning(found))))),
  )

const nearlyFull = 0.8
const repeatMs = 600_000

/**
 * Emits a warning before the state reaches its limit or fills the heap, and when commands are refused or do not fit.
 */
export const sizeWarnings = (
  raft: Pick<Raft, 'state$'>,
  store$: Observable<ReplicaState>,
  heap: Heap | undefined,
  scheduler: SchedulerLike,
): Observable<string> => {
  const when = (isSo: (replica: ReplicaState) => boolean, say: (replica: ReplicaState) => string): Observable<string> =>
    afterReplay(raft, store$.pipe(filter(isSo))).pipe(throttleTime(repeatMs, scheduler), map(say))
  const mismatch$ = majorStoreChanges(store$).pipe(
    changesOf(({ mismatch }) => mismatch),
    filter((mismatch) => mismatch !== null),
    map(
      ({ type, index }) =>
        `A change of ${type} (entry ${index}) does not fit the state of this server, so it serves nothing (docs/troubleshooting.md, "Outvoted").`,
    ),
  )
  return merge(
    mismatch$,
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
const slowMs = 15
const slowTogetherMs = 300

export interface TimedReducer {
  /** `rootReducer.reduce`, with a warning for each reducer that is slow. */
  readonly reduce: RootReducer['reduce']
  /** True if the last run of this reducer here has blocked its server. */
  readonly isSlow: (type: string) => boolean
}

export const timeReducers = (
  reduce: RootReducer['reduce'],
  scheduler: SchedulerLike,
  onTrouble: (warning: string) => void,
  onRun: (ms: number) => void,
): TimedReducer => {
  const now = wallNowOf(scheduler)
  /** By the type of the command. Infinity: it was reported. */
  const slowRunsMs = new Map<string, number>()
  const blocking = new Set<string>()
  const recordRun = (type: string, ms: number): void => {
    onRun(ms)
    if (ms >= blockingMs) blocking.add(type)
    else blocking.delete(type)
    const before = slowRunsMs.get(type) ?? 0
    if (before === Infinity) return
    const together = ms < slowMs ? 0 : before + ms
    // One run alone may have waited for a processor.
    const isSlow = before > 0 && together >= slowTogetherMs
    slowRunsMs.set(type, isSlow ? Infinity : together)
    if (isSlow) onTrouble(slowReducer(type, ms))
  }
  return {
    isSlow: (type) => blocking.has(type),
    reduce: (state, command, ...rest) => {
      const begunAt = now()
      const reduced = reduce(state, command, ...rest)
      recordRun(command.type, now() - begunAt)
      return reduced
    },
  }
}

const slowReducer = (type: string, ms: number): string =>
  `The reducer ${type} takes ${Math.round(ms)} ms, and its server does nothing else meanwhile. A command costs as much as the records ` +
  'and lists that it changes are long, and as many rows as it uses. Keep a large collection in a table, and find its rows with an index ' +
  '(docs/tables.md).'
