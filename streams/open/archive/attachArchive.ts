import {
  BehaviorSubject,
  concatWith,
  distinctUntilChanged,
  filter,
  ignoreElements,
  map,
  merge,
  type Observable,
  of,
  scan,
  skip,
  Subject,
  switchMap,
  takeUntil,
  timer,
} from 'rxjs'
import { voterSets } from '../../../src/raft/state/configuration.js'
import { isOutvoted } from '../../../src/service/hashCheck/hashCheck.js'
import { type Progress, trackProgress } from '../../../src/store/archive/progress.js'
import type { WriterEvent } from '../../../src/store/archive/writer.js'
import { initialWriterState, unsavedSince } from '../../../src/store/archive/writerState.js'
import { isUsable } from '../../../src/store/lead/clockVerdict.js'
import type { ReplicaState } from '../../../src/store/log/replica.js'
import { disposing } from '../../base/dispose.js'
import { present } from '../../base/rx/present.js'
import type { Events } from '../../raft/autopilot/events.js'
import type { Store } from '../../store/createStore.js'
import { internalsOfStore } from '../../store/internals.js'
import { type ArchiveHealth, archiveHealthOf, failureOf } from './health.js'
import type { TunedArchive } from './options.js'
import type { TaskContext } from './tasks.js'
import { writeArchive } from './writeArchive.js'

type ArchivedStore = Pick<Store<unknown>, 'id' | 'raft' | 'stopped$' | 'close' | 'kill'>

interface Attachment extends TunedArchive {
  readonly cluster: string
  /** Returns null until the replica has a cluster. */
  readonly history: () => string | null
  readonly drainMs: number
  readonly notice: Events['notice']
}

/**
 * Archives a store that has not started yet, and returns the function that reads the archive's health. The last upload
 * comes after the server has closed, so it has every entry and delays no hand-over. The store's `close` and `stopped$`
 * are replaced by ones that wait for it.
 */
export const attachArchive = (store: ArchivedStore, attachment: Attachment): (() => ArchiveHealth) => {
  const { raft } = store
  const { drainMs, notice } = attachment
  const { scheduler } = internalsOfStore(store)
  const state$ = new BehaviorSubject(initialWriterState(attachment))
  const killed$ = new Subject<void>()
  const deadline$ = raft.stopped$.pipe(switchMap(({ _tag }) => (_tag === 'Closed' ? timer(drainMs, scheduler) : of(0))))
  state$.pipe(map(failureOf), distinctUntilChanged(isSameFailure), skip(1)).subscribe({
    next: (failure) => (failure === null ? notice('The archive works again.', 'info') : notice(failure)),
    complete: () => {
      if (state$.value.role === 'Closing' && unsavedSince(state$.value) < Infinity)
        notice(`${store.id} has closed before the archive had its latest changes.`)
    },
  })
  writeArchive(eventsOf(store), { ...attachment, ...taskContextOf(store, attachment) })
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
  return () => {
    const history = attachment.history()
    return { ...(history !== null && { history }), ...archiveHealthOf(state$.value, scheduler.now()) }
  }
}

/** Each retry may fail in other words after the colon, and must not fill the log. */
const isSameFailure = (a: string | null, b: string | null): boolean => a?.split(':')[0] === b?.split(':')[0]

const eventsOf = (store: ArchivedStore): Observable<WriterEvent> => {
  const { raft } = store
  const { replica$, scheduler } = internalsOfStore(store)
  const track = (before: Progress | null, replica: ReplicaState): Progress =>
    trackProgress(before?.checkpoint ?? null, replica, present(raft.state$)!.log, scheduler.now())
  return merge(
    replica$.pipe(
      filter(({ version }) => version > 0 && present(raft.state$) !== null),
      scan<ReplicaState, Progress, null>(track, null),
      map((progress): WriterEvent => ({ _tag: 'Applied', ...progress })),
    ),
    raft.role$.pipe(map((role): WriterEvent => ({ _tag: 'RoleChanged', role: role === 'Leader' ? role : 'Follower' }))),
    raft.stopped$.pipe(
      filter(({ _tag }) => _tag === 'Closed'),
      map((): WriterEvent => ({ _tag: 'RoleChanged', role: 'Closing' })),
    ),
  )
}

const taskContextOf = (store: ArchivedStore, { sink, cluster, history, notice }: Attachment): TaskContext => {
  const { id, raft } = store
  const { replica$, isStopped$, clock, scheduler } = internalsOfStore(store)
  const isSound = ({ mismatch, hashCheck }: ReplicaState): boolean =>
    mismatch === null && !isOutvoted(hashCheck, { id, incarnation: present(raft.state$)?.incarnation ?? null })
  return {
    sink,
    cluster,
    history: () => {
      const name = history()
      if (name === null) throw new Error(`${id} has not joined a cluster yet.`)
      return name
    },
    mayWriteBase: () => isSound(replica$.value) && !isStopped$.value && isUsable(clock.verdict()),
    mayPrune: () => clock.verdict()._tag === 'Confirmed',
    hasOneVoter: () => voterSets(present(raft.state$)!.log.configuration).every(({ length }) => length === 1),
    warn: notice,
    scheduler,
  }
}
