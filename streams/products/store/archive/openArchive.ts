import type { Readable } from 'node:stream'
import { distinct, type Observable, type SchedulerLike, Subject } from 'rxjs'
import { optional, scheduler as checkScheduler, text } from '../../../../src/options/checks.js'
import { known } from '../../../../src/options/given.js'
import { logIndex, term } from '../../../../src/raft/ids.js'
import { lastingKeysVersion } from '../../../../src/raft/state/version.js'
import { supports } from '../../../../src/values/formats.js'
import { ArchiveError, type ArchiveMoment } from '../../../../src/products/store/archive/archiveError.js'
import { type ArchiveHistory, type Inventory, summarize, takeInventories } from '../../../../src/products/store/archive/ranges.js'
import type { State } from '../../../../src/values/state.js'
import { type Signal, signalIn, type WaitOptions } from '../../../base/abort.js'
import { fromPages } from '../../../base/rx/fromPages.js'
import { IterableObservable } from '../../../base/rx/iterable.js'
import { defaultClock } from '../../../base/time/defaultClock.js'
import { positionText, statePosition } from '../../../server/changes/position.js'
import { prepareSnapshot } from './backupContents.js'
import { type BackupSource, backupStream } from '../../../replica/backup/format.js'
import { listObjects, type SinkAccess } from './access.js'
import { type ArchiveChangesOptions, type ArchivedChange, parseSelection, replayChanges } from './changes.js'
import { type Reached, reachMoment } from './moments.js'
import { ArchiveReader } from './reader.js'
import { type ArchiveSink, checkSink } from './sink.js'
import { isTimeApproximate } from './untimed.js'
import { type ArchiveFinding, verifyHistory } from './verify.js'

/** The options of `openArchive`. */
export interface OpenArchiveOptions extends WaitOptions {
  /**
   * The history to read. It is needed if the sink has several, because the newest may belong to an empty cluster.
   * Default: the only history.
   */
  readonly history?: string | undefined
  /** The clock for retries and time slices. Default: the real one. */
  readonly scheduler?: SchedulerLike | undefined
}

/** The state of a store at a moment of its archive. */
export interface ArchivedState<S> {
  /** The state. Its tables have their rows, and no indexes. */
  readonly state: S
  /** The last entry that it includes. */
  readonly index: number
  /** The position from which `changes` continues. */
  readonly position: string
  /** The application's version at that moment. */
  readonly version: number
  /** The time of its last change or of its base, in milliseconds since 1970. */
  readonly now: number
  /** The position of the first change that it lacks, if the moment was found by a position or a time. */
  readonly next: string | null
  /** True if this may not be the state at `at` or `now`, because nearby changes are lost or come from 0.4.0. */
  readonly isApproximate: boolean
  /** The commands that precede `next` in the same entry. The state lacks them too, because an entry is atomic. */
  readonly neighbours: ReadonlyArray<{ readonly position: string; readonly type: string; readonly user: string | null }>
  /** Streams this state as a backup, for `restoreReplica`. */
  backup(options?: WaitOptions): Readable
}

/** One history of an archive, as it was when it was opened. Its calls fail with `ArchiveError` or `InvalidOption`. */
export interface Archive<S> extends ArchiveHistory {
  /** Rebuilds the state at a moment. */
  stateAt(moment: ArchiveMoment, options?: WaitOptions): Promise<ArchivedState<S>>
  /** Streams the state at a moment as a backup, for `restoreReplica`. */
  backup(moment: ArchiveMoment, options?: WaitOptions): Readable
  /** Emits the changes with the positions of `store.changes`, and completes at the end of the archive. */
  changes(options?: ArchiveChangesOptions): IterableObservable<ArchivedChange<S>>
  /**
   * Reads every object, replays every entry, and emits what it finds. The archive is sound if the stream completes
   * without a `Problem`. Objects that expire meanwhile do not count as problems.
   */
  verify(options?: WaitOptions): IterableObservable<ArchiveFinding>
  /** Emits the index of the entry that a running call has reached. */
  readonly progress$: Observable<number>
}

const accessTo = (sink: ArchiveSink, options: OpenArchiveOptions): SinkAccess => {
  checkSink('sink', sink)
  const signal = signalIn(options, ['history', 'scheduler', 'signal'])
  optional(text)('history', options.history)
  optional(checkScheduler)('scheduler', options.scheduler)
  return { sink, signal, scheduler: options.scheduler ?? defaultClock }
}

/** Lists the histories in a sink, with the moments that they reach. The one that ends last comes last. */
export const listHistories = async (
  sink: ArchiveSink,
  options: Omit<OpenArchiveOptions, 'history'> = {},
): Promise<ReadonlyArray<ArchiveHistory>> => summarizeHistories(accessTo(sink, known(options, ['scheduler', 'signal'])))

