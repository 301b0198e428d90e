import { concatMap, filter, map, type Observable, take, tap } from 'rxjs'
import { type JobEntry, type JobResult, maxSchedules } from '../../../src/store/log/jobs.js'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import { warn } from '../../base/warn.js'
import type { Execute } from '../dispatch/executor.js'
import type { ReplicaState } from '../../../src/store/log/replica.js'
import { supports } from '../../../src/store/log/formats.js'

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

const maxNameLength = 128

/** Throws `InvalidOption`. */
export const checkJobName = (name: unknown): void => {
  if (typeof name !== 'string' || name === '' || name.length > maxNameLength)
    throw new InvalidOption('name', `must be a text of 1 to ${maxNameLength} characters`)
}
