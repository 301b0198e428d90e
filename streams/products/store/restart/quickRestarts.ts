import {
  concat,
  concatMap,
  defer,
  EMPTY,
  endWith,
  ignoreElements,
  merge,
  type Observable,
  of,
  repeat,
  ReplaySubject,
  share,
  take,
  takeUntil,
  timer,
} from 'rxjs'
import { present } from '../../../base/rx/present.js'
import { runsOnFakeTimers } from '../../../base/time/defaultClock.js'
import { whenTimeStandsStill } from '../../../base/time/standstill.js'
import type { ServerStates } from '../../../server/life/majorChanges.js'
import { hasBounds } from '../../../sinks/snapshotPolicy.js'
import type { OpenStorage, SnapshotStorage, Storage } from '../../../storage/storage.js'
import type { Store } from '../createStore.js'
import type { StoreInternals } from '../internals.js'
import type { createStoreMachine, StoreMachine } from '../log/machine.js'
import type { Backlog } from '../archive/archiving.js'
import { type IndexedSnapshots, indexedSnapshots, type IndexedSnapshotsOptions } from './indexedSnapshots.js'
import type { RestartFile } from './restartFile.js'
import { RestartSnapshots } from './restartSnapshots.js'
import { restoringMachine } from './restoringMachine.js'

type RestartedStore = Pick<Store<unknown>, 'raft' | 'hashAlarm$'> & Pick<StoreInternals, 'replica$' | 'isRestoring' | 'hasCaughtUp$'>

export interface QuickRestartsOptions extends IndexedSnapshotsOptions {
  readonly state$: ServerStates
  readonly storage: Storage
  readonly restartFile: RestartFile
  /** Emits when the log or Raft's snapshot waits for space. */
  readonly diskFull$: Observable<unknown>
  /** A store that says when to take snapshots takes no others. */
  readonly snapshots?: { readonly everyEntries?: number; readonly everyBytes?: number } | undefined
  /** Left out: the store has no archive. */
  readonly backlog?: Backlog | undefined
  /** The snapshot of `close()` is given up after this time, counted from the call. */
  readonly drainMs: number
}

/** A slow disk may keep the draft of an abandoned snapshot, which the next start then removes. */
const cleanUpMs = 300

/** Connects stored indexes and restart snapshots to the storage, the state machine and the `close()` of a store. */
export class QuickRestarts {
  private readonly snapshots: IndexedSnapshots
  private readonly restarts: RestartSnapshots
  private readonly store$ = new ReplaySubject<RestartedStore>(1)
  /** Emits the snapshots of Raft's storage once that is open. */
  private readonly stored$ = new ReplaySubject<SnapshotStorage>(1)
  private machine: StoreMachine | undefined
  private closedAt: number | undefined

  constructor(private readonly options: QuickRestartsOptions) {
    this.snapshots = indexedSnapshots(options)
    this.restarts = new RestartSnapshots({ ...options, file: options.restartFile, snapshots: this.snapshots })
    options.diskFull$.subscribe(() => this.restarts.pause())
  }

  readonly createMachine: typeof createStoreMachine = (config, scheduler) => {
    this.machine = restoringMachine(config, scheduler, {
      snapshots: this.snapshots,
      restarts: this.restarts,
      server: () => this.options.state$.value!,
      readBytes: (...range) =>
        this.stored$.pipe(
          take(1),
          concatMap((stored) => stored.read(...range)),
        ),
      onRestart: ({ replica, unarchived }) => this.options.backlog?.restore(replica, unarchived),
    })
    return this.machine
  }

  /** The files are touched only while this storage holds the lock of their directory. */
  readonly storage: Storage = {
    open: () =>
      merge(
        // The store's own `replica$` stands still while this server is outvoted, and may not have the rows.
        this.snapshots.compare(() => this.machine!.store$.value),
        this.upkeep$,
        defer(() => this.options.storage.open()).pipe(
          concatMap((opened) => concat(this.snapshots.open(), this.restarts.open()).pipe(endWith(this.withLastSnapshot(opened)))),
        ),
      ),
  }

  readonly onClose = (): void => {
    this.closedAt ??= this.options.scheduler.now()
  }

  readonly attach = ({ raft, hashAlarm$ }: Pick<Store<unknown>, 'raft' | 'hashAlarm$'>, internals: StoreInternals): void =>
    this.store$.next({ ...internals, raft, hashAlarm$ })

  /** Emits when the server has left its cluster, and only its storage is still open. */
  private readonly closing$ = new ReplaySubject<void>(1)

  private readonly upkeep$: Observable<never> = this.store$.pipe(
    take(1),
    concatMap((store) => this.upkeep(store)),
    share({ resetOnComplete: false }),
  )

  /** Writes each restart snapshot that is due, and a last one at `close()`. It polls, so a command costs nothing. */
  private upkeep(store: RestartedStore): Observable<never> {
    const { scheduler, drainMs } = this.options
    const pause$ = store.raft.state$.pipe(
      take(1),
      concatMap(({ settings }) => timer(settings.electionTimeoutMs.max, scheduler)),
      takeUntil(this.closing$),
    )
    const deadline$ = this.closing$.pipe(
      concatMap(() => {
        const leftMs = drainMs - (scheduler.now() - (this.closedAt ?? scheduler.now()))
        // Nothing advances the clock of a test that awaits `close()`.
        return leftMs <= 0 || runsOnFakeTimers(scheduler) ? of(0) : merge(timer(leftMs, scheduler), whenTimeStandsStill(scheduler))
      }),
    )
    // When the storage closes, `pause$` completes without a value, which ends the repetition.
    const running$ = this.tend(store, false).pipe(repeat({ delay: () => pause$ }))
    return concat(pause$, running$, this.tend(store, true)).pipe(ignoreElements(), takeUntil(deadline$))
  }

  private tend(store: RestartedStore, isClosing: boolean): Observable<never> {
    const { restarts, options } = this
    const { backlog = { unarchived: () => [] } } = options
    return defer(() => {
      const { replica$, isRestoring, hasCaughtUp$ } = store
      const server = options.state$.value!
      const replica = replica$.value
      // A replay may heal a state that differs from the other replicas, and a snapshot would keep it.
      if (replica.mismatch !== null || present(store.hashAlarm$) !== null) restarts.pause()
      const isSettled = isClosing || (hasCaughtUp$.value && server.snapshots.taking === null)
      const isDue = !hasBounds(options.snapshots) && isSettled && !isRestoring() && restarts.isDue(server, replica, isClosing)
      const unarchived = isDue ? backlog.unarchived() : null
      return concat(restarts.prune(server), unarchived === null ? EMPTY : restarts.write(server, { replica, unarchived }))
    })
  }

  private withLastSnapshot({ recovered, ...opened }: OpenStorage): OpenStorage {
    this.stored$.next(opened.snapshots)
    const close = (): Observable<unknown> => {
      this.closing$.next()
      return concat(
        this.upkeep$,
        this.restarts.removeDraft().pipe(takeUntil(timer(cleanUpMs, this.options.scheduler))),
        defer(() => opened.close()),
      )
    }
    return { ...opened, recovered, close }
  }
}
