import type { Transition } from '../../../transition.js'
import { itemsOf } from '../dispatch/queue.js'
import { coverageOf, extendCoverage, isReplayLong, reachOf } from './coverage.js'
import type { ArchiveObject, Base, Segment } from './names.js'
import type { Checkpoint, ArchiveProgress } from './progress.js'
import {
  appendEntries,
  dropArchived,
  findForks,
  findOverlaps,
  findRival,
  maxTailBytes,
  nextSegment,
  oldestOf,
  type Overlap,
  type TailEntry,
} from './tail.js'
import { describeFork, describeGapBefore, describeLostBase, describeResized } from './warnings.js'
import { hearWord, judgeWord, recallPromised } from './word.js'
import {
  appliedIndexOf,
  archivedIndexOf,
  baseDueAt,
  baseGraceMs,
  baseIntervalMs,
  checkIntervalMs,
  dayMs,
  isBehindBase,
  relistMs,
  roundDueAt,
  segmentDueAt,
  type WriterState,
} from './writerState.js'

/*
 * The writer of an archive. Every replica runs one, and they coordinate through listings: each uploads what is due
 * and still missing. Committed entries are equal everywhere, so overlaps are harmless. Guarantees:
 *
 *  1. while the sink works and has a base, a round for an entry begins within `everyMs`, unless the leader has
 *     promised that it is archived (word.ts);
 *  2. an entry is dropped only when the archive has it, or has let it expire;
 *  3. where segments cannot lead to the present state, a base follows, and a gap is reported;
 *  4. nothing waits for the writer. A full tail takes no more entries;
 *  5. the listing that shows another cluster's entry ends the writer, before any further upload.
 */

export type WriterEvent =
  | ({ readonly _tag: 'Applied' } & ArchiveProgress)
  | { readonly _tag: 'RoleChanged'; readonly role: WriterState['role'] }
  | { readonly _tag: 'TimerFired' }
  | { readonly _tag: 'BasesListed'; readonly bases: ReadonlyArray<Base>; readonly incomplete?: ReadonlyArray<Base> }
  /** `wallMs` is null while this replica's clock or state may be wrong. It writes no base then. */
  | {
      readonly _tag: 'SegmentsListed'
      readonly segments: ReadonlyArray<Segment>
      readonly wallMs: number | null
      /** The listing was long, and may lack segments that end after this entry. */
      readonly cutAfter?: number | undefined
    }
  | { readonly _tag: 'SegmentWritten'; readonly segment: Segment }
  | { readonly _tag: 'WordHeard'; readonly term: number; readonly segment: Segment }
  | { readonly _tag: 'ForkFound'; readonly object: ArchiveObject }
  | { readonly _tag: 'ForkedHistoryListed'; readonly problem: string | null }
  | { readonly _tag: 'RoundFailed'; readonly problem: string }
  | { readonly _tag: 'BaseWritten'; readonly base: Base }
  | { readonly _tag: 'BaseFailed'; readonly problem: string }
  | { readonly _tag: 'Pruned'; readonly problem: string | null }

export type WriterEffect =
  | { readonly _tag: 'ListBases'; readonly from: number }
  | { readonly _tag: 'ListSegments'; readonly after: number }
  | { readonly _tag: 'WriteSegment'; readonly entries: ReadonlyArray<TailEntry>; readonly timeMs: number | null }
  | ({ readonly _tag: 'WriteBase'; readonly timeMs: number } & Checkpoint)
  | ({ readonly _tag: 'CompareSegments' } & Overlap)
  | { readonly _tag: 'Announce'; readonly name: string }
  | { readonly _tag: 'Warn'; readonly message: string }

type Next = Transition<WriterState, WriterEffect>

