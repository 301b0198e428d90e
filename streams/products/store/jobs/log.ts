import { type BehaviorSubject, concatMap, filter, map, type Observable, take } from 'rxjs'
import { type JobEntry, type JobResult, maxSchedules, type RunNote, runNotesOf } from '../../../../src/products/store/log/jobs.js'
import { InvalidOption } from '../../../../src/options/invalidOption.js'
import type { Execute } from '../dispatch/executor.js'
import type { ReplicaState } from '../../../../src/products/store/log/replica.js'
import { isWritable } from '../../../../src/values/formats.js'

/** Proposes an entry of a job until the log has answered. */
export type ProposeJob = (entry: JobEntry) => Observable<JobResult>

/** The entry waits until the log has left a former format. */
export const jobLog =
  (execute: Execute, replica$: Observable<ReplicaState>): ProposeJob =>
  (entry) =>
    replica$.pipe(
      filter(isWritable),
      take(1),
      concatMap(() => execute(entry)),
      map(({ result }) => {
        const done = result as JobResult
        if (done.verdict === 'Full') throw new InvalidOption('name', `is one too many: a store has at most ${maxSchedules} schedules`)
        return done
      }),
    )

/** The notes of one job in the log. */
export interface RunLog {
  /** Those that former holders have left. */
  readonly notes: ReadonlyArray<RunNote>
  /** Emits once: false if another replica leads by now. */
  readonly write: (note: RunNote) => Observable<boolean>
}

/** The notes of a job's runs, for its holder in this term. */
export const runLog = (name: string, term: number, propose: ProposeJob, replica$: BehaviorSubject<ReplicaState>): RunLog => ({
  notes: runNotesOf(replica$.value.jobs, name),
  write: (note) => propose({ _tag: 'NoteRun', term, name, note }).pipe(map(({ verdict }) => verdict === 'Granted')),
})

export const maxNameLength = 128

/** Throws `InvalidOption`. */
export const checkJobName = (name: unknown): void => {
  if (typeof name !== 'string' || name === '' || name.length > maxNameLength)
    throw new InvalidOption('name', `must be a string of 1 to ${maxNameLength} characters`)
}
