import { Observable, type SchedulerAction, type SchedulerLike, type Subscription } from 'rxjs'
import type { RaftEvent } from '../../src/raft/event.js'
import type { Server } from '../../src/raft/state/server.js'
import { checkNames } from '../../src/options/names.js'
import { type Sink, sinkOf } from '../loop/sink.js'

/** The options of `flush`. */
export interface FlushOptions {
  /** The clock that says when a flush is due. */
  readonly scheduler: SchedulerLike
  /** How long a commit may wait for another message to carry it, in milliseconds. Default 0: it is sent at once. */
  readonly commitNoticeMs?: number
}

/**
 * Ends a turn of the scheduler if there is something to send. It comes last in the turn, so a burst of proposals
 * becomes one message for each follower. A commit alone may wait a little for the next proposal.
 *
 *   scheduled  --α--c-------c-p----     α: three proposals, p: one, c: a commit; it waits for 4 ms
 *   Flush      --F------F-----F----
 *
 * @example
 * const sinks = [heartbeat({ heartbeatMs: 100, scheduler }), flush({ scheduler })]
 */
export const flush = (options: FlushOptions): Sink => {
  checkNames(options, ['scheduler', 'commitNoticeMs'])
  const { scheduler, commitNoticeMs = 0 } = options
  return sinkOf(
    ['ScheduleFlush'],
    (effect$, state$) =>
      new Observable<RaftEvent>((subscriber) => {
        let server: Server | null = null
        let turn: Subscription | undefined
        let later: Subscription | undefined
        const flushNow = (): void => {
          later?.unsubscribe()
          later = undefined
          subscriber.next({ _tag: 'Flush' })
        }
        // Wait one more turn. A client that proposes when it hears of a commit then gets its command into the same
        // message.
        function letOthersAct(this: SchedulerAction<boolean>, othersActed = false): void {
          if (othersActed) endTurn()
          else this.schedule(true)
        }
        const endTurn = (): void => {
          turn = undefined
          if (commitNoticeMs === 0 || (server !== null && hasToSend(server))) flushNow()
          else later ??= scheduler.schedule(flushNow, commitNoticeMs)
        }
        subscriber.add(() => {
          turn?.unsubscribe()
          later?.unsubscribe()
        })
        if (commitNoticeMs > 0) subscriber.add(state$.subscribe((now) => (server = now)))
        subscriber.add(
          effect$.subscribe({
            next: () => void (turn ??= scheduler.schedule(letOthersAct)),
            error: (error: unknown) => subscriber.error(error),
          }),
        )
      }),
  )
}

/** True if a leader has more to send than a new commit index. */
const hasToSend = ({ role, log }: Server): boolean =>
  role._tag === 'Leader' &&
  role.followers.some(({ flow, inflight, nextIndex }) => (flow === 'Probe' ? inflight.length === 0 : nextIndex <= log.lastIndex))
