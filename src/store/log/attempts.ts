import * as t from 'io-ts'

/*
 * A reducer blocks its leader, and may block it for longer than an election timeout, or end its process. So a batch
 * that has outlived a leader is noted in the log before it is reduced again, and the others wait longer for that
 * leader. If that does not help twice, each command gets a note of its own. One that outlives two of those is not run
 * again.
 */

/** Counts only in its term. `at` names the command that is reduced next. Without it, these batches are. */
export const NoteEntry = t.intersection([
  t.type({ _tag: t.literal('Note'), term: t.number, batches: t.readonlyArray(t.type({ session: t.number, serial: t.number })) }),
  t.partial({ at: t.number }),
])
export type NoteEntry = t.TypeOf<typeof NoteEntry>

/** A batch that was noted, and has no entry yet. A session has at most one. */
export const Note = t.type({
  session: t.number,
  serial: t.number,
  /** The last term in which it was noted, and the number of such terms. */
  term: t.number,
  terms: t.number,
  at: t.union([t.number, t.null]),
  /** The commands whose own note was the last one of a term, once for each such term. */
  suspects: t.readonlyArray(t.number),
})
export type Note = t.TypeOf<typeof Note>

type BatchName = Pick<Note, 'session' | 'serial'>

/** The terms in which a batch is noted as a whole, and those that one command may outlive. */
const wholeTerms = 2
const maxOutlived = 2

/** Enough for each command of a batch. */
const maxSuspects = 4_096

/** The wait for a leader after the first note. It doubles with each term, three times. */
const firstPatienceMs = 10_000

export const noteOf = (notes: ReadonlyArray<Note>, batch: BatchName): Note | undefined =>
  notes.find(({ session, serial }) => session === batch.session && serial === batch.serial)

/** The most bytes that a note takes for one batch, and those that it takes beside its batches. */
const bytesPerBatch = 64

/** The notes for these batches, each of at most `maxBytes`. */
export const notesOf = (term: number, batches: NoteEntry['batches'], maxBytes: number): ReadonlyArray<NoteEntry> => {
  const most = Math.max(1, Math.floor(maxBytes / bytesPerBatch) - 1)
  const length = Math.ceil(batches.length / most)
  return Array.from({ length }, (_, i) => ({ _tag: 'Note', term, batches: batches.slice(i * most, (i + 1) * most) }))
}

export const applyNote = (notes: ReadonlyArray<Note>, { term, batches, at }: NoteEntry): ReadonlyArray<Note> => [
  ...notes.filter((note) => !batches.some(({ session }) => session === note.session)),
  ...batches.map(({ session, serial }): Note => {
    const last = noteOf(notes, { session, serial }) ?? { term: 0, terms: 0, at: null, suspects: [] }
    const isNewTerm = last.term !== term
    const suspects = isNewTerm && last.at !== null ? [...last.suspects, last.at].slice(-maxSuspects) : last.suspects
    return { session, serial, term, terms: last.terms + Number(isNewTerm), at: at ?? null, suspects }
  }),
]

/** True if the leader of `term` must note each command of the batch. */
export const needsEachNoted = (note: Note | undefined, term: number): boolean =>
  note !== undefined && note.terms - Number(note.term === term) >= wholeTerms

/** True if the command at this position must not run again. */
export const isGuilty = (note: Note | undefined, at: number): boolean =>
  note !== undefined && note.suspects.filter((suspect) => suspect === at).length >= maxOutlived

/** The problem of such a command. */
export const endsItsLeader =
  'Several leaders were lost while they ran this reducer, so it is not run again. It may never return, take more than a minute, or fill the heap.'

/** How long the others wait for the leader of `term` after these notes. 0 if it has no noted batch to reduce. */
export const patienceMsOf = (notes: ReadonlyArray<Note>, term: number): number =>
  notes.reduce((longest, note) => (note.term === term ? Math.max(longest, firstPatienceMs << Math.min(note.terms - 1, 3)) : longest), 0)
