import { defer, first, type Observable, of, type SchedulerLike, Subject } from 'rxjs'
import type { Tell } from '../../../../src/raft/beside/protocol.js'
import type { NodeId } from '../../../../src/raft/ids.js'
import {
  type ClockEffect,
  type ClockEvent,
  type Comparison,
  hasFarSample,
  longRoundTripOf,
  mayLook,
  noComparison,
  retryMs,
  stepClockCheck,
  verdictOn,
} from '../../../../src/products/store/lead/clockCheck.js'
import { type ClockVerdict, isUsable } from '../../../../src/products/store/lead/clockVerdict.js'
import { repeatAfter } from '../../../base/rx/repeating.js'
import { wallNowOf } from '../../../base/time/clock.js'
import type { Arrived, Protocol } from '../../../loop/router.js'
import { type ProtocolContext, type RunningProtocol, runProtocol } from '../../../server/life/runProtocol.js'

/** Runs `stepClockCheck`, and tells the rest of the store whether it may trust its wall clock. */
export class ClockCheck {
  readonly protocol: Protocol
  /** Emits after each answer. */
  readonly verdict$ = new Subject<ClockVerdict>()
  /** Emits once, as soon as reducers and jobs may act on the clock. That is usually at once. */
  readonly usable$: Observable<unknown> = defer(() => (this.isUsable() ? of(null) : this.until(isUsable)))
  readonly #check: RunningProtocol<Comparison, ClockEvent>
  readonly #wallNow: () => number

  constructor(private readonly context: ProtocolContext) {
    const { scheduler } = context
    this.#wallNow = wallNowOf(scheduler)
    this.#check = runProtocol(
      {
        owns: ['ClockAsked', 'ClockAnswered'],
        initial: noComparison,
        step: (comparison, event: ClockEvent, moment) => stepClockCheck(comparison, event, { ...moment, wallNow: this.#wallNow() }),
      },
      context,
      (effect: Exclude<ClockEffect, Tell>) => {
        if (effect._tag === 'Measured') this.verdict$.next(this.verdict())
        else scheduler.schedule(() => void this.#check.dispatch({ _tag: 'Waited' }), effect.ms)
      },
    )
    const watch = ({ _tag }: Arrived): void => {
      const isTraffic = _tag === 'Received' || _tag === 'Batch'
      if (isTraffic && mayLook(this.#check.state(), scheduler.now())) this.#check.dispatch({ _tag: 'TrafficSeen' })
    }
    // A scheduler without a wall clock, such as a virtual one, has nothing to compare.
    this.protocol = 'wallNow' in scheduler ? { ...this.#check, watch } : this.#check
  }

  verdict(): ClockVerdict {
    const server = this.context.server()
    return server === null ? { _tag: 'Unknown' } : verdictOn(this.#check.state(), { server, ...this.#times() })
  }

  /** True if reducers and jobs may act on the clock. That needs a verdict only if an offset is far. */
  isUsable(): boolean {
    return !hasFarSample(this.#check.state(), this.#times()) || isUsable(this.verdict())
  }

  /** True if the last question of that server had a time far from this clock. */
  isFarAsker(id: NodeId): boolean {
    return this.#check.state().farAskers.includes(id)
  }

  /** The round trip of the network for a batch to that leader, if it is long. Otherwise 0. */
  longRoundTripTo(leader: NodeId): number {
    const server = this.context.server()
    return server === null ? 0 : longRoundTripOf(this.#check.state(), server, leader)
  }

  /** Emits the first verdict that passes the test. */
  until(test: (verdict: ClockVerdict) => boolean): Observable<ClockVerdict> {
    return defer(() => of(this.verdict())).pipe(repeatAfter(retryMs, this.context.scheduler), first(test))
  }

  #times(): { readonly wallNow: number; readonly now: number } {
    return { wallNow: this.#wallNow(), now: this.context.scheduler.now() }
  }
}

/** The wall clock by which rights end. A wrong one would open what has expired, so the majority's time replaces it. */
export const checkedNowOf = (clock: Pick<ClockCheck, 'isUsable' | 'verdict'>, scheduler: SchedulerLike): (() => number) => {
  const wallNow = wallNowOf(scheduler)
  return () => {
    const verdict = clock.isUsable() ? null : clock.verdict()
    return verdict?._tag === 'Wrong' ? Math.round(wallNow() - verdict.aheadMs) : wallNow()
  }
}
