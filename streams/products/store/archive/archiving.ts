import {
  BehaviorSubject,
  distinctUntilChanged,
  ignoreElements,
  map,
  merge,
  type Observable,
  of,
  skip,
  switchMap,
  takeUntil,
  timer,
} from 'rxjs'
import { trunk } from '../../../../src/products/store/archive/branch.js'
import type { Unarchived } from '../../../../src/products/store/archive/progress.js'
import { initialWriterState, unarchivedOf, unsavedSince } from '../../../../src/products/store/archive/writerState.js'
import type { ReplicaState } from '../../../../src/products/store/log/replica.js'
import type { Events } from '../../../replica/autopilot/events.js'
import type { Store } from '../createStore.js'
import type { StoreInternals } from '../internals.js'
import type { Part } from '../../../replica/part.js'
import { archiveFamilies, type ArchiveHealth, archiveHealthOf, failureOf } from './health.js'
import { type HistoryOptions, writeHistories, type Writing } from './writeHistories.js'

type ArchivedStore = Pick<Store<unknown>, 'id' | 'raft' | 'stopped$'>

export interface ArchivingOptions extends HistoryOptions {
  readonly drainMs: number
  readonly notice: Events['notice']
}

/** The entries that the archive lacks. A restart snapshot keeps them, because the next start does not replay them. */
export interface Backlog {
  /** Returns null while the archive needs a replay at the next start. */
  readonly unarchived: () => Unarchived | null
  /** Takes the entries that were kept with this state. */
  readonly restore: (replica: ReplicaState, unarchived: Unarchived) => void
}

export interface Archiving extends Required<Pick<Part<ArchivedStore, StoreInternals>, 'attach' | 'families'>> {
  readonly backlog: Backlog
  /** Completes after the last upload. That comes when the server has closed, so it delays no hand-over. */
  readonly lastUpload$: Observable<never>
  readonly health: (store: ArchivedStore, internals: StoreInternals) => { readonly archive: ArchiveHealth }
}

/** Saves a store continuously. */
export const archiving = (options: ArchivingOptions): Archiving => {
  const state$ = new BehaviorSubject<Writing>({ branch: trunk, writer: initialWriterState(options) })
  const restored = new WeakMap<ReplicaState, Unarchived>()
  const attach = ({ id, raft, stopped$ }: ArchivedStore, internals: StoreInternals): void => {
    const { scheduler } = internals
    const deadline$ = raft.stopped$.pipe(switchMap(({ _tag }) => (_tag === 'Closed' ? timer(options.drainMs, scheduler) : of(0))))
    logFailures(id, state$, options.notice)
    // The store stops before the last upload only if it is killed.
    writeHistories({ ...internals, id, raft }, { ...options, unarchivedIn: (replica) => restored.get(replica) })
      .pipe(takeUntil(merge(deadline$, stopped$)))
      .subscribe(state$)
  }
  const healthOf = ({ scheduler }: StoreInternals): ArchiveHealth => {
    const { branch, writer } = state$.value
    const history = options.history()?.concat(branch.suffix)
    return { ...(history !== undefined && { history }), ...archiveHealthOf(writer, scheduler.now()) }
  }
  return {
    attach,
    backlog: {
      unarchived: () => unarchivedOf(state$.value.writer),
      restore: (replica, unarchived) => void restored.set(replica, unarchived),
    },
    lastUpload$: state$.pipe(ignoreElements()),
    health: (_, internals) => ({ archive: healthOf(internals) }),
    families: (_, internals) => archiveFamilies(healthOf(internals)),
  }
}

const logFailures = (id: string, state$: BehaviorSubject<Writing>, notice: Events['notice']): void => {
  state$
    .pipe(
      map(({ writer }) => failureOf(writer)),
      distinctUntilChanged(isSameFailure),
      skip(1),
    )
    .subscribe({
      next: (failure) => (failure === null ? notice('The archive works again.', 'info') : notice(failure)),
      complete: () => {
        const { writer } = state$.value
        if (writer.role === 'Closing' && unsavedSince(writer) < Infinity)
          notice(`${id} has closed before the archive had its latest changes.`)
      },
    })
}

/** Each retry may fail in other words after the colon, and must not fill the log. */
const isSameFailure = (a: string | null, b: string | null): boolean => a?.split(':')[0] === b?.split(':')[0]
