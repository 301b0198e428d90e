import { type BehaviorSubject, concatMap, filter, map, type Observable, take, tap } from 'rxjs'
import { type JobEntry, type JobResult, maxSchedules, type RunNote, runNotesOf } from '../../../src/store/log/jobs.js'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import { warn } from '../../base/warn.js'
import type { Execute } from '../dispatch/executor.js'
import type { ReplicaState } from '../../../src/store/log/replica.js'
import { supports } from '../../../src/store/format/formats.js'

/** Proposes an entry of a job until the log has answered. */
export type ProposeJob = (entry: JobEntry) => Observable<JobResult>

/** Older releases stop at such an entry. So it waits for the format of the log that has it. */
export const jobLog = (execute: Execute, replica$: Observable<ReplicaState>, ownVersion: number): ProposeJob => {
  let hasWarned = false
  const explain = ({ version, logFormat }: ReplicaState): void => {
    if (hasWarned || supports({ logFormat }, 'jobs') || version < ownVersion) return
    hasWarned = true
    warn(`A job waits, because an older release of rxraft began this store: give every server \`version: ${version + 1}\`.`)
  }
  return (entry) =>
    replica$.pipe(
      tap(explain),
      filter((replica) => supports(replica, 'jobs')),
      take(1),
      concatMap(() => execute(entry)),
      map(({ result }) => {
        const done = result as JobResult
        if (done.verdict === 'Full') throw new InvalidOption('name', `is one too many: a store has at most ${maxSchedules} schedules`)
        return done
      }),
    )
}

/** The notes of one job in the log. */
export interface RunLog {
  /** Those that former holders have left. */
  readonly notes: ReadonlyArray<RunNote>
  /** True once the log has a format with notes; replays. */
  readonly isOpen$: Observable<boolean>
  /** Emits once: false if another replica leads by now. */
  readonly write: (note: RunNote) => Observable<boolean>
}

/** The notes of a job's runs, for its holder in this term. */
export const runLog = (name: string, term: number, propose: ProposeJob, replica$: BehaviorSubject<ReplicaState>): RunLog => ({
  notes: runNotesOf(replica$.value.jobs, name),
  isOpen$: replica$.pipe(map((replica) => supports(replica, 'runNotes'))),
  write: (note) => propose({ _tag: 'NoteRun', term, name, note }).pipe(map(({ verdict }) => verdict === 'Granted')),
})

export const maxNameLength = 128

/** Throws `InvalidOption`. */
export const checkJobName = (name: unknown): void => {
  if (typeof name !== 'string' || name === '' || name.length > maxNameLength)
    throw new InvalidOption('name', `must be a string of 1 to ${maxNameLength} characters`)
}
