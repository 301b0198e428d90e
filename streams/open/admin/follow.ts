import {
  type BehaviorSubject,
  exhaustMap,
  filter,
  firstValueFrom,
  ignoreElements,
  interval,
  map,
  merge,
  mergeMap,
  type Observable,
  scan,
  type SchedulerLike,
  skip,
} from 'rxjs'
import { whenAborted } from '../../base/abort.js'
import { declinedProblem } from '../../../src/store/reduce/rootReducer.js'
import type { ReplicaChange, ReplicaState } from '../../../src/store/log/replica.js'
import { toJson } from '../../../src/store/values/json.js'
import type { Caller } from './answers.js'
import { done, type Ending, refused, type RequestOf } from './protocol.js'
import { positionText } from '../../raft/server/position.js'

/** So many characters may wait for a slow reader. */
export const maxWaiting = 16 << 20
const flushMs = 50
/** A replica that is cut off would look like a quiet cluster. So it gives up after so many failed reads in a row. */
const maxFailedReads = 5
const readEveryMs = 1_000

interface Followed {
  readonly replica$: BehaviorSubject<ReplicaState>
  /** Null if the replica serves a read. */
  readonly unfit: () => Promise<Ending | null>
  readonly scheduler: SchedulerLike
}

/** Writes a line of JSON for each command from now on. The first line has the index after which they begin. */
export const follow = (
  followed: Followed,
  { prefix, withPatches, maxPatchBytes = Infinity }: RequestOf<'Follow'>,
  { signal, write }: Caller,
): Promise<Ending> => {
  const { replica$, scheduler } = followed
  let waiting = `${toJson({ after: replica$.value.appliedIndex })}\n`
  const tooSlow$ = replica$.pipe(
    skip(1),
    mergeMap(({ changes }) => changes.filter(({ command }) => command?.type.startsWith(prefix) ?? true)),
    map((change) => (waiting += lineOf(change, withPatches && change.patches.footprint <= maxPatchBytes)).length),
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

/** A change without a command has replaced the whole state. */
const lineOf = (change: ReplicaChange, withPatches: boolean): string => {
  const { index, command, problem, patches } = change
  const position = positionText(change)
  if (command === null) return `${toJson({ index, position, outcome: 'Replaced' })}\n`
  const outcome = problem === null ? 'Reduced' : problem === declinedProblem ? 'Declined' : 'Threw'
  const more = { ...(outcome === 'Threw' && { problem }), ...(withPatches && { patches: patches() }) }
  return `${toJson({ index, position, outcome, ...command, ...more })}\n`
}
