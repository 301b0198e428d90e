import { itemsOf } from '../dispatch/queue.js'
import type { Coverage } from './coverage.js'
import type { Base, Segment } from './names.js'
import type { Checkpoint, Unarchived } from './progress.js'
import { maxSegmentBytes, maxTailBytes, oldestOf, type Predecessor, type Tail, tailOf } from './tail.js'

/* The state of an archive's writer, and the times at which its work is due. Times named `…At` are monotonic. */

export interface WriterSettings {
  readonly everyMs: number
  readonly keepMs: number
}

/** A round lists the bases if they may matter, lists the segments, and uploads the entries that are due. */
type Round =
  | { readonly _tag: 'Idle'; readonly notBefore: number }
  /**
   * It ends with the first upload after `endsAt`. Otherwise a slow sink would never be listed, and get no base.
   * `relistsAfter` is the `uploadedAfter` that this round has taken over.
   */
  | { readonly _tag: 'Running'; readonly endsAt: number; readonly relistsAfter?: number }

/** A base is written beside the rounds, so that a large one delays no segment. */
type BaseTask =
  | { readonly _tag: 'Idle' }
  /** The leader writes it at `dueAt`, if a listing still shows the need. That listing should have `written`. */
  | { readonly _tag: 'Wanted'; readonly dueAt: number; readonly written?: Base }
  | { readonly _tag: 'Writing' }
  /** A round that began earlier may not see it, so only the next round decides again. */
  | { readonly _tag: 'Written'; readonly written: Base }

/** The leader of `term` says that it has uploaded the entries in (`after`, `index`], the last of them as `name`. */
interface Word extends Pick<Segment, 'name' | 'after' | 'index'> {
  readonly term: number
  readonly isTrusted: boolean
}

export interface WriterState extends WriterSettings {
  readonly role: 'Leader' | 'Follower' | 'Closing'
  readonly round: Round
  readonly baseTask: BaseTask
  /** The number of bases in a row that the sink has listed with a wrong length. */
  readonly resizedBases: number
  readonly tail: Tail
  /** The entries before the tail that are archived by the leader's word, and that no listing has shown yet. */
  readonly promised: Tail
  readonly word: Word | null
  /** The replica at present. Null before the store has begun. */
  readonly head: Checkpoint | null
  /** The replica after the last start, gap or migration. It is kept until the archive is known to reach it. */
  readonly baseSource: Checkpoint | null
  /** Since this time, segments alone may not lead to the present state. */
  readonly baseMissingAt: number | null
  readonly coverage: Coverage | null
  /** The first round after this time lists the whole coverage again, and so notices a deleted segment. */
  readonly recountAt: number
  /** The first round after this time lists the bases again. */
  readonly relistAt: number
  /**
   * The index after which this replica has uploaded segments since it listed the bases, or Infinity. Another cluster
   * may have uploaded the same indexes at the same moment, so that round also lists these segments again.
   */
  readonly uploadedAfter: number
  /** The index of the newest base, which this replica may not have reached. */
  readonly newestIndex: number
  /** The index of the oldest base. A restart applies expired entries again, and must not bring them back. */
  readonly oldestIndex: number
  /** The last entry whose state is known to be restorable. */
  readonly saved: Predecessor | null
  /** The time of the next round if nothing else causes one. */
  readonly checkAt: number
  readonly problems: Readonly<Record<'fork' | 'round' | 'base' | 'retention' | 'forkedHistory', string | null>>
}

export const initialWriterState = ({ everyMs, keepMs }: WriterSettings): WriterState => ({
  everyMs,
  keepMs,
  role: 'Follower',
  round: { _tag: 'Idle', notBefore: 0 },
  baseTask: { _tag: 'Idle' },
  resizedBases: 0,
  tail: tailOf([]),
  promised: tailOf([]),
  word: null,
  head: null,
  baseSource: null,
  baseMissingAt: null,
  coverage: null,
  recountAt: 0,
  relistAt: 0,
  uploadedAfter: Infinity,
  newestIndex: 0,
  oldestIndex: 0,
  saved: null,
  checkAt: Infinity,
  problems: { fork: null, round: null, base: null, retention: null, forkedHistory: null },
})

export const appliedIndexOf = ({ head }: WriterState): number => head?.last.index ?? 0

/** Such a replica is catching up, or runs on an old copy of a disk. It neither writes a base nor deletes anything. */
export const isBehindBase = (state: WriterState): boolean => appliedIndexOf(state) < state.newestIndex

/** The last entry that this replica has seen in the archive's newest chain. */
export const archivedIndexOf = ({ newestIndex, coverage }: WriterState): number => Math.max(newestIndex, coverage?.index ?? 0)

export const dayMs = 86_400_000

/** A store with changes gets a base at least this often, because only a base lets older data expire. */
export const baseIntervalMs = ({ keepMs }: WriterSettings): number => Math.min(dayMs, keepMs)

/** Even an idle store lists its archive this often, to expire data and to notice a loss. The default is an hour. */
export const checkIntervalMs = (settings: WriterSettings): number => Math.max(settings.everyMs, Math.ceil(baseIntervalMs(settings) / 24))

/** A writer relies this long on its listing of the bases, and on the leader's word. The default is three minutes. */
export const relistMs = (settings: WriterSettings): number => Math.min(18 * settings.everyMs, checkIntervalMs(settings))

/** The time in which the leader should have written a base, at a megabyte of state a second. */
export const baseGraceMs = ({ everyMs, head }: WriterState): number => everyMs + Math.floor((head?.replica.stateBytes ?? 0) / 1_000)

/** The leader uploads early, so that followers usually find their entries in the archive. */
export const segmentDueAt = ({ role, tail, everyMs, coverage, baseTask }: WriterState): number => {
  // Another replica may write the first base at a later entry. Segments before it would look like the loss of a base.
  if (coverage === null && baseTask._tag === 'Wanted') return Infinity
  const appliedAt = oldestOf(tail)?.appliedAt ?? Infinity
  if (role === 'Closing' || tail.bytes >= (role === 'Leader' ? maxSegmentBytes : maxTailBytes / 2)) return appliedAt
  return appliedAt + (role === 'Leader' ? Math.ceil(0.75 * everyMs) : everyMs)
}

export const baseDueAt = (state: WriterState): number => {
  const { baseTask, role } = state
  if (baseTask._tag === 'Wanted') return baseTask.dueAt + (role === 'Follower' ? baseGraceMs(state) : 0)
  return baseTask._tag === 'Written' ? 0 : Infinity
}

/** A busy store has a round before this time anyway. */
const relistDueAt = ({ uploadedAfter, relistAt, everyMs }: WriterState): number =>
  uploadedAfter < Infinity ? relistAt + everyMs : Infinity

export const roundDueAt = (state: WriterState): number =>
  state.round._tag === 'Idle'
    ? Math.max(state.round.notBefore, Math.min(state.checkAt, segmentDueAt(state), baseDueAt(state), relistDueAt(state)))
    : Infinity

/** The time of the oldest change that the archive may lack. Infinity if it has all. */
export const unsavedSince = ({ tail, baseMissingAt }: WriterState): number =>
  Math.min(oldestOf(tail)?.appliedAt ?? Infinity, baseMissingAt ?? Infinity)

/** Returns null while the archive may need a base of an earlier state, which only a replay could bring back. */
export const unarchivedOf = ({ head, baseMissingAt, promised, tail }: WriterState): Unarchived | null =>
  head === null || baseMissingAt !== null
    ? null
    : [...itemsOf(promised.entries), ...itemsOf(tail.entries)].map(({ previous, index, commands }) => [previous.index, index, commands])
