import {
  concat,
  defer,
  from,
  ignoreElements,
  map,
  merge,
  mergeMap,
  Observable,
  type ObservableInput,
  of,
  type SchedulerLike,
  type Subscription,
} from 'rxjs'
import { type LogIndex, logIndex, type SnapshotRef } from '../../src/raft/ids.js'
import type { Server } from '../../src/raft/state/server.js'
import { isWhole } from '../../src/options/checks.js'
import { kindOf } from '../../src/options/kind.js'
import { givenAway } from '../base/givenAway.js'
import { givingUp, type RunningStorage, withoutRecovered } from '../storage/runningStorage.js'
import type { OpenStorage, Snapshot, Storage } from '../storage/storage.js'
import type { AppliedCommand, DurableStateMachine, OpenStateMachine } from './durableStateMachine.js'
import { checkingHistory, founderCheck } from './foreignState.js'
import { keptElsewhere, KeptSnapshots } from './keptSnapshots.js'
import { type OneAtATime, oneAtATime } from './oneAtATime.js'
import { type Applied, type ApplyMsg, hadBefore, type StateMachine, stateMachineFailed } from './stateMachine.js'
import { wholeState } from './wholeState.js'

/** The parts of a server that a durable state machine stands behind. */
export interface DurableParts<C, R> {
  /** The storage. The state is open while it is. */
  readonly storage: Storage
  readonly stateMachine: StateMachine<C, R>
  /** Says that the state is on disk. */
  readonly take: (lastApplied: LogIndex) => Observable<Snapshot>
  /** Has the state machine take over a snapshot, unless it has that state already. */
  readonly readSnapshot: (ref: SnapshotRef, size: number, index: LogIndex) => ObservableInput<Uint8Array>
  /** Reads the present state, which has all commands up to `least`. */
  readonly readState: (least: LogIndex) => Observable<Snapshot>
}

const noBytes = new Uint8Array(0)

/** Makes the parts of a server that know nothing of a state on disk, from a state machine that keeps one. */
export const durableParts = <C, R>(
  storage: Storage,
  machine: DurableStateMachine<C, R>,
  server$: Observable<Server>,
  scheduler: SchedulerLike,
): DurableParts<C, R> => {
  let state: OpenStateMachine<C, R>
  let snapshots: KeptSnapshots
  const exclusive = oneAtATime()
  const appliedIndex = (): LogIndex => state.applied()?.index ?? logIndex(0)

  /** The stream stays subscribed to, so no closure in it may name `opened`, which has the first log. */
  const openState = (opened: OpenStorage): Observable<OpenStorage> => {
    const takeOpened = givenAway(opened)
    return from(machine.open(opened.path)).pipe(map((itsState) => join(takeOpened(), itsState)))
  }

  const join = (opened: OpenStorage, itsState: OpenStateMachine<C, R>): OpenStorage => {
    const found = itsState.applied() ?? null
    checkApplied(found)
    const checkFounder = founderCheck(found, opened)
    checkFounder()
    state = itsState
    snapshots = new KeptSnapshots(opened.snapshots, opened.recovered, () => state.read())
    const stateBytes = (): number => itsState.sizeBytes?.() ?? 0
    return { recovered: opened.recovered, ...withState(withoutRecovered(opened), snapshots, checkFounder, stateBytes) }
  }

  const readSnapshot = (ref: SnapshotRef, size: number, index: LogIndex): Observable<Uint8Array> => {
    if (appliedIndex() >= index) return of(noBytes)
    return snapshots.isKeptElsewhere(ref).pipe(
      mergeMap((isElsewhere) => {
        if (isElsewhere) throw stateIsOlder(appliedIndex(), index)
        return concat(exclusive(() => state.replace(snapshots.pieces({ ref, size }))).pipe(ignoreElements()), of(noBytes))
      }),
    )
  }

  return {
    storage: { open: () => from(storage.open()).pipe(mergeMap(openState)) },
    stateMachine: (apply$) => {
      const last = state.applied() ?? null
      const applied$ = applying(apply$, () => state, exclusive, scheduler)
      return last === null ? applied$ : merge(checkingHistory(last, server$), applied$)
    },
    take: (lastApplied) => takeOf(state, lastApplied),
    readSnapshot,
    readState: (least) => wholeState(state, least, exclusive, scheduler),
  }
}

