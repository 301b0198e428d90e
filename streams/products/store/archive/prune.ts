import {
  catchError,
  concat,
  concatMap,
  defer,
  EMPTY,
  endWith,
  every,
  expand,
  filter,
  from,
  ignoreElements,
  isEmpty,
  map,
  mergeMap,
  type Observable,
  of,
  subscribeOn,
  take,
  takeWhile,
  tap,
  toArray,
} from 'rxjs'
import {
  type ArchiveObject,
  type Base,
  basePrefix,
  type ListedObject,
  parseName,
  segmentPrefix,
  segmentsAfter,
} from '../../../../src/products/store/archive/names.js'
import {
  type ClockReading,
  findOldestKept,
  findWindow,
  hasRecentChange,
  isReplacedBy,
  narrowWindow,
  type RetentionWindow,
} from '../../../../src/products/store/archive/retention.js'
import { dayMs } from '../../../../src/products/store/archive/writerState.js'
import { AgeCounter } from './ageCounter.js'
import { isIntact } from './objects.js'
import { call, compute, describeCause, listBases, listPage, type TaskContext } from './tasks.js'

/** A sweep ends after this many refusals, so keys that may not delete cost the same requests at any age. */
const maxRefusals = 100

/** Bases go one by one, because `verify` takes the oldest remaining base for the start of the archive. */
const parallelSegmentDeletes = 8

/** A sink that ignores `limit` lists a whole history, which counts as a transfer of this size. */
const wholeListingBytes = 64 << 20

interface Refusal {
  readonly name: string
  readonly error: unknown
}

type Visit<T> = { readonly _tag: 'Visited'; readonly result: T } | { readonly _tag: 'PageDue'; readonly after: string }

/**
 * Deletes what has expired in this replica's own history. Guarantees:
 *
 *  1. it deletes nothing before it has read back the base that stays, and has found no recent change before that base;
 *  2. it holds one page of segments at a time, and lists at most one page beyond the expired ones;
 *  3. bases go before segments, and old objects before new ones, so an interrupted run leaves no gap;
 *  4. a refused delete stops no other one for good, and the base that stays is downloaded at most once a day.
 */
export class Pruner {
  /** The last base that has passed the checks of guarantee 1. They count for a day, because a base can decay. */
  private approved: (Base & { readonly validUntil: number }) | null = null
  /** The name of the base before which the last run has found nothing. */
  private cleared: string | null = null
  /** For each prefix, the name at which refusals have ended the last sweep. */
  private readonly stoppedAt = new Map<string, string>()
  private readonly ages: AgeCounter

  constructor(
    private readonly context: TaskContext,
    private readonly keepMs: number,
  ) {
    this.ages = new AgeCounter(context, keepMs)
  }

  /** Emits the problem of this run, or null. */
  run(clock: ClockReading): Observable<string | null> {
    const { context } = this
    return listBases(context, 0).pipe(
      filter(() => context.mayPrune()), // The replica may have closed during the listing.
      concatMap(({ bases }) => this.windowOf(bases, clock).pipe(map((window) => ({ bases, window })))),
      concatMap(({ bases, window }) => {
        const kept = findOldestKept(bases, window)
        if (kept === undefined || (kept.name === this.cleared && kept.index === bases[0]?.index)) return EMPTY
        return this.deleteBefore(kept, window)
      }),
      catchError((error: unknown) => of({ error })),
      toArray(),
      map(([first]) => (first === undefined ? null : `The archive cannot delete expired objects: ${describeCause(first.error)}`)),
    )
  }

  private windowOf(bases: ReadonlyArray<Base>, clock: ClockReading): Observable<RetentionWindow> {
    const hasOneVoter = this.context.hasOneVoter()
    const window = findWindow(bases, this.keepMs, clock, hasOneVoter)
    if (!hasOneVoter) return of(window)
    return this.ages.count(bases).pipe(map((ages) => narrowWindow(window, bases, ages, this.keepMs)))
  }