export const stepWriter = (state: WriterState, event: WriterEvent, now: number): Next => {
  switch (event._tag) {
    case 'Applied':
      return [follow(state, event, now), []]
    case 'RoleChanged':
      return [event.role === 'Closing' ? beginClosing(recallPromised(state), now) : changeRole(state, event.role, now), []]
    case 'TimerFired':
      return roundDueAt(state) <= now ? beginRound(state, now) : [state, []]
    case 'BasesListed':
      return takeBases(checkLength(expireCoverage(state, now), event.incomplete ?? [], now), event.bases, now)
    case 'SegmentsListed':
      return takeListing(recallPromised(state), event, now)
    case 'SegmentWritten': {
      const [next, effects] = continueRound(
        takeSegments({ ...state, uploadedAfter: Math.min(state.uploadedAfter, event.segment.after) }, [event.segment]),
        state.round._tag === 'Running' ? state.round.endsAt : now,
        now,
      )
      return [next, state.role === 'Leader' ? [{ _tag: 'Announce', name: event.segment.name }, ...effects] : effects]
    }
    case 'WordHeard':
      return [hearWord(state, event.term, event.segment, now), []]
    case 'ForkFound':
      return endAtFork(state, event.object)
    case 'ForkedHistoryListed':
      return [withProblems(state, { forkedHistory: event.problem }), []]
    case 'RoundFailed': {
      const notBefore = now + Math.ceil(state.everyMs / (state.problems.round === null ? 10 : 2))
      const uploadedAfter = Math.min(state.uploadedAfter, relistsAfter(state))
      return [{ ...withProblems(state, { round: event.problem }), uploadedAfter, round: { _tag: 'Idle', notBefore }, checkAt: now }, []]
    }
    case 'BaseWritten': {
      const baseSource = state.baseSource?.last.index === event.base.index ? null : state.baseSource
      return [{ ...state, baseSource, baseTask: { _tag: 'Written', written: event.base } }, []]
    }
    case 'BaseFailed':
      return [{ ...withProblems(state, { base: event.problem }), baseTask: { _tag: 'Wanted', dueAt: now + baseGraceMs(state) } }, []]
    case 'Pruned':
      return [withProblems(state, { retention: event.problem }), []]
  }
}

const withProblems = (state: WriterState, changed: Partial<WriterState['problems']>): WriterState => ({
  ...state,
  problems: { ...state.problems, ...changed },
})

/** A full tail keeps its oldest entries, because only they continue the archive. */
const follow = (state: WriterState, { checkpoint: head, entries, skipped = [] }: ArchiveProgress, now: number): WriterState => {
  const isKept = entries !== null && state.tail.bytes < maxTailBytes
  const tail = appendEntries(state.tail, isKept ? entries : skipped)
  if (isKept && head.replica.version === state.head?.replica.version)
    return { ...state, head, tail, baseSource: withTime(state.baseSource, head) }
  return { ...state, head, tail, baseSource: head, ...(state.baseMissingAt === null && { baseMissingAt: now, checkAt: now }) }
}

/** A snapshot has no time, but it was still the state when the next change came. */
const withTime = (baseSource: Checkpoint | null, { replica }: Checkpoint): Checkpoint | null =>
  baseSource?.timeMs === null ? { ...baseSource, timeMs: replica.changes[0]?.now ?? null } : baseSource

/** An archive that is ahead of a new leader may be another cluster's, so that leader lists it again. */
const changeRole = (state: WriterState, role: WriterState['role'], now: number): WriterState => ({
  ...state,
  role,
  relistAt: 0,
  ...(role === 'Leader' && archivedIndexOf(state) > appliedIndexOf(state) && { checkAt: now }),
})

/** Ends all pauses. */
const beginClosing = (state: WriterState, now: number): WriterState => ({
  ...state,
  role: 'Closing',
  checkAt: now,
  ...(state.round._tag === 'Idle' && { round: { _tag: 'Idle', notBefore: now } }),
  ...(state.baseTask._tag === 'Wanted' && { baseTask: { _tag: 'Idle' } }),
})

const needsBaseListing = (state: WriterState, now: number): boolean =>
  state.baseTask._tag !== 'Idle' ||
  state.baseMissingAt !== null ||
  isBehindBase(state) ||
  now >= Math.min(state.relistAt, state.recountAt, state.checkAt)

