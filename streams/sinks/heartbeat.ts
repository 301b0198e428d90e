import type { SchedulerLike } from 'rxjs'
import type { EffectOf } from '../../src/raft/effect.js'
import type { RaftEvent } from '../../src/raft/event.js'
import { checkNames } from '../../src/options/names.js'
import { type Sink, sinkOf } from '../loop/sink.js'
import { deadline } from './deadlineInternals.js'

/** The options of `heartbeat`. */
export interface HeartbeatOptions {
  /** The time between two heartbeats. Keep it below the shortest election timeout. */
  readonly heartbeatMs: number
  /** The clock that measures this time. */
  readonly scheduler: SchedulerLike
  /**
   * True: the heartbeats of all groups on this machine leave together. They come earlier for that, never later. Default
   * false.
   */
  readonly isTogether?: boolean
  /** @internal True while the followers wait longer. A heartbeat that is late then reports the pause. */
  readonly isPatient?: (() => boolean) | undefined
  /** @internal A heartbeat makes the leader judge its followers, and this call comes first. */
  readonly beforeBeat?: (() => void) | undefined
}

/**
 * The leader's rhythm (§5.2): emits once, `heartbeatMs` after it was last armed. The rules arm it again after each
 * heartbeat, and also when another message has gone to every follower.
 *
 *   effects  --a------a-----     a arms it, and it is due after 4 ms
 *   events   ------A------A-
 */
export const heartbeat = (options: HeartbeatOptions): Sink => {
  checkNames(options, ['heartbeatMs', 'scheduler', 'isTogether', 'isPatient', 'beforeBeat'])
  const { heartbeatMs, scheduler, isTogether = false, isPatient, beforeBeat } = options
  let armedAt: number | null = null
  /** The length of an announced block that has kept the heartbeat from its time; 0 if there was none. */
  const blockedMs = (): number => {
    const lateMs = armedAt === null ? 0 : scheduler.now() - armedAt - heartbeatMs
    return lateMs > heartbeatMs && isPatient?.() === true ? lateMs : 0
  }
  const due = ({ generation }: EffectOf<'ArmHeartbeat'>): RaftEvent => {
    beforeBeat?.()
    const forMs = blockedMs()
    armedAt = null
    return forMs > 0 ? { _tag: 'Paused', forMs, isAnnounced: true } : { _tag: 'HeartbeatDue', generation }
  }
  const delayMs = (): number => {
    // The first entry after a block arms the heartbeat anew. The block must still be reported, or it counts as silence.
    if (blockedMs() > 0) return 0
    armedAt = scheduler.now()
    return isTogether ? untilCommonBeat(armedAt, heartbeatMs) : heartbeatMs
  }
  return sinkOf(['ArmHeartbeat'], deadline(delayMs, due, scheduler))
}

/**
 * The time until the clock shows a multiple of `heartbeatMs`. If that is less than half the interval, it is half an
 * interval more: a leader that sends other messages all the time then needs no heartbeat.
 */
const untilCommonBeat = (now: number, heartbeatMs: number): number => {
  const left = heartbeatMs - (now % heartbeatMs)
  return 2 * left >= heartbeatMs ? left : Math.floor(left + heartbeatMs / 2)
}