/** Without its index a state would get all commands a second time. */
const checkApplied = (applied: Partial<AppliedCommand> | null): void => {
  if (applied !== null && !isWhole(applied.index)) throw noIndex(applied)
}

/** Makes the snapshot of a state that is on disk by itself. */
export const takeOf = (state: OpenStateMachine<never>, lastApplied: LogIndex): Observable<Snapshot> =>
  defer(() => {
    const index = logIndex(Math.min(lastApplied, state.applied()?.index ?? 0))
    return concat(from(state.sync()).pipe(ignoreElements()), of({ index, data: keptElsewhere }))
  })

const withState = (
  opened: RunningStorage,
  snapshots: KeptSnapshots,
  checkFounder: () => void,
  stateBytes: () => number,
): RunningStorage => ({
  ...(opened.directory !== undefined && { directory: opened.directory }),
  write: (batch) =>
    defer(() => {
      checkFounder()
      return opened.write(batch)
    }),
  snapshots,
  ...(opened.run !== undefined && { run: () => opened.run!() }),
  ...(opened.remember !== undefined && { remember: (runs) => opened.remember!(runs) }),
  [givingUp]: opened[givingUp],
  close: () => opened.close(),
  sizeBytes: () => opened.sizeBytes() + stateBytes(),
})

/**
 * Gives the state machine the commands that it does not have, as one batch a turn.
 *
 *   apply$   (1234)---56-----     the state has 1 and 2
 *   apply    -----(34)---(56)     the next call comes when the last one has completed
 *   Applied  -----(1234)-(56)
 */
const applying = <C, R>(
  apply$: Observable<ApplyMsg<C>>,
  state: () => OpenStateMachine<C, R>,
  exclusive: OneAtATime,
  scheduler: SchedulerLike,
): Observable<Applied<R>> =>
  new Observable((subscriber) => {
    /** The core bounds it: it never gives more than `maxApplying` commands. */
    let waiting: ApplyMsg<C>[] = []
    let busy = false
    let turn: Subscription | undefined

    const work = (): void => {
      turn = undefined
      const batch = waiting
      waiting = []
      const last = state().applied()
      const had = batch.filter(({ index }) => index <= (last?.index ?? 0))
      for (const { index } of had) subscriber.next({ index, result: hadBefore as R })
      const commands = batch.slice(had.length)
      if (commands.length === 0) return
      busy = true
      let results: ReadonlyArray<R> = []
      subscriber.add(
        exclusive(() => state().apply(commands)).subscribe({
          next: (all) => (results = all),
          error: (error: unknown) => subscriber.error(error),
          complete: () => {
            if (!Array.isArray(results as unknown)) return subscriber.error(noArray(results))
            if (results.length !== commands.length) return subscriber.error(notEachAnswered(commands.length, results.length))
            busy = false
            for (const [i, { index }] of commands.entries()) subscriber.next({ index, result: results[i]! })
            schedule()
          },
        }),
      )
    }
    const schedule = (): void => {
      if (!busy && waiting.length > 0) turn ??= scheduler.schedule(work)
    }
    subscriber.add(() => turn?.unsubscribe())
    subscriber.add(
      apply$.subscribe((msg) => {
        waiting.push(msg)
        schedule()
      }),
    )
  })

const stateIsOlder = (applied: LogIndex, index: LogIndex): unknown =>
  stateMachineFailed(
    `The state ends with command ${applied}, and the log begins after ${index}: files of the state machine are missing, or are an older copy. Put them back, or give this server a new disk: for a store, \`rxraft repair\` does that.`,
  )

const noIndex = (applied: unknown): unknown =>
  stateMachineFailed(`The state machine's \`applied\` must return null or { index, term }, not ${kindOf(applied)} without such an index.`)

const noArray = (results: unknown): unknown =>
  stateMachineFailed(`The state machine's \`apply\` must emit an array with a result for each command, not ${kindOf(results)}.`)

const notEachAnswered = (commands: number, results: number): unknown =>
  stateMachineFailed(`The state machine gave ${results} results for ${commands} commands: it must give one for each.`)
