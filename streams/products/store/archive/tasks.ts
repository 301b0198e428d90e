import { catchError, concatMap, defer, EMPTY, filter, map, type Observable, type ObservableInput, of, type SchedulerLike } from 'rxjs'
import type { TimeSliced } from '../../../../src/timeSlices.js'
import { FirstByName } from '../../../../src/products/store/archive/firstByName.js'
import {
  type ArchiveObject,
  type Base,
  basePrefix,
  basesFrom,
  isBase,
  isSegment,
  type ListedObject,
  parseListing,
  parseName,
  segmentPrefix,
  segmentsAfter,
  splitListing,
} from '../../../../src/products/store/archive/names.js'
import { checksumOf, type Overlap } from '../../../../src/products/store/archive/tail.js'
import type { WriterEffect, WriterEvent } from '../../../../src/products/store/archive/writer.js'
import { describeThrown } from '../../../base/text/thrown.js'
import { wallNowOf } from '../../../base/time/clock.js'
import { inTimeSlices } from '../../../stateMachine/inTimeSlices.js'
import { byTime } from '../../../stateMachine/timeSlices.js'
import type { TextFile } from '../../../storage/disk/textFile.js'
import { callSink } from './calls.js'
import { packBase, type Packed, packSegment, unpackSegment } from './objects.js'
import { type ArchiveSink, type SinkCallOptions, withLimit } from './sink.js'

/* Performs the writer's effects on a sink. Each listing and upload ends with one event, whatever the sink does. */

export interface TaskContext {
  /** A marble test answers with Observables. */
  readonly sink: {
    readonly [Call in keyof ArchiveSink]: (
      ...args: Parameters<ArchiveSink[Call]>
    ) => ObservableInput<Awaited<ReturnType<ArchiveSink[Call]>>>
  }
  readonly cluster: string
  readonly history: () => string
  /** The version of the last committed configuration. */
  readonly clusterVersion?: () => number | undefined
  /** False while this replica's state or clock may be wrong. */
  readonly mayWriteBase: () => boolean
  /** True while this replica runs, and a majority confirms its clock. */
  readonly mayPrune: () => boolean
  readonly hasOneVoter: () => boolean
  readonly agesFile: TextFile
  /** Emits once. True proves that this cluster has not committed the entry, and false proves nothing. */
  readonly isBeyondCluster: (index: number) => Observable<boolean>
  /** Tells the other replicas the name of an uploaded segment. */
  readonly announce: (name: string) => void
  readonly warn: (message: string) => void
  readonly scheduler: SchedulerLike
}

/** A call gets a minute, and the time that its bytes take at 100 kB a second. Progress renews that time. */
const timeoutMsFor = (bytes: number): number => 60_000 + Math.floor(bytes / 100)

export const call = <T>({ scheduler }: TaskContext, request: (options: SinkCallOptions) => ObservableInput<T>, bytes = 0): Observable<T> =>
  callSink(scheduler, timeoutMsFor(bytes), request)

export const compute = <T>({ scheduler }: TaskContext, work: () => TimeSliced<T>): Observable<T> =>
  inTimeSlices(scheduler, () => byTime(scheduler, work()))

const upload = <Described extends ArchiveObject>(context: TaskContext, pack: () => TimeSliced<Packed<Described>>): Observable<Described> =>
  compute(context, pack).pipe(
    concatMap(({ object, data }) =>
      call(context, (options) => context.sink.put(object.name, data, options), data.length).pipe(map(() => object)),
    ),
  )

export const listBases = (context: TaskContext, from: number): Observable<Record<'bases' | 'incomplete', ReadonlyArray<Base>>> =>
  call(context, (options) => context.sink.list(basePrefix(context.history()), basesFrom(context.history(), from), options)).pipe(
    concatMap((listing) => compute(context, () => splitListing(listing))),
    map(({ complete, incomplete }) => ({ bases: complete.filter(isBase), incomplete: incomplete.filter(isBase) })),
  )

/** A page usually holds all segments between two bases. */
const pageLength = 2_000

