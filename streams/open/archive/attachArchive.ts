import {
  BehaviorSubject,
  concatWith,
  distinctUntilChanged,
  ignoreElements,
  map,
  merge,
  of,
  skip,
  Subject,
  switchMap,
  takeUntil,
  timer,
} from 'rxjs'
import { trunk } from '../../../src/store/archive/branch.js'
import type { Unarchived } from '../../../src/store/archive/progress.js'
import { initialWriterState, unarchivedOf, unsavedSince } from '../../../src/store/archive/writerState.js'
import { disposing } from '../../base/dispose.js'
import type { Events } from '../../raft/autopilot/events.js'
import type { Store } from '../../store/createStore.js'
import { internalsOfStore } from '../../store/internals.js'
import { type ArchiveHealth, archiveHealthOf, failureOf } from './health.js'
import { type HistoryOptions, writeHistories, type Writing } from './writeHistories.js'

type ArchivedStore = Pick<Store<unknown>, 'id' | 'raft' | 'stopped$' | 'close' | 'kill'>

interface Attachment extends HistoryOptions {
  readonly drainMs: number
  readonly notice: Events['notice']
}

interface Archiving {
  readonly health: () => ArchiveHealth
  readonly unarchived: () => Unarchived | null
}

/**
 * Archives a store that has not started yet. The last upload comes after the server has closed, so it has every entry
 * and delays no hand-over. The store's `close` and `stopped$` are replaced by ones that wait for it.
 */
export const attachArchive = (store: ArchivedStore, attachment: Attachment): Archiving => {
  const { raft } = store
  const { drainMs, notice } = attachment
  const { scheduler } = internalsOfStore(store)
  const state$ = new BehaviorSubject<Writing>({ branch: trunk, writer: initialWriterState(attachment) })
  const killed$ = new Subject<void>()
  const deadline$ = raft.stopped$.pipe(switchMap(({ _tag }) => (_tag === 'Closed' ? timer(drainMs, scheduler) : of(0))))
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
          notice(`${store.id} has closed before the archive had its latest changes.`)
      },
    })
  writeHistories(store, attachment)
    .pipe(takeUntil(merge(deadline$, killed$)))
    .subscribe(state$)

  const stopped$ = state$.pipe(ignoreElements(), concatWith(raft.stopped$))
  const close: ArchivedStore['close'] = () => {
    raft.close()
    return stopped$
  }
  const kill = (): void => {
    raft.kill()
    killed$.next()
  }
  Object.assign(store, { stopped$, close, kill, ...disposing(close) })
  const health = (): ArchiveHealth => {
    const { branch, writer } = state$.value
    const history = attachment.history()?.concat(branch.suffix)
    return { ...(history !== undefined && { history }), ...archiveHealthOf(writer, scheduler.now()) }
  }
  return { health, unarchived: () => unarchivedOf(state$.value.writer) }
}

/** Each retry may fail in other words after the colon, and must not fill the log. */
const isSameFailure = (a: string | null, b: string | null): boolean => a?.split(':')[0] === b?.split(':')[0]
