import * as t from 'io-ts'

/* The log's part in jobs that run on one replica: fencing tokens, and the claims of ticks (docs/jobs.md). */

/** The most schedules whose last tick a store remembers. It is part of the log's format. */
export const maxSchedules = 1_000

/** The last tick of a schedule that was claimed. `by` names the claim, so that its retry succeeds too. */
export const Claimed = t.type({ name: t.string, at: t.number, by: t.string, hasEnded: t.boolean })
export type Claimed = t.TypeOf<typeof Claimed>

export const Jobs = t.type({ token: t.number, ticks: t.readonlyArray(Claimed) })
export type Jobs = t.TypeOf<typeof Jobs>

export const noJobs: Jobs = { token: 0, ticks: [] }

/** An entry with a `term` counts only in that term. So a leader that was replaced holds and claims nothing. */
export const JobEntry = t.union([
  /** `wallMs` keeps tokens rising when a backup or a recovery has lost the last ones. */
  t.type({ _tag: t.literal('Hold'), term: t.number, name: t.string, wallMs: t.number }),
  t.type({ _tag: t.literal('ClaimTick'), term: t.union([t.number, t.null]), tick: Claimed }),
  t.type({ _tag: t.literal('EndTick'), name: t.string, at: t.number }),
])
export type JobEntry = t.TypeOf<typeof JobEntry>

export interface JobResult {
  readonly _tag: 'Job'
  /** `Late`: the term is over, or this tick or a later one was claimed. `Full`: there are `maxSchedules` others. */
  readonly verdict: 'Granted' | 'Late' | 'Full'
  readonly token: number
  /** The last claim of that schedule, after this entry. */
  readonly last: Claimed | null
}

/** The jobs after an entry of the term `term`. */
export const applyJob = (jobs: Jobs, entry: JobEntry, term: number): readonly [Jobs, JobResult] => {
  const name = entry._tag === 'ClaimTick' ? entry.tick.name : entry.name
  const lastIn = ({ ticks }: Jobs): Claimed | null => ticks.find((tick) => tick.name === name) ?? null
  const result = (verdict: JobResult['verdict'], next = jobs) =>
    [next, { _tag: 'Job', verdict, token: next.token, last: lastIn(next) }] as const
  const withTick = (tick: Claimed): Jobs => ({ ...jobs, ticks: [...jobs.ticks.filter((other) => other.name !== name), tick] })
  const last = lastIn(jobs)
  if (entry._tag === 'EndTick') return last?.at === entry.at ? result('Granted', withTick({ ...last, hasEnded: true })) : result('Late')
  if (entry.term !== null && entry.term !== term) return result('Late')
  if (entry._tag === 'Hold') return result('Granted', { ...jobs, token: Math.max(jobs.token + 1, entry.wallMs) })
  const { tick } = entry
  if (last === null) return jobs.ticks.length < maxSchedules ? result('Granted', withTick(tick)) : result('Full')
  if (tick.at > last.at) return result('Granted', withTick(tick))
  return result(tick.at === last.at && tick.by === last.by ? 'Granted' : 'Late')
}
