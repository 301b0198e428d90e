import type { SchedulerLike } from 'rxjs'
import type { EffectOf } from '../../src/raft/effect.js'
import type { RaftEvent } from '../../src/raft/event.js'
import { stretchedDraw } from '../../src/raft/lag.js'
import { checkNames } from '../../src/options/names.js'
import { type Sink, sinkOf } from '../loop/sink.js'
import { deadline } from './deadlineInternals.js'

/** The sources of time and chance for an election timer. */
export interface ElectionTimerOptions {
  /** Both ends included. */
  readonly timeoutMs: { readonly min: number; readonly max: number }
  /** From 0 to 100. Each timeout is longer by `100 - priority` percent of `timeoutMs.max`. Default 100. */
  readonly priority?: number
  /** Uniform in [0, 1). */
  readonly random: () => number
  /** The clock that measures the timeouts. */
  readonly scheduler: SchedulerLike
  /** @internal While it is true, a timeout is followed by the next one, and by no event. */
  readonly isPatient?: (() => boolean) | undefined
  /** @internal The lag by which the running timeout is stretched at this moment. */
  readonly lagMs?: (() => number) | undefined
}

/**
 * "Election timeouts are chosen randomly from a fixed interval" (§5.2): each arming draws a new one and drops the old
 * one. A server of lower priority waits longer, so that others stand first.
 *
 *   effects  --a--b---------     a and b arm it, with a timeout of 5 ms
 *   events   ----------B----
 */
export const electionTimer = (options: ElectionTimerOptions): Sink => {
  checkNames(options, ['timeoutMs', 'priority', 'random', 'scheduler', 'isPatient', 'lagMs'])
  const { timeoutMs, priority = 100, random, scheduler, isPatient, lagMs } = options
  const { min, max } = timeoutMs
  const longerMs = Math.ceil((max * (100 - priority)) / 100)
  const draw = (span: ElectionTimerOptions['timeoutMs']): number => span.min + Math.floor(random() * (span.max - span.min + 1))
  return sinkOf(
    ['ArmElectionTimer'],
    deadline(
      ({ soon }) => (soon === true ? draw(soonMs) : longerMs + draw({ min, max })),
      ({ generation }: EffectOf<'ArmElectionTimer'>): RaftEvent => ({ _tag: 'ElectionTimedOut', generation }),
      scheduler,
      { isHeld: isPatient, stretched: lagMs && (({ soon }, drawnMs) => (soon === true ? 0 : stretchedDraw(drawnMs, timeoutMs, lagMs()))) },
    ),
  )
}

/** The time until the next attempt to replace a leader whose process has ended. */
const soonMs = { min: 5, max: 15 }
