import {
  catchError,
  EMPTY,
  exhaustMap,
  filter,
  first,
  map,
  merge,
  mergeAll,
  mergeMap,
  type Observable,
  of,
  race,
  scan,
  startWith,
  Subject,
  switchMap,
  take,
  takeUntil,
  takeWhile,
  tap,
  timeout,
  timer,
} from 'rxjs'
import { versionOf, voterSets } from '../../../../src/raft/state/configuration.js'
import { leads } from '../../../../src/raft/state/server.js'
import { isOutvoted } from '../../../../src/products/service/hashCheck/hashCheck.js'
import { type Branch, trunk } from '../../../../src/products/store/archive/branch.js'
import { parseName } from '../../../../src/products/store/archive/names.js'
import { type ArchiveProgress, recallUnarchived, trackProgress, type Unarchived } from '../../../../src/products/store/archive/progress.js'
import { describeForkedHistory } from '../../../../src/products/store/archive/warnings.js'
import type { WriterEvent } from '../../../../src/products/store/archive/writer.js'
import { initialWriterState, relistMs, type WriterSettings, type WriterState } from '../../../../src/products/store/archive/writerState.js'
import * as shape from '../../../../src/products/store/format/shape.js'
import { isUsable } from '../../../../src/products/store/lead/clockVerdict.js'
import type { ReplicaState } from '../../../../src/products/store/log/replica.js'
import { present } from '../../../base/rx/present.js'
import type { Store } from '../createStore.js'
import type { StoreInternals } from '../internals.js'
import { type BranchContext, type Departure, followBranches, parseAs } from './branches.js'
import { listBases, type TaskContext } from './tasks.js'
import { writeArchive } from './writeArchive.js'

/* Connects a store to the writer of its present history, and begins another writer when the history changes. */

type ArchivedStore = Pick<Store<unknown>, 'id' | 'raft'> & Pick<StoreInternals, 'replica$' | 'isStopped$' | 'clock' | 'scheduler'>

export interface HistoryOptions
  extends WriterSettings, Pick<TaskContext, 'sink' | 'cluster' | 'agesFile'>, Omit<BranchContext, 'scheduler'> {
  /** Returns the id of the cluster, or null until the replica has a cluster. */
  readonly history: () => string | null
  /** Returns the tail that was saved with a replica, if that replica comes from a restart snapshot. */
  readonly unarchivedIn?: (replica: ReplicaState) => Unarchived | undefined
}

export interface Writing {
  readonly branch: Branch
  readonly writer: WriterState
}

/** Emits each state of each writer. It completes when the last writer does. */
export const writeHistories = (store: ArchivedStore, options: HistoryOptions): Observable<Writing> => {
  const { raft, scheduler } = store
  const fork$ = new Subject<Departure>()
  const write = (branch: Branch): Observable<WriterState> => {
    const context = { ...options, ...taskContextOf(store, options, branch.suffix) }
    return writeArchive(merge(eventsOf(store, options), wordsOf(options, branch), watchForkedHistory(store, options, branch)), context)
  }
  /** The pause lets the replicas agree on one branch. And a copy that runs only for a moment leaves nothing behind. */
  const writeAfterPause = (branch: Branch): Observable<WriterState> => {
    const waiting: WriterState = { ...initialWriterState(options), baseMissingAt: scheduler.now() }
    const closed$ = closingOf(store).pipe(map((): Observable<WriterState> => of({ ...waiting, role: 'Closing' })))
    return race(closed$, timer(options.everyMs, scheduler).pipe(map(() => write(branch)))).pipe(mergeAll(), startWith(waiting))
  }
  const leaveAtFork = (from: Branch, { problems: { fork } }: WriterState): void => {
    if (fork === null) return
    options.notice(fork)
    fork$.next({ from, cause: 'Fork' })
  }
  // The last writer outlasts the server, to upload what is missing.
  const branch$ = followBranches(merge(fork$, bootstrapOf(store, options)), { ...options, scheduler }).pipe(takeUntil(raft.stopped$))
  return branch$.pipe(
    switchMap((branch, changes) =>
      (changes > 0 && branch.forkedFrom !== null ? writeAfterPause(branch) : write(branch)).pipe(
        tap((writer) => leaveAtFork(branch, writer)),
        map((writer) => ({ branch, writer })),
      ),
    ),
  )
}

/** An operator's bootstrap gives a cluster its plain name as its id. So the leader that begins the store branches. */
const bootstrapOf = (store: ArchivedStore, { cluster, history }: HistoryOptions): Observable<Departure> =>
  store.replica$.pipe(
    filter(({ version }) => version > 0),
    take(1),
    filter(({ changes: [beginning] }) => {
      const server = present(store.raft.state$)
      return history() === cluster && server !== null && leads(server) && beginning?.term === server.currentTerm
    }),
    map(() => ({ from: trunk, cause: 'Bootstrap' })),
  )