/** A sink may ignore the limit, and answer with a whole history in any order. */
function* takePage(listing: ReadonlyArray<ListedObject>, after: string): TimeSliced<ReadonlyArray<ListedObject>> {
  const first = new FirstByName<ListedObject>(pageLength)
  for (const object of listing) {
    if (object.name > after) first.add(object)
    yield
  }
  return first.sorted()
}

/** Lists the first objects after a name, in order. The listing has the time limit of a transfer of `bytes`. */
export const listPage = (context: TaskContext, prefix: string, after: string, bytes = 0): Observable<ReadonlyArray<ListedObject>> =>
  call(context, (options) => context.sink.list(prefix, after, withLimit(context.sink, options, pageLength)), bytes).pipe(
    concatMap((listing) => compute(context, () => takePage(listing, after))),
  )

/** A full page may end among segments with the same index, so the next page repeats that index if it can. */
const findCut = (page: ReadonlyArray<ListedObject>, after: number): number | undefined => {
  const last = page.length < pageLength ? undefined : page.flatMap(({ name }) => parseName(name) ?? []).at(-1)
  return last && Math.max(after + 1, last.index - 1)
}

/** Emits the event of a listing, unless its last object has an entry that this cluster has never reached. */
const unlessForked = (context: TaskContext, object: ArchiveObject | undefined, listed: () => WriterEvent): Observable<WriterEvent> =>
  object === undefined
    ? of(listed())
    : context.isBeyondCluster(object.index).pipe(map((isBeyond) => (isBeyond ? { _tag: 'ForkFound', object } : listed())))

/** An unreadable segment proves no fork. The next recount tries again, and `verify` reports damage. */
const compareSegments = (context: TaskContext, { inner, outer }: Overlap): Observable<WriterEvent> =>
  call(context, (options) => context.sink.get(outer.name, options), outer.bytes).pipe(
    map((data) => unpackSegment(outer, data).entries.find(({ index }) => index === inner.index)),
    filter((entry) => entry === undefined || checksumOf(entry) !== inner.checksum),
    map((): WriterEvent => ({ _tag: 'ForkFound', object: inner })),
    catchError(() => EMPTY),
  )

const attempt = (context: TaskContext, effect: WriterEffect): Observable<WriterEvent> => {
  const { cluster, history, mayWriteBase, scheduler } = context
  const wallNow = wallNowOf(scheduler)
  switch (effect._tag) {
    case 'ListBases':
      return listBases(context, effect.from).pipe(
        concatMap((listed) => unlessForked(context, listed.bases.at(-1), () => ({ _tag: 'BasesListed', ...listed }))),
      )
    case 'ListSegments':
      return listPage(context, segmentPrefix(history()), segmentsAfter(history(), effect.after)).pipe(
        concatMap((listing) => {
          const segments = parseListing(listing).filter(isSegment)
          return unlessForked(context, segments.at(-1), () => ({
            _tag: 'SegmentsListed',
            segments,
            cutAfter: findCut(listing, effect.after),
            wallMs: mayWriteBase() ? wallNow() : null,
          }))
        }),
      )
    case 'CompareSegments':
      return compareSegments(context, effect)
    case 'Announce':
      context.announce(effect.name)
      return EMPTY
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
      const header = {
        cluster,
        clusterVersion: context.clusterVersion?.(),
        history: history(),
        term: last.term,
        checksum: checksumOf(last),
        timeMs,
      }
      return upload(context, () => packBase(replica, header)).pipe(map((base) => ({ _tag: 'BaseWritten', base })))
    }
    case 'Warn':
      context.warn(effect.message)
      return EMPTY
  }
}

/** Keeps the name of an error only if it says something, as `TypeError` does. */
export const describeCause = (error: unknown): string => describeThrown(error).replace(/^Error: /, '')

export const performEffect = (context: TaskContext, effect: WriterEffect): Observable<WriterEvent> =>
  defer(() => attempt(context, effect)).pipe(
    catchError((error: unknown) =>
      of<WriterEvent>({
        _tag: effect._tag === 'WriteBase' ? 'BaseFailed' : 'RoundFailed',
        problem: `The archive cannot be written: ${describeCause(error)}`,
      }),
    ),
  )