  private deleteBefore(kept: Base, window: RetentionWindow): Observable<Refusal> {
    const prefixes = [basePrefix(kept.history), segmentPrefix(kept.history)]
    return concat(...prefixes.map((prefix) => this.visitReplaced(kept, prefix, '', () => of(true)))).pipe(
      isEmpty(),
      tap((isCleared) => (this.cleared = isCleared ? kept.name : null)),
      filter((isCleared) => !isCleared),
      concatMap(() => this.approve(kept, window)),
      concatMap(() => prefixes),
      concatMap((prefix) => this.sweepTwice(kept, prefix)),
    )
  }

  /** Emits if the objects before `kept` may go. */
  private approve(kept: Base, window: RetentionWindow): Observable<unknown> {
    const { context, approved } = this
    const { history, name, index, bytes } = kept
    if (approved?.name === name && context.scheduler.now() < approved.validUntil) return of(true)
    const after = approved !== null && approved.index < index ? segmentsAfter(history, approved.index) : ''
    return this.visitReplaced(kept, segmentPrefix(history), after, (segment) => of(segment)).pipe(
      every((segment) => !hasRecentChange(segment, window)),
      filter(Boolean),
      concatMap(() => call(context, (options) => context.sink.get(name, options), bytes)),
      concatMap((data) => compute(context, () => isIntact(kept, data))),
      tap((isWhole) => {
        if (!isWhole) throw new Error(`${name} is damaged: delete it.`)
        this.approved = { ...kept, validUntil: context.scheduler.now() + dayMs }
      }),
    )
  }

  /** Locks end for the oldest objects first. But some never end, so a second sweep goes on behind them. */
  private sweepTwice(kept: Base, prefix: string): Observable<Refusal> {
    return this.sweep(kept, prefix, '').pipe(
      concatMap((refusals) => {
        const stop = refusals[maxRefusals - 1]?.name
        if (stop === undefined) return refusals
        const formerStop = this.stoppedAt.get(prefix) ?? ''
        return this.sweep(kept, prefix, formerStop > stop ? formerStop : stop).pipe(
          tap((more) => this.stoppedAt.set(prefix, more[maxRefusals - 1]?.name ?? '')),
          concatMap(() => refusals),
        )
      }),
    )
  }

  private sweep(kept: Base, prefix: string, after: string): Observable<ReadonlyArray<Refusal>> {
    const { context } = this
    const remove = ({ name }: ArchiveObject): Observable<Refusal> =>
      call(context, (options) => context.sink.delete(name, options)).pipe(
        ignoreElements(),
        catchError((error: unknown) => of({ name, error })),
      )
    const removeIfAllowed = (object: ArchiveObject): Observable<Refusal | null> =>
      defer(() => (context.mayPrune() ? remove(object) : of(null))).pipe(subscribeOn(context.scheduler))
    const concurrency = prefix === basePrefix(kept.history) ? 1 : parallelSegmentDeletes
    return this.visitReplaced(kept, prefix, after, removeIfAllowed, concurrency).pipe(
      takeWhile((refusal) => refusal !== null),
      take(maxRefusals),
      toArray(),
    )
  }

  /** Visits the objects that `kept` replaces, in order. It lists the next page only when it has visited the last. */
  private visitReplaced<T>(
    kept: Base,
    prefix: string,
    start: string,
    visit: (object: ArchiveObject) => Observable<T>,
    concurrency = 1,
  ): Observable<T> {
    const visitPage = (page: ReadonlyArray<ListedObject>): Observable<Visit<T>> => {
      const objects = page.flatMap(({ name }) => parseName(name) ?? [])
      const replaced = objects.filter((object) => isReplacedBy(kept, object))
      const last = replaced.length === objects.length ? page.slice(-1) : []
      return from(replaced).pipe(
        mergeMap(visit, concurrency),
        map((result): Visit<T> => ({ _tag: 'Visited', result })),
        endWith(...last.map(({ name }): Visit<T> => ({ _tag: 'PageDue', after: name }))),
      )
    }
    return of<Visit<T>>({ _tag: 'PageDue', after: start }).pipe(
      expand((step) =>
        step._tag === 'PageDue' ? listPage(this.context, prefix, step.after, wholeListingBytes).pipe(concatMap(visitPage)) : EMPTY,
      ),
      concatMap((step) => (step._tag === 'Visited' ? of(step.result) : EMPTY)),
    )
  }
}