/** No replica expires the history that it has left, so the health names that history until it is gone. */
const watchForkedHistory = (store: ArchivedStore, options: HistoryOptions, { forkedFrom }: Branch): Observable<WriterEvent> => {
  if (forkedFrom === null) return EMPTY
  const context = taskContextOf(store, options, forkedFrom)
  const isLeft$ = timer(0, relistMs(options), context.scheduler).pipe(
    exhaustMap(() => listBases(context, 0).pipe(catchError(() => EMPTY))),
    map(({ bases }) => bases.length > 0),
  )
  return store.raft.state$.pipe(
    filter(() => options.history() !== null),
    take(1),
    mergeMap(() => isLeft$),
    takeWhile((isLeft) => isLeft, true),
    map((isLeft) => ({ _tag: 'ForkedHistoryListed', problem: isLeft ? describeForkedHistory(context.history()) : null })),
  )
}

/** The leader of `term` has uploaded the segment with this name. */
const Word = shape.type({ term: shape.number, uploaded: shape.string })

const wordsOf = ({ gossip, history }: HistoryOptions, { suffix }: Branch): Observable<WriterEvent> =>
  gossip.heard$.pipe(
    map((text) => parseAs(Word, text)),
    filter((word) => word !== null),
    mergeMap(({ term, uploaded }): ReadonlyArray<WriterEvent> => {
      const segment = parseName(uploaded)
      return segment?._tag === 'Segment' && segment.history === history()?.concat(suffix) ? [{ _tag: 'WordHeard', term, segment }] : []
    }),
  )

const closingOf = ({ raft }: ArchivedStore): Observable<unknown> => raft.stopped$.pipe(filter(({ _tag }) => _tag === 'Closed'))

/** A round waits no longer for a ReadIndex, because the archive matters most while the cluster has no leader. */
const readIndexLimitMs = 2_000

/** An archive has only committed entries. So a ReadIndex after a listing reaches all that this cluster has uploaded. */
const isBeyondCluster = (store: ArchivedStore, index: number): Observable<boolean> => {
  const server = present(store.raft.state$)
  if (server === null || index <= server.commitIndex) return of(false)
  return store.raft.readIndex().progress$.pipe(
    map((event) => event._tag === 'Read' && event.value < index),
    first((isBeyond) => isBeyond, false),
    timeout({ first: readIndexLimitMs, with: () => of(false), scheduler: store.scheduler }),
  )
}

const eventsOf = (store: ArchivedStore, { unarchivedIn }: HistoryOptions): Observable<WriterEvent> => {
  const { raft, replica$, scheduler } = store
  const track = (before: ArchiveProgress | null, replica: ReplicaState): ArchiveProgress => {
    const { log } = present(raft.state$)!
    const progress = trackProgress(before?.checkpoint ?? null, replica, log, scheduler.now())
    const unarchived = before === null ? unarchivedIn?.(replica) : undefined
    return unarchived === undefined ? progress : { ...progress, skipped: recallUnarchived(unarchived, replica, log, scheduler.now()) }
  }
  return merge(
    replica$.pipe(
      filter(({ version }) => version > 0 && present(raft.state$) !== null),
      scan<ReplicaState, ArchiveProgress, null>(track, null),
      map((progress): WriterEvent => ({ _tag: 'Applied', ...progress })),
    ),
    raft.role$.pipe(map((role): WriterEvent => ({ _tag: 'RoleChanged', role: role === 'Leader' ? role : 'Follower' }))),
    closingOf(store).pipe(map((): WriterEvent => ({ _tag: 'RoleChanged', role: 'Closing' }))),
  )
}

const taskContextOf = (store: ArchivedStore, options: HistoryOptions, suffix: string): TaskContext => {
  const { sink, cluster, agesFile, history, notice, gossip } = options
  const { id, raft, replica$, isStopped$, clock, scheduler } = store
  const isSound = ({ mismatch, hashCheck }: ReplicaState): boolean =>
    mismatch === null && !isOutvoted(hashCheck, { id, incarnation: present(raft.state$)?.incarnation ?? null })
  return {
    sink,
    cluster,
    agesFile,
    history: () => {
      const name = history()
      if (name === null) throw new Error(`${id} has not joined a cluster yet.`)
      return name + suffix
    },
    clusterVersion: () => {
      const server = present(raft.state$)
      return server === null ? undefined : versionOf(server.log.configurationAt(server.commitIndex))
    },
    mayWriteBase: () => isSound(replica$.value) && !isStopped$.value && isUsable(clock.verdict()),
    mayPrune: () => present(raft.state$) !== null && clock.verdict()._tag === 'Confirmed',
    hasOneVoter: () => voterSets(present(raft.state$)!.log.configuration).every(({ length }) => length === 1),
    isBeyondCluster: (index) => isBeyondCluster(store, index),
    announce: (uploaded) => gossip.tell(JSON.stringify({ term: present(raft.state$)?.currentTerm, uploaded })),
    warn: notice,
    scheduler,
  }
}
