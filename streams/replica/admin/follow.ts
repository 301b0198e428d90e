import { exhaustMap, filter, firstValueFrom, ignoreElements, interval, map, merge, type Observable, scan, type SchedulerLike } from 'rxjs'
import { whenAborted } from '../../base/abort.js'
import { toJson } from '../../../src/values/json.js'
import type { Caller } from './answers.js'
import type { Lines } from './lines.js'
import { done, type Ending, refused } from './protocol.js'

/** So many characters may wait for a slow reader. */
export const maxWaiting = 16 << 20
const flushMs = 50
/** A replica that is cut off would look like a quiet cluster. So it gives up after so many failed reads in a row. */
const maxFailedReads = 5
const readEveryMs = 1_000

interface Followed extends Lines {
  readonly lastErrors?: ReadonlyArray<string> | undefined
  /** Null if the replica serves a read. */
  readonly unfit: () => Promise<Ending | null>
  readonly scheduler: SchedulerLike
}

/** Writes a line of JSON for each command from now on. The first line has the index after which they begin. */
export const follow = (followed: Followed, { signal, write }: Caller): Promise<Ending> => {
  const { after, isScan, lastErrors, line$, scheduler } = followed
  let waiting = `${toJson({ after, ...(isScan && { isScan }), ...(lastErrors && { lastErrors }) })}\n`
  const tooSlow$ = line$.pipe(
    map((line) => (waiting += `${line}\n`).length),
    filter((length) => length > maxWaiting),
    map(() => refused('TooSlow', 'Commands come faster than they are read: name a type, or write the output to a file.')),
  )
  const flush = (): Promise<void> => {
    const lines = waiting
    waiting = ''
    return write(lines)
  }
  const flushing$ = interval(flushMs, scheduler).pipe(
    filter(() => waiting !== ''),
    exhaustMap(flush),
    ignoreElements(),
  )
  return firstValueFrom(merge(tooSlow$, flushing$, cutOff(followed), whenAborted(signal).pipe(map(() => done()))))
}

const cutOff = ({ unfit, scheduler }: Followed): Observable<Ending> =>
  interval(readEveryMs, scheduler).pipe(
    exhaustMap(unfit),
    scan((failures, ending) => (ending === null ? 0 : failures + 1), 0),
    filter((failures) => failures >= maxFailedReads),
    map(() => refused('NoLeader', 'The replica no longer serves reads, so it may miss commands: see `rxraft status`.')),
  )