export const summarizeHistories = async (access: SinkAccess, list = listObjects): Promise<ReadonlyArray<ArchiveHistory>> => {
  const endOf = ({ ranges }: ArchiveHistory): number => ranges.at(-1)?.last.timeMs ?? 0
  return takeInventories(await list(access, ''))
    .map(summarize)
    .sort((a, b) => endOf(a) - endOf(b))
}

export const noArchive =
  'There is no archive in this place. Give the path or the URL that the replicas write to, which has a folder for each history.'

/** The name of the history may end with the slash that a shell adds to a folder. */
export const chooseInventory = async (access: SinkAccess, history: string | undefined, list = listObjects): Promise<Inventory> => {
  const found = takeInventories(await list(access, history === undefined ? '' : history.replace(/\/?$/, '/')))
  const [only] = found
  if (only === undefined) throw new ArchiveError('NoHistory', history === undefined ? noArchive : `There is no history ${history}.`)
  if (found.length === 1) return only
  const names = found.map((one) => one.history).join(', ')
  throw new ArchiveError('NoHistory', `Choose a history: ${names}. The newest one may be that of an empty cluster.`)
}

/**
 * Opens the archive that `openStore({ archive })` has written (docs/backups.md). It needs neither a replica nor the
 * application's code, so nothing checks the type `S` of the state. Rejects with `ArchiveError` or `InvalidOption`.
 *
 * It lists every object first, so its time and memory grow with the archive. It retries a failing sink for a minute,
 * and gives up on a call that makes no progress for ten minutes. It then fails with the sink's error, and reports
 * neither damage nor a gap.
 */
export function openArchive<S = Readonly<Record<string, unknown>>>(sink: ArchiveSink, options?: OpenArchiveOptions): Promise<Archive<S>>
export async function openArchive(sink: ArchiveSink, options: OpenArchiveOptions = {}): Promise<Archive<State>> {
  const access = accessTo(sink, options)
  return archiveOf(access, await chooseInventory(access, options.history))
}

export const archiveOf = (access: SinkAccess, inventory: Inventory): Archive<State> => {
  const { scheduler } = access
  const progress$ = new Subject<number>()
  const createReader = (signal: Signal | undefined): ArchiveReader =>
    new ArchiveReader(inventory, { ...access, signal }, (index) => progress$.next(index))
  const makeBackup = async ({ cluster, clusterVersion, replica, timeMs, ...last }: Reached): Promise<BackupSource> => ({
    cluster,
    // That is the version of the base, and the cluster may have been upgraded since.
    clusterVersion: supports(replica, 'keys') ? Math.max(clusterVersion ?? 1, lastingKeysVersion) : clusterVersion,
    history: inventory.history,
    now: timeMs,
    base: { index: logIndex(last.index), term: term(last.term) },
    snapshot: await prepareSnapshot(replica, scheduler),
    entries: [],
    stateMachineVersion: Math.max(1, replica.version),
  })
  return {
    ...summarize(inventory),
    progress$: progress$.asObservable(),
    stateAt: async (moment, wait) => {
      const reader = createReader(signalIn(wait))
      const reached = await reachMoment(reader, moment)
      const isApproximate = await isTimeApproximate(reader, moment, reached)
      return { ...describe(reached), isApproximate, backup: (how) => backupStream(() => makeBackup(reached), signalIn(how)) }
    },
    backup: (moment, wait) => backupStream(({ signal }) => reachMoment(createReader(signal), moment).then(makeBackup), signalIn(wait)),
    changes: (given = {}) => {
      const signal = signalIn(given, ['after', 'since', 'until', 'user', 'type', 'row', 'onUnreadable', 'signal'])
      const selection = parseSelection(given)
      return fromPages((reading) => replayChanges(createReader(reading), selection), scheduler, signal)
    },
    verify: (wait) => {
      const finding$ = fromPages((reading) => verifyHistory(createReader(reading)), scheduler, signalIn(wait))
      return new IterableObservable(finding$.pipe(distinct((finding) => JSON.stringify(finding))))
    },
  }
}

const describe = ({
  replica: { state, version },
  index,
  timeMs,
  next,
  neighbours,
  ...last
}: Reached): Omit<ArchivedState<State>, 'isApproximate' | 'backup'> => ({
  state,
  index,
  position: statePosition(index, last.term),
  version,
  now: timeMs,
  next,
  neighbours: neighbours.flatMap(({ command, ...position }) =>
    command === null ? [] : [{ position: positionText(position), type: command.type, user: command.user ?? null }],
  ),
})
