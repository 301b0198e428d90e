import { doubled } from '../../../doubled.js'
import type { Grace } from '../../../raft/electionWait.js'
import { firstGraceMs, maxGraceMs } from '../../../grace.js'
import { type FormatRules, supports } from '../../../values/formats.js'
import * as shape from '../format/shape.js'
import type { Jobs } from './jobs.js'

/*
 * Protection from poison commands, whose reducer blocks the leader beyond an election timeout, or crashes it. Without
 * it, the retries of one such command would bring down one leader after another.
 *
 *  1. Before a leader reduces a batch that is retried or known to be slow, it commits an attempt marker. Followers
 *     then wait longer before they start an election.
 *  2. After two terms without a result, each command of the batch gets its own marker, which finds the culprit.
 *  3. A command that was running at the end of two such terms is poison. It fails without being run.
 *
 * A term that ends with a hand-over does not count, because its leader was in good health.
 *
 * The runs of jobs use the first step too. Their marker is the `grace` of a note (jobs.ts).
 */

const MarkedBatch = shape.intersection([
  shape.type({ session: shape.number, serial: shape.number }),
  // `resumes` says that the leader of the last attempt has handed over. It needs cluster version 6.
  shape.partial({ resumes: shape.boolean }),
])

/** Announces that these batches are reduced next, or with `at` one command. It is ignored in another term. */
export const MarkerEntry = shape.intersection([
  shape.type({ _tag: shape.literal('Note'), term: shape.number, batches: shape.readonlyArray(MarkedBatch) }),
  shape.partial({ at: shape.number }),
])
export type MarkerEntry = shape.TypeOf<typeof MarkerEntry>

/** The attempts at a batch that has no result yet. Snapshots store these fields. */
export const AttemptMarker = shape.type({
  session: shape.number,
  serial: shape.number,
  /** The term of the last attempt. `terms` counts the terms that had one, without those that resumed another. */
  term: shape.number,
  terms: shape.number,
  /** The position of the command that was marked last. Null if the batch was marked as a whole. */
  at: shape.nullable(shape.number),
  /** The position of the command that was running when a leader was lost, for each such term. */
  suspects: shape.readonlyArray(shape.number),
})
export type AttemptMarker = shape.TypeOf<typeof AttemptMarker>

type BatchName = Pick<AttemptMarker, 'session' | 'serial'>

/** The number of terms in which a batch is marked as a whole. */
const maxBatchAttempts = 2
/** The number of lost leaders after which a command is poison. */
const maxCommandAttempts = 2

/** Enough for each command of a batch. */
const maxSuspects = 4_096

/** Work of this length comes close to an election timeout. */
export const blockingMs = 150

/** The followers learn that a marker is committed from the next message, which must leave before the work blocks. */
export const commitNoticeMs = 5

/** The wait for a leader whose work was marked in this many terms. It doubles with each. */
export const graceAfter = (terms: number): number => doubled(terms, { min: firstGraceMs, max: maxGraceMs })

export const findMarker = (markers: ReadonlyArray<AttemptMarker>, batch: BatchName): AttemptMarker | undefined =>
  markers.find(({ session, serial }) => session === batch.session && serial === batch.serial)

/** An upper bound for the bytes of one batch in a marker entry, and also for the rest of that entry. */
const bytesPerBatch = 72

/** The marker entries for these batches, each of at most `maxBytes`. */
export const makeMarkerEntries = (term: number, batches: MarkerEntry['batches'], maxBytes: number): ReadonlyArray<MarkerEntry> => {
  const perEntry = Math.max(1, Math.floor(maxBytes / bytesPerBatch) - 1)
  const length = Math.ceil(batches.length / perEntry)
  return Array.from({ length }, (_, i) => ({ _tag: 'Note', term, batches: batches.slice(i * perEntry, (i + 1) * perEntry) }))
}

/** Before a session could have several batches in flight, they all shared one marker. */
const sharesMarker = (a: BatchName, b: BatchName, rules: FormatRules): boolean =>
  a.session === b.session && (a.serial === b.serial || !supports(rules, 'windows'))

export const applyMarker = (
  markers: ReadonlyArray<AttemptMarker>,
  { term, batches, at }: MarkerEntry,
  rules: FormatRules,
): ReadonlyArray<AttemptMarker> => [
  ...markers.filter((marker) => !batches.some((batch) => sharesMarker(batch, marker, rules))),
  ...batches.map(({ session, serial, resumes }): AttemptMarker => {
    const last = findMarker(markers, { session, serial }) ?? { term: 0, terms: 0, at: null, suspects: [] }
    const isNewTerm = last.term !== term && resumes !== true
    const suspects = isNewTerm && last.at !== null ? [...last.suspects, last.at].slice(-maxSuspects) : last.suspects
    return { session, serial, term, terms: last.terms + Number(isNewTerm), at: at ?? null, suspects }
  }),
]

/** The markers that are left when this batch has a result. That result ends all earlier batches of its session too. */
export const markersAfter = (markers: ReadonlyArray<AttemptMarker>, batch: BatchName, rules: FormatRules): ReadonlyArray<AttemptMarker> => {
  if (markers.length === 0) return markers
  const ended = markers.filter(({ session, serial }) => session === batch.session && serial <= batch.serial)
  return ended.length === 0 ? markers : markers.filter((marker) => !ended.some((one) => sharesMarker(one, marker, rules)))
}

/** The same entry, in which each batch resumes its last attempt if that was in one of these terms. */
export const resumeAttempts = (
  entry: MarkerEntry,
  markers: ReadonlyArray<AttemptMarker>,
  handedOver: ReadonlyArray<number>,
): MarkerEntry => ({
  ...entry,
  batches: entry.batches.map((batch) =>
    handedOver.includes(findMarker(markers, batch)?.term ?? -1) ? { ...batch, resumes: true } : batch,
  ),
})

/** True if the leader of `term` must mark each command of the batch. */
export const mustMarkEachCommand = (marker: AttemptMarker | undefined, term: number): boolean =>
  marker !== undefined && marker.terms - Number(marker.term === term) >= maxBatchAttempts

/** True if the command at this position must not run again. */
export const isPoison = (marker: AttemptMarker | undefined, at: number): boolean =>
  marker !== undefined && marker.suspects.filter((suspect) => suspect === at).length >= maxCommandAttempts

/** The problem of such a command. */
export const poisonProblem =
  'Several leaders were lost while they ran this reducer, so it is not run again. It may never return, take more than a minute, or fill the heap.'

/** The parts of a replica that hold markers. */
export interface Marked {
  readonly attemptMarkers: ReadonlyArray<AttemptMarker>
  readonly jobs: Jobs
}

export const gracesOf = ({ attemptMarkers, jobs: { runs = [] } }: Marked): ReadonlyArray<Grace> => [
  ...attemptMarkers.map((marker) => ({ marker, term: marker.term, ms: graceAfter(marker.terms) })),
  ...runs.flatMap(({ note }) => (note.grace === undefined ? [] : { marker: note, ...note.grace })),
]
