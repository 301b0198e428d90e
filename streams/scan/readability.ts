import { either } from 'fp-ts'
import { auditTime, distinctUntilChanged, map, type Observable, type SchedulerLike, skip, startWith, type Subscription } from 'rxjs'
import type { Condition } from '../../src/raft/conditions.js'
import { printable } from '../base/text/printable.js'
import { describeThrown } from '../base/text/thrown.js'
import type { Warn } from '../server/life/warnings.js'
import { ReadError } from '../sinks/reading.js'
import type { RunningScan } from './runningScan.js'

/* A leader with later code may write a state that this server's codec refuses. This server goes on with the bytes. */

/** Why this server answers no read. Null if it does. */
export const whyUnreadable = ({ replica: { value }, index }: RunningScan): string | null =>
  either.isRight(value)
    ? null
    : `The codec of this server cannot decode the state at index ${index}, so it answers no read and does not lead. ` +
      `It still replicates and votes, and nothing is lost: deploy a codec that accepts the state. ${describeThrown(value.left)}`

export const unreadableCondition = (scan: RunningScan): Observable<Condition | null> =>
  scan.isReadable$.pipe(
    map(() => whyUnreadable(scan)),
    map((message) => (message === null ? null : { _tag: 'Unreadable', message })),
  )

export const unwritableCondition = (scan: RunningScan): Observable<Condition | null> =>
  scan.unfit$.pipe(
    map(
      (unfit) =>
        unfit && { _tag: 'Unwritable', message: printable(`This server runs no command, and hands over if it leads. ${unfit.why}`) },
    ),
  )

/** The state for a reader. Throws a `ReadError` that sends the reader to another server. */
export const readableState = (scan: RunningScan): unknown => {
  const { value } = scan.replica
  if (either.isRight(value)) return value.right
  throw Object.assign(new ReadError({ _tag: 'NotLeader', leader: null }, { cause: value.left }), { message: whyUnreadable(scan) })
}

/** A replay may pass states of a former shape, so only a condition that lasts for `afterMs` is logged. */
export const logReadability = (scan: RunningScan, warn: Warn, afterMs: number, scheduler: SchedulerLike): Subscription =>
  scan.isReadable$
    .pipe(skip(1), auditTime(afterMs, scheduler), startWith(true), distinctUntilChanged(), skip(1))
    .subscribe(() => warn(whyUnreadable(scan) ?? 'This server can decode the state again.'))