/** If the listing lacks the base that was just written, the next one waits. So a faulty sink causes no busy loop. */
const beginRound = (state: WriterState, now: number): Next => [
  {
    ...state,
    round: { _tag: 'Running', endsAt: now + state.everyMs },
    ...(state.baseTask._tag === 'Written' && {
      baseTask: { ...state.baseTask, _tag: 'Wanted', dueAt: now + Math.ceil(state.everyMs / 4) },
    }),
  },
  [needsBaseListing(state, now) ? { _tag: 'ListBases', from: state.coverage?.base.index ?? 0 } : listSegments(state, 0)],
]

const expireCoverage = (state: WriterState, now: number): WriterState =>
  now < state.recountAt
    ? state
    : { ...state, coverage: state.coverage && coverageOf(state.coverage.base), recountAt: now + checkIntervalMs(state) }

const takeBases = (state: WriterState, listed: ReadonlyArray<Base>, now: number): Next => {
  const known = state.coverage
  const newest = listed.filter(({ index }) => index <= appliedIndexOf(state)).at(-1) ?? null
  const coverage = newest?.index === known?.base.index ? known : newest && coverageOf(newest)
  const oldestIndex = known === null ? (listed[0]?.index ?? state.baseSource?.last.index ?? 0) : state.oldestIndex
  const newestIndex = listed.at(-1)?.index ?? 0
  const round = { ...state.round, relistsAfter: state.uploadedAfter }
  const next = { ...state, round, coverage, oldestIndex, newestIndex, relistAt: now + relistMs(state), uploadedAfter: Infinity }
  const warnings = known !== null && listed.length === 0 ? warn(describeLostBase(known.base)) : []
  return [next, [...warnings, listSegments(next, 0)]]
}

const relistsAfter = ({ round }: WriterState): number => (round._tag === 'Running' ? (round.relistsAfter ?? Infinity) : Infinity)

/** Skips the segments that neither the tail nor the coverage needs, for example after a long absence. */
const listSegments = (state: WriterState, listedUpTo: number): WriterEffect => {
  const waiting = itemsOf(recallPromised(state).tail.entries).find(({ index }) => index > listedUpTo)
  const needed = Math.min(relistsAfter(state), state.coverage?.index ?? Infinity, waiting?.previous.index ?? appliedIndexOf(state))
  return { _tag: 'ListSegments', after: Math.max(listedUpTo, needed) }
}

/** A sink that changes lengths spoils each base. So the pause after such a base grows eightfold, up to a day. */
const checkLength = (state: WriterState, incomplete: ReadonlyArray<Base>, now: number): WriterState => {
  const written = state.baseTask._tag === 'Wanted' ? state.baseTask.written : undefined
  if (written === undefined) return state
  if (!incomplete.some(({ name }) => name === written.name)) return { ...state, resizedBases: 0 }
  const resizedBases = state.resizedBases + 1
  const dueAt = now + Math.min(dayMs, state.everyMs * 8 ** resizedBases)
  return { ...withProblems(state, { base: describeResized(written) }), resizedBases, baseTask: { _tag: 'Wanted', dueAt } }
}

const takeListing = (
  state: WriterState,
  { segments, wallMs, cutAfter = Infinity }: Extract<WriterEvent, { _tag: 'SegmentsListed' }>,
  now: number,
): Next => {
  const [fork = findRival(segments)] = findForks(state.tail, segments)
  if (fork !== undefined) return endAtFork(state, fork)
  const listed = judgeWord(takeSegments(state, segments), segments)
  if (cutAfter < appliedIndexOf(state)) return [listed, [listSegments(listed, cutAfter)]]
  const [planned, baseEffects] = planBase(listed, segments, wallMs, now)
  const [next, effects] = continueRound(planned, Infinity, now)
  return [next, [...effects, ...baseEffects, ...compareOverlaps(state, segments)]]
}

/** Each comparison costs a download, and a slow sink has many harmless overlaps. */
const maxComparisons = 4

