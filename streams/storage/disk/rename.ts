import { rename as renameOnce } from 'node:fs/promises'
import { defer, lastValueFrom, type MonoTypeOperatorFunction, retry, type SchedulerLike, throwError, timer } from 'rxjs'
import { realClock } from '../../base/time/clock.js'
import { hasCode } from './errors.js'

const pauseMs = 50
const maxRetries = 100

/** Windows refuses to rename a file while a virus scanner or an indexer has it open. */
const mayBeHeld = (error: unknown): boolean => process.platform === 'win32' && hasCode(error, 'EPERM', 'EACCES', 'EBUSY')

/** Repeats a call for five seconds while another program may hold its file. Then it fails with the last error. */
export const retryWhileHeld = <T>(scheduler: SchedulerLike): MonoTypeOperatorFunction<T> =>
  retry({ count: maxRetries, delay: (error: unknown) => (mayBeHeld(error) ? timer(pauseMs, scheduler) : throwError(() => error)) })

/** Node's `rename`, which waits for a file that another program holds. */
export const rename = (from: string, to: string): Promise<void> =>
  lastValueFrom(defer(() => renameOnce(from, to)).pipe(retryWhileHeld(realClock)))
