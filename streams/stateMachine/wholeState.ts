import { concat, defer, finalize, map, type Observable, of, repeat, type SchedulerLike, subscribeOn, takeWhile, toArray } from 'rxjs'
import { joinIntoCopy } from '../../src/bytes.js'
import { type LogIndex, logIndex } from '../../src/raft/ids.js'
import type { Snapshot } from '../storage/storage.js'
import type { OpenStateMachine } from './durableStateMachine.js'
import { checkedPiece } from './keptSnapshots.js'
import type { OneAtATime } from './oneAtATime.js'

/**
 * The present state of a durable state machine as one snapshot, with its exact index. No command is applied between the
 * look at the index and the first piece, which fixes the state. The state has all commands up to `least`.
 */
export const wholeState = (
  state: Pick<OpenStateMachine<never>, 'applied' | 'read'>,
  least: LogIndex,
  exclusive: OneAtATime,
  scheduler: SchedulerLike,
): Observable<Snapshot> =>
  defer(() => {
    let index = least
    let iterator: Iterator<Uint8Array> | AsyncIterator<Uint8Array> | undefined
    const next$ = defer(() => {
      const next = iterator!.next()
      return 'then' in next ? next : of(next)
    })
    const first$ = exclusive(() => {
      index = logIndex(Math.max(least, state.applied()?.index ?? 0))
      const pieces = state.read()
      iterator = Symbol.iterator in pieces ? pieces[Symbol.iterator]() : pieces[Symbol.asyncIterator]()
      return next$
    })
    return concat(first$, next$.pipe(subscribeOn(scheduler), repeat())).pipe(
      takeWhile((next): next is IteratorYieldResult<Uint8Array> => next.done !== true),
      map(({ value }) => new Uint8Array(checkedPiece(value))),
      finalize(() => void iterator?.return?.()),
      toArray(),
      map((pieces) => ({ index, data: joinIntoCopy(pieces) })),
    )
  })
