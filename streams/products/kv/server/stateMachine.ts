import { type BehaviorSubject, catchError, merge, type Observable, scheduled, type SchedulerLike, Subject, tap } from 'rxjs'
import { applying } from '../../../../src/products/kv/apply.js'
import type { KvLimits } from '../../../../src/products/kv/limits.js'
import { blocksLayout, imagePieces } from '../../../../src/products/kv/packed/imageWriting.js'
import { needsPacking, packing } from '../../../../src/products/kv/packed/packing.js'
import type { KvResult } from '../../../../src/products/kv/result.js'
import { emptyStore, type KvStore } from '../../../../src/products/kv/store.js'
import { InvariantViolation } from '../../../../src/raft/error.js'
import { type StateMachine, stateMachineFailed } from '../../../stateMachine/stateMachine.js'
import { fn, optional, scheduler as isScheduler, whole } from '../../../../src/options/checks.js'
import { checked } from '../../../../src/options/given.js'
import { wallNowOf } from '../../../base/time/clock.js'
import { defaultClock } from '../../../server/options/options.js'
import type { Snapshot } from '../../../storage/storage.js'
import { kvLimits } from './limits.js'
import { timeSlicedMachine, type TimeSlicedMachineOptions } from '../../../stateMachine/timeSlicedMachine.js'
import { streamedSnapshot } from '../../../stateMachine/snapshotInPieces.js'
import { ReplayTime } from './shortReplay.js'
import { type KvState, type KvStateOptions } from './state.js'
import { inPieces, snapshotOf, storeOf, streamedSnapshotOf } from './storeSnapshots.js'

/** The options of `kvStateMachine`. */
export interface KvStateMachineOptions {
  /**
   * The limits that you want to change. They must be the same on every server of the cluster. Default: the value
   * that `KvLimits` gives for each.
   */
  readonly limits?: Partial<KvLimits>
  /** The clock for its timers. Default: real time. */
  readonly scheduler?: SchedulerLike
  /** The most commands that are applied before other work gets a turn. Default 512, a few milliseconds of work. */
  readonly maxAppliesPerSlice?: number
}

/**
 * The store as a state machine, and the parts that its server needs.
 *
 * @example
 * const { stateMachine, store$, take, check }: KvStateMachine = kvStateMachine({ scheduler })
 * createRaft({ id: 'n1', network, storage, stateMachine, snapshots: { take, check } })
 * store$.subscribe(({ revision }) => console.log(revision))
 */
export interface KvStateMachine {
  /**
   * For `createRaft`, and for one server only. Commands are encoded by `encodeRequest`.
   */
  readonly stateMachine: StateMachine<Uint8Array, KvResult>
  /**
   * The present store. It includes every command that was answered. After a snapshot from a leader it is the restored
   * one.
   */
  readonly store$: BehaviorSubject<KvStore>
  /**
   * For the option `snapshots` of `createRaft`: the present store, in time slices. Emits nothing if a snapshot holds
   * all of it already.
   */
  readonly take: () => Observable<Snapshot>
  /**
   * For the option `snapshots` of `createRaft`: reads a snapshot in time slices and drops the result. Fails if the
   * snapshot holds no valid store.
   */
  readonly check: (snapshot: Snapshot) => Observable<unknown>
  /**
   * True while a snapshot is being read. Raft counts its commands as applied already, and the store is still an older
   * one. So a linearizable read must wait.
   */
  readonly isRestoring: () => boolean
}

/**
 * The key/value store as a state machine. It applies the commands of one turn in the next, in time slices. All commands
 * of a time slice share one copy of the store, because a copy for each would cost more. It reads a snapshot in time
 * slices too; commands wait for that. Throws `InvalidOption`.
 *
 * @example
 * const { stateMachine } = kvStateMachine({ scheduler })
 * createRaft({ id: 'n1', network, storage, stateMachine })
 */
export const kvStateMachine = (options: KvStateMachineOptions = {}): KvStateMachine => timeSlicedMachine(partsOf(options))

/**
 * The default `state` of a server. Its large snapshots are images, and are streamed. It measures how long a restart
 * would replay.
 */
export const stateInMemory: KvState = ({ writesImage = () => false, ...options }) => {
  const parts = partsOf(options)
  const replay = new ReplayTime(wallNowOf(options.scheduler))
  /** The store of a leader's snapshot, from its check until it is restored. So it is read once. */
  let verified: { readonly name: string; readonly store: KvStore } | null = null
  /** An image that cannot be written stops the server, also if `shrink` has asked for it. */
  const failure$ = new Subject<never>()
  const write = (store: KvStore): Observable<Snapshot> => {
    replay.reset()
    if (!writesImage(store)) return streamedSnapshotOf(store, options.scheduler)
    return streamedSnapshot({ ...inPieces(store), pieces: () => replay.writing(imagePieces(store)) }, options.scheduler).pipe(
      tap({ error: (error: unknown) => failure$.error(error) }),
    )
  }
  const machine = timeSlicedMachine<KvStore, KvResult>({
    ...parts,
    write,
    applying: (store, msgs) => {
      verified = null
      return replay.applying(parts.applying(store, msgs))
    },
    read: (snapshot) => {
      replay.reset()
      return verified?.name === nameOf(snapshot) ? scheduled([verified.store], options.scheduler) : parts.read(snapshot)
    },
  })
  const stateMachine: typeof machine.stateMachine = (apply$, snapshot) =>
    merge(failure$, machine.stateMachine(apply$, snapshot)).pipe(catchError(withItsMessage))
  return {
    ...machine,
    stateMachine,
    snapshot: () => write(machine.store$.value),
    check: (snapshot) => parts.read(snapshot).pipe(tap((store) => (verified = { name: nameOf(snapshot), store }))),
    images: { layout: () => blocksLayout, replay },
  }
}

const withItsMessage = (error: unknown): never => {
  throw error instanceof InvariantViolation ? stateMachineFailed(error.message, error) : error
}

/** Each form ends with its checksum. */
const nameOf = ({ index, data }: Snapshot): string => [index, data.length, ...data.subarray(-4)].join()

/** Commands wait while a packing sums the long values. So it comes after so many bytes of commands at the latest. */
const maxUnpackedBytes = 8 << 20

/** `kvStateMachine` may be the option `state` of a server, and then gets `writesImage` too. */
const partsOf = (options: KvStateMachineOptions & Pick<KvStateOptions, 'writesImage'>): TimeSlicedMachineOptions<KvStore, KvResult> => {
  const resolved = checked(
    options,
    { limits: {}, scheduler: defaultClock, maxAppliesPerSlice: 512 },
    { limits: kvLimits, scheduler: isScheduler, maxAppliesPerSlice: whole(), writesImage: optional(fn) },
  )
  const { limits, scheduler, maxAppliesPerSlice } = resolved
  let unpackedBytes = 0
  return {
    initial: () => emptyStore(limits),
    *applying(store, msgs) {
      const { store: next, applied } = yield* applying(store, msgs)
      const results = applied.map(({ result }) => result)
      for (const { command } of msgs) unpackedBytes += command.length
      if (unpackedBytes < maxUnpackedBytes && !needsPacking(next)) return { store: next, results }
      unpackedBytes = 0
      return { store: yield* packing(next), results }
    },
    write: (store) => snapshotOf(store, scheduler),
    read: (snapshot) => storeOf(snapshot, limits, scheduler),
    scheduler,
    maxAppliesPerSlice,
  }
}
