import * as shape from '../format/shape.js'

/* The log's part in jobs that run on one replica: fencing tokens, claims of ticks, and notes of runs (docs/jobs.md). */

/** The most schedules whose last tick a store remembers. It is part of the log's format. */
export const maxSchedules = 1_000

/** The last tick of a schedule that was claimed. `by` names the claim, so that its retry succeeds too. */
export const TickClaim = shape.intersection([
  shape.type({ name: shape.string, at: shape.number, by: shape.string, hasEnded: shape.boolean }),
  /** The ticks that follow (plans.ts). Release 0.7.0 stores any value here, so only a reader checks its shape. */
  shape.partial({ plan: shape.unknown }),
])
export type TickClaim = shape.TypeOf<typeof TickClaim>

/** The most notes of runs that a store keeps; it forgets the oldest. It is part of the log's format. */
export const maxRunNotes = 1_000

/** How often the work of a due row was begun and has not ended. A count of 0 deletes the note. */
export const RunNote = shape.intersection([
  shape.type({ row: shape.string, count: shape.number, pausedUntil: shape.nullable(shape.number) }),
  /** Makes the note an attempt marker (attempts.ts). Release 0.4.0 stores it, and does not wait. */
  shape.partial({ grace: shape.type({ term: shape.number, ms: shape.number }) }),
])
export type RunNote = shape.TypeOf<typeof RunNote>

/** Beyond this many jobs in one term, each counts as held. */
const maxHeld = 1_000

export const Jobs = shape.intersection([
  shape.type({ token: shape.number, ticks: shape.readonlyArray(TickClaim) }),
  /** The snapshots of older releases lack these. `held` names the jobs of the last term that had any. */
  shape.partial({
    runs: shape.readonlyArray(shape.type({ name: shape.string, note: RunNote })),
    held: shape.type({ term: shape.number, names: shape.readonlyArray(shape.string) }),
  }),
])
export type Jobs = shape.TypeOf<typeof Jobs>

export const noJobs: Jobs = { token: 0, ticks: [] }

/** An entry with a `term` counts only in that term. So a leader that was replaced holds and claims nothing. */
export const JobEntry = shape.union([
  /** `wallMs` keeps tokens rising when a backup or a recovery has lost the last ones. */
  shape.type({ _tag: shape.literal('Hold'), term: shape.number, name: shape.string, wallMs: shape.number }),
  shape.type({ _tag: shape.literal('ClaimTick'), term: shape.nullable(shape.number), tick: TickClaim }),
  shape.type({ _tag: shape.literal('EndTick'), name: shape.string, at: shape.number }),
  shape.type({ _tag: shape.literal('NoteRun'), term: shape.number, name: shape.string, note: RunNote }),
])
export type JobEntry = shape.TypeOf<typeof JobEntry>

export interface JobResult {
  readonly _tag: 'Job'
  /** `Late`: the term is over, or this tick or a later one was claimed. `Full`: there are `maxSchedules` others. */
  readonly verdict: 'Granted' | 'Late' | 'Full'
  readonly token: number
  /** The last claim of that schedule, after this entry. */
  readonly last: TickClaim | null
}

/** The jobs after an entry of the term `term`. */
export const applyJob = (jobs: Jobs, entry: JobEntry, term: number): readonly [Jobs, JobResult] => {
  const name = entry._tag === 'ClaimTick' ? entry.tick.name : entry.name
  const lastIn = ({ ticks }: Jobs): TickClaim | null => ticks.find((tick) => tick.name === name) ?? null
  const result = (verdict: JobResult['verdict'], next = jobs) =>
    [next, { _tag: 'Job', verdict, token: next.token, last: lastIn(next) }] as const
  const withTick = (tick: TickClaim): Jobs => ({ ...jobs, ticks: [...jobs.ticks.filter((other) => other.name !== name), tick] })
  const last = lastIn(jobs)
  if (entry._tag === 'EndTick') return last?.at === entry.at ? result('Granted', withTick({ ...last, hasEnded: true })) : result('Late')
  if (entry.term !== null && entry.term !== term) return result('Late')
  if (entry._tag === 'Hold') return result('Granted', { ...withHeld(jobs, name, term), token: Math.max(jobs.token + 1, entry.wallMs) })
  if (entry._tag === 'NoteRun') return result('Granted', withNote(jobs, name, entry.note))
  const { tick } = entry
  if (last === null) return jobs.ticks.length < maxSchedules ? result('Granted', withTick(tick)) : result('Full')
  if (tick.at > last.at) return result('Granted', withTick(tick))
  return result(tick.at === last.at && tick.by === last.by ? 'Granted' : 'Late')
}

const withNote = (jobs: Jobs, name: string, note: RunNote): Jobs => {
  const others = (jobs.runs ?? []).filter((run) => run.name !== name || run.note.row !== note.row)
  return { ...jobs, runs: note.count === 0 ? others : [...others, { name, note }].slice(-maxRunNotes) }
}

export const runNotesOf = ({ runs = [] }: Jobs, name: string): ReadonlyArray<RunNote> =>
  runs.filter((run) => run.name === name).map(({ note }) => note)

const heldIn = ({ held }: Jobs, term: number): ReadonlyArray<string> => (held?.term === term ? held.names : [])

const withHeld = (jobs: Jobs, name: string, term: number): Jobs => ({
  ...jobs,
  held: { term, names: [...new Set([...heldIn(jobs, term), name])].slice(0, maxHeld) },
})

/** True if it is certain that the leader of this term has not held the job. */
export const isUnheld = (jobs: Jobs, name: string, term: number): boolean => {
  const names = heldIn(jobs, term)
  return (jobs.held !== undefined || jobs.token === 0) && names.length < maxHeld && !names.includes(name)
}
