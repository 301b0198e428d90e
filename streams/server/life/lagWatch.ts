import { BehaviorSubject, Observable, type SchedulerLike, Subject } from 'rxjs'
import { type Allow, highestLag, type LagEvent, lagProtocol, type Lags } from '../../../src/raft/beside/lags.js'
import type { Condition } from '../../../src/raft/conditions.js'
import type { RaftEvent } from '../../../src/raft/event.js'
import type { NodeId } from '../../../src/raft/ids.js'
import { slackOfConnection } from '../../../src/raft/lag.js'
import { busyEventLoop, lagStepMs } from '../../../src/raft/stalls.js'
import type { Server } from '../../../src/raft/state/server.js'
import { lookEveryMs, type LoopWatch, loopWatchOf } from '../../base/time/loopWatch.js'
import type { Protocol } from '../../loop/router.js'
import { type Sink, sinkOf } from '../../loop/sink.js'
import { type RunningProtocol, runProtocol } from './runProtocol.js'
import type { Warn } from './warnings.js'

interface LagContext {
  readonly id: NodeId
  /** The present state of Raft. Null unless the server runs. */
  readonly server: () => Server | null
  readonly absentVoters: () => ReadonlyArray<NodeId>
  readonly scheduler: SchedulerLike
  readonly warn: Warn
}

/** Runs `lagProtocol` at a replica. It feeds the protocol with the stalls of the event loop, and Raft with the lag. */
export class LagWatch {
  readonly #event$ = new Subject<RaftEvent>()
  readonly #running: RunningProtocol<Lags, LagEvent>
  readonly #loop: LoopWatch
  /** The part of the present stall that the protocol knows. */
  #knownMs = 0

  readonly protocol: Protocol

  /** The event loop is watched for as long as the server runs. */
  readonly sink: Sink = sinkOf(
    [],
    () =>
      new Observable((subscriber) => {
        subscriber.add(this.#event$.subscribe(subscriber))
        return this.#loop.look$.subscribe(({ stallMs }) => {
          this.#knownMs = 0
          this.#running.dispatch({ _tag: 'Turned', stallMs, freeMs: lookEveryMs })
          this.#noteCondition()
        })
      }),
  )

  /** Emits `BusyEventLoop` when it begins and when its figure changes, and null when it ends. */
  readonly condition$ = new BehaviorSubject<Condition | null>(null)

  constructor(private readonly context: LagContext) {
    this.#loop = loopWatchOf(context.scheduler)
    this.#running = runProtocol(lagProtocol(context.absentVoters), context, ({ lagMs }: Allow) =>
      this.#event$.next({ _tag: 'LagChanged', lagMs }),
    )
    this.protocol = {
      ...this.#running,
      watch: (arrived) => {
        if (arrived._tag !== 'Ended') this.look()
        if (arrived._tag === 'Ended' || arrived._tag === 'Unreachable') this.#running.dispatch(arrived)
      },
    }
  }

  /** Call it before each verdict by the time. A stall may have ended just now, and no timer has noticed that yet. */
  readonly look = (): void => {
    const stallMs = this.#loop.stallMs()
    if (stallMs < this.#knownMs + lagStepMs) return
    this.#knownMs = stallMs
    this.#running.dispatch({ _tag: 'Stalling', stallMs })
  }

  /** The lag that the server allows for at this moment. */
  readonly lagMs = (): number => {
    this.look()
    return this.context.server()?.lagMs ?? 0
  }

  /** The further time that a connection or a probe has at this moment. */
  readonly slackMs = (): number => {
    this.look()
    return Math.ceil(slackOfConnection(highestLag(this.#running.state(), this.context.scheduler.now())))
  }

  #noteCondition(): void {
    const { id, server, warn } = this.context
    const { stallMs } = this.#running.state().busyness
    const condition = stallMs === null || server() === null ? null : busyEventLoop(id, stallMs)
    const before = this.condition$.value
    if (before?.message === condition?.message) return
    this.condition$.next(condition)
    if (before === null && condition !== null) warn(condition.message)
  }
}