/** The tail cannot show a fork at earlier entries. A writer lists their segments at its start and at each recount. */
const compareOverlaps = (state: WriterState, segments: ReadonlyArray<Segment>): ReadonlyArray<WriterEffect> =>
  findOverlaps(segments, oldestOf(state.tail)?.previous.index ?? appliedIndexOf(state))
    .slice(-maxComparisons)
    .map((overlap) => ({ _tag: 'CompareSegments', ...overlap }))

/** A segment that is ahead of this replica may belong to a fork, so it takes nothing from the tail. */
const takeSegments = (state: WriterState, segments: ReadonlyArray<Segment>): WriterState => ({
  ...state,
  coverage: state.coverage && extendCoverage(state.coverage, segments),
  tail: dropArchived(state.tail, [
    { after: 0, index: state.oldestIndex },
    ...segments.filter(({ index }) => index <= appliedIndexOf(state)),
  ]),
})

/** Uploads the next segment, or ends the round. */
const continueRound = (state: WriterState, endsAt: number, now: number): Next => {
  const { tail, head } = state
  const saved = state.baseMissingAt === null ? (oldestOf(tail)?.previous ?? head?.last ?? null) : state.saved
  if (segmentDueAt(state) > now || now >= endsAt)
    return [{ ...withProblems(state, { round: null }), saved, round: { _tag: 'Idle', notBefore: now } }, []]
  return [{ ...state, saved }, [{ _tag: 'WriteSegment', entries: nextSegment(tail), timeMs: head?.timeMs ?? null }]]
}

/** Finds out whether the archive leads to the present state, and writes a base if one is due. */
const planBase = (listed: WriterState, segments: ReadonlyArray<Segment>, wallMs: number | null, now: number): Next => {
  const { head, coverage, baseTask } = listed
  if (head === null) return [listed, []]
  const reach = coverage === null ? 0 : reachOf(coverage, listed.tail, segments)
  const isMissing = reach < head.last.index || coverage?.base.version !== head.replica.version
  const state: WriterState = isMissing
    ? { ...listed, baseMissingAt: listed.baseMissingAt ?? now, checkAt: now + listed.everyMs }
    : { ...listed, baseMissingAt: null, baseSource: null, checkAt: now + checkIntervalMs(listed) }
  if (baseTask._tag === 'Writing' || baseTask._tag === 'Written') return [state, []]
  if (wallMs === null || isBehindBase(state) || !needsBase(state, head, wallMs))
    return [{ ...withProblems(state, { base: null }), baseTask: { _tag: 'Idle' } }, []]
  const wanting: WriterState = baseTask._tag === 'Wanted' ? state : { ...state, baseTask: { _tag: 'Wanted', dueAt: now } }
  if (baseDueAt(wanting) > now) return [wanting, []]

  const source = state.baseSource ?? head
  const timeMs = state.baseSource?.timeMs ?? Math.max(wallMs, source.timeMs ?? 0)
  const migration =
    coverage && [...segments, ...itemsOf(state.tail.entries), source.replica].find(({ version }) => version > coverage.base.version)
  const warnings = warn(coverage && describeGapBefore(source.replica, reach, migration?.version))
  return [{ ...state, baseTask: { _tag: 'Writing' } }, [...warnings, { _tag: 'WriteBase', ...source, timeMs }]]
}

const needsBase = (state: WriterState, head: Checkpoint, wallMs: number): boolean => {
  const { coverage, role } = state
  if (coverage === null || state.baseMissingAt !== null) return true
  const ageMs = wallMs - coverage.base.timeMs
  if (role === 'Closing' || head.last.index === coverage.base.index) return false
  const isMisdated = ageMs <= -dayMs && (head.timeMs ?? 0) <= wallMs
  // An entry without commands counts too, because it may have erased a reply that the last base still holds.
  return isReplayLong(coverage) || ageMs >= baseIntervalMs(state) || isMisdated
}

const endAtFork = (state: WriterState, object: ArchiveObject): Next => [withProblems(state, { fork: describeFork(object) }), []]

const warn = (message: string | null): ReadonlyArray<WriterEffect> => (message === null ? [] : [{ _tag: 'Warn', message }])
