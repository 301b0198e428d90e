import {
  catchError,
  concatMap,
  defer,
  EMPTY,
  endWith,
  finalize,
  ignoreElements,
  map,
  type Observable,
  type ObservableInput,
  of,
  type SchedulerLike,
  takeWhile,
  throwError,
  throwIfEmpty,
  timeout,
} from 'rxjs'
import type { TimeSliced } from '../../../src/service/timeSlices.js'
import {
  type ArchiveObject,
  type Base,
  basePrefix,
  basesFrom,
  isBase,
  isSegment,
  type ListedObject,
  parseListing,
  segmentPrefix,
  segmentsAfter,
} from '../../../src/store/archive/names.js'
import { type ClockReading, findExpired, findOldestKept, findWindow, type RetentionWindow } from '../../../src/store/archive/retention.js'
import { checksumOf } from '../../../src/store/archive/tail.js'
import type { WriterEffect, WriterEvent } from '../../../src/store/archive/writer.js'
import type { WaitOptions } from '../../base/abort.js'
import { describeThrown } from '../../base/text/thrown.js'
import { wallNowOf } from '../../base/time/clock.js'
import { inTimeSlices } from '../../raft/stateMachine/inTimeSlices.js'
import { byTime } from '../../raft/stateMachine/timeSlices.js'
import { isIntact, packBase, type Packed, packSegment } from './objects.js'
import type { ArchiveSink } from './sink.js'

/* Performs the writer's effects on a sink. Each task ends with one event, whatever the sink does. */

export interface TaskContext {
  /** A marble test answers with Observables. */
  readonly sink: {
    readonly [Call in keyof ArchiveSink]: (
      ...args: Parameters<ArchiveSink[Call]>
    ) => ObservableInput<Awaited<ReturnType<ArchiveSink[Call]>>>
  }
  readonly cluster: string
  readonly history: () => string
  /** False while this replica's state or clock may be wrong. */
  readonly mayWriteBase: () => boolean
  /** True while a majority confirms this replica's clock. */
  readonly mayPrune: () => boolean
  readonly hasOneVoter: () => boolean
  readonly warn: (message: string) => void
  readonly scheduler: SchedulerLike
}

/** A call gets a minute, and the time that its bytes take at 100 kB a second. */
const timeoutMsFor = (bytes: number): number => 60_000 + Math.floor(bytes / 100)

/** The listing of a whole history counts as a transfer of this size. */
const wholeListingBytes = 64 << 20

const call = <T>({ scheduler }: TaskContext, request: (options: WaitOptions) => ObservableInput<T>, bytes = 0): Observable<T> =>
  defer(() => {
    const controller = new AbortController()
    const first = timeoutMsFor(bytes)
    return defer(() => request({ signal: controller.signal })).pipe(
      timeout({ first, scheduler, with: () => throwError(() => new Error(`The sink has not answered within ${first} ms.`)) }),
      throwIfEmpty(() => new Error('Each function of the sink must return a promise.')),
      finalize(() => controller.abort()),
    )
  })

const compute = <T>({ scheduler }: TaskContext, work: () => TimeSliced<T>): Observable<T> =>
  inTimeSlices(scheduler, () => byTime(scheduler, work()))

const upload = <Described extends ArchiveObject>(context: TaskContext, pack: () => TimeSliced<Packed<Described>>): Observable<Described> =>
  compute(context, pack).pipe(
    concatMap(({ object, data }) =>
      call(context, (options) => context.sink.put(object.name, data, options), data.length).pipe(map(() => object)),
    ),
  )

const listBases = (context: TaskContext, from: number): Observable<ReadonlyArray<Base>> =>
  call(context, (options) => context.sink.list(basePrefix(context.history()), basesFrom(context.history(), from), options)).pipe(
    map((listing) => parseListing(listing).filter(isBase)),
  )

const attempt = (context: TaskContext, effect: WriterEffect): Observable<WriterEvent> => {
  const { sink, cluster, history, mayWriteBase, scheduler } = context
  const wallNow = wallNowOf(scheduler)
  switch (effect._tag) {
    case 'ListBases':
      return listBases(context, effect.from).pipe(map((bases) => ({ _tag: 'BasesListed', bases })))
    case 'ListSegments':
      return call(context, (options) => sink.list(segmentPrefix(history()), segmentsAfter(history(), effect.after), options)).pipe(
        map((listing) => ({
          _tag: 'SegmentsListed',
          segments: parseListing(listing).filter(isSegment),
          wallMs: mayWriteBase() ? wallNow() : null,
        })),
      )
    case 'WriteSegment': {
      const { entries } = effect
      const { previous } = entries[0]!
      const contents = { after: previous.index, afterChecksum: checksumOf(previous), entries }
      const commands = entries.reduce((sum, entry) => sum + entry.commands, 0)
      const summary = { history: history(), version: entries.at(-1)!.version, commands, timeMs: effect.timeMs ?? wallNow() }
      return upload(context, () => packSegment(contents, summary)).pipe(map((segment) => ({ _tag: 'SegmentWritten', segment })))
    }
    case 'WriteBase': {
      const { replica, last, timeMs } = effect
      const header = { cluster, history: history(), term: last.term, checksum: checksumOf(last), timeMs }
      return upload(context, () => packBase(replica, header)).pipe(map((base) => ({ _tag: 'BaseWritten', base })))
    }
    case 'Warn':
      context.warn(effect.message)
      return EMPTY
  }
}

/** Keeps the name of an error only if it says something, as `TypeError` does. */
const describeCause = (error: unknown): string => describeThrown(error).replace(/^Error: /, '')

export const performEffect = (context: TaskContext, effect: WriterEffect): Observable<WriterEvent> =>
  defer(() => attempt(context, effect)).pipe(
    catchError((error: unknown) =>
      of<WriterEvent>({
        _tag: effect._tag === 'WriteBase' ? 'BaseFailed' : 'RoundFailed',
        problem: `The archive cannot be written: ${describeCause(error)}`,
      }),
    ),
  )

/** Deletes what has expired in this replica's own history. First it reads back the base that replaces it. */
export const prune = (context: TaskContext, keepMs: number, clock: ClockReading): Observable<WriterEvent> => {
  const { sink, history, mayPrune, hasOneVoter } = context
  const listAll = (): Observable<ReadonlyArray<ListedObject>> =>
    call(context, (options) => sink.list(`${history()}/`, '', options), wholeListingBytes)
  const deleteBefore = (kept: Base, window: RetentionWindow): Observable<unknown> =>
    call(context, (options) => sink.get(kept.name, options), kept.bytes).pipe(
      concatMap((data) => compute(context, () => isIntact(kept, data))),
      concatMap((isWhole) => (isWhole ? listAll() : throwError(() => new Error(`${kept.name} is damaged: delete it.`)))),
      takeWhile(mayPrune),
      concatMap((listing) => findExpired(listing, kept, window)),
      concatMap(({ name }) => call(context, (options) => sink.delete(name, options))),
    )
  return listBases(context, 0).pipe(
    concatMap((bases) => {
      const window = findWindow(bases, keepMs, clock, hasOneVoter())
      const kept = findOldestKept(bases, window)
      return kept === undefined ? EMPTY : deleteBefore(kept, window)
    }),
    ignoreElements(),
    endWith(null),
    catchError((error: unknown) => of(`The archive cannot delete expired objects: ${describeCause(error)}`)),
    map((problem) => ({ _tag: 'Pruned', problem })),
  )
}
