import { BehaviorSubject, EMPTY, interval, map, merge, type Observable, pairwise, Subject, type Subscription, switchMap, timer } from 'rxjs'
import type { Moment } from '../../../src/raft/beside/protocol.js'
import type { Condition } from '../../../src/raft/conditions.js'
import type { Message } from '../../../src/raft/messages.js'
import type { Server } from '../../../src/raft/state/server.js'
import {
  type CodecCheck,
  type CodecContext,
  type CodecEvent,
  fitOf,
  heartbeatsPerCheck,
  noCodecCheck,
  stepCodecCheck,
  type Unfit,
  unfitOf,
} from '../../../src/scan/codecCheck.js'
import { type CodecFit, codecFitOf, lossOf } from '../../../src/scan/codecFit.js'
import { type PollResult, resultOf } from '../../../src/scan/poll.js'
import type { Replica } from '../../../src/scan/replica.js'
import { changesOf } from '../../base/rx/hotInternals.js'
import { printable } from '../../base/text/printable.js'
import type { Arrived, Protocol } from '../loop/router.js'
import { type RunningProtocol, runProtocol } from '../server/runProtocol.js'
import type { RunningScan } from './runningScan.js'
import type { ScanConfig } from './scanConfig.js'

export interface CodecWatchOptions extends Pick<ScanConfig, 'scheduler' | 'heartbeatMs' | 'conditions'> {
  readonly scan: RunningScan
}

interface CodecWatchPorts {
  readonly server: () => Server | null
  /** Lets the leader look at its held commands again. */
  readonly wake: () => void
}

/** Runs `stepCodecCheck`, and has a condition while the codec does not fit the state. */
export class CodecWatch implements Protocol {
  readonly message$: Observable<Message>
  private readonly present$ = new BehaviorSubject<Condition | null>(null)
  readonly condition$: Observable<Condition | null> = this.present$
  /** Emits when a leader without `leaderNoop` needs a no-op in its term. A read appends one. */
  readonly readWanted$ = new Subject<void>()
  private readonly check: RunningProtocol<CodecCheck, CodecEvent>
  /** A follower that catches up has a lower `commitIndex` of its own. */
  private leaderCommit = Infinity

  constructor(
    private readonly options: CodecWatchOptions,
    private readonly ports: CodecWatchPorts,
  ) {
    this.check = runProtocol(
      { owns: [], initial: noCodecCheck, step: (check, event: CodecEvent, moment) => stepCodecCheck(check, event, this.contextOf(moment)) },
      { server: ports.server, scheduler: options.scheduler },
      ({ _tag }) => (_tag === 'Wake' ? ports.wake() : this.readWanted$.next()),
    )
    this.message$ = this.check.message$
  }

  readonly dispatch = (event: CodecEvent): void => {
    this.check.dispatch(event)
    this.publish()
  }

  readonly owns = { LossWanted: this.dispatch, Loss: this.dispatch }

  readonly watch = (arrived: Arrived): void => {
    if (arrived._tag === 'Received' && arrived.message._tag === 'AppendEntries') this.leaderCommit = arrived.message.leaderCommit
  }

  /** A server of `createRaft` has a timer only while it has the condition. */
  run(): Subscription {
    const { heartbeatMs, scheduler, scan, conditions } = this.options
    const heartbeat$ = this.present$.pipe(
      changesOf((condition) => condition !== null),
      switchMap((isUnfit) => (isUnfit ? timer(0, heartbeatMs, scheduler) : EMPTY)),
      map((): CodecEvent => ({ _tag: 'HeartbeatDue' })),
    )
    const checkDue$ = interval(heartbeatsPerCheck * heartbeatMs, scheduler).pipe(
      map(() => this.leaderCommit),
      pairwise(),
      map(([committed]): CodecEvent => ({ _tag: 'CheckDue', committed })),
    )
    return merge(heartbeat$, conditions !== undefined && !scan.code.isJson ? checkDue$ : EMPTY).subscribe((event) => this.dispatch(event))
  }

  /** The verdict on the state at the end of the leader's log. A server that has just stopped keeps none. */
  look(replica: Replica): CodecFit {
    this.dispatch({ _tag: 'VerdictNeeded', replica })
    return fitOf(this.check.state(), replica) ?? codecFitOf(this.options.scan.code, replica)
  }

  /** True while the leader must not write on the last state that it has looked at. */
  holdsCommands(server: Server): boolean {
    const unfit = unfitOf(this.check.state())
    return unfit !== null && this.pollResult(unfit, server).holdsCommands
  }

  private publish(): void {
    const server = this.ports.server()
    const unfit = unfitOf(this.check.state())
    if (unfit === null && this.present$.value === null) return
    const condition = unfit && server && { ...conditionOf(unfit), ...this.pollResult(unfit, server) }
    if (condition !== null) this.options.scan.code.warnOnce(condition.message, condition._tag)
    if (JSON.stringify(condition) !== JSON.stringify(this.present$.value)) this.present$.next(condition)
  }

  private pollResult(unfit: Unfit, server: Server): PollResult {
    return resultOf(this.check.state().poll, lossOf(unfit), this.contextOf({ server, now: this.options.scheduler.now() }))
  }

  private contextOf({ server, now }: Moment): CodecContext {
    const { scan, heartbeatMs } = this.options
    return { server, now, heartbeatMs, code: scan.code, applied: scan.replica, appliedIndex: scan.index }
  }
}

const conditionOf = (fit: Unfit): Condition => {
  if (fit._tag === 'Erases')
    return {
      _tag: 'ErasingCodec',
      message: printable(
        `The codec of this server would erase stored fields (${fit.lost.paths.join(', ')}), so it leads only if no voter keeps more of them. If you need the fields, deploy a codec that keeps them.`,
      ),
    }
  return {
    _tag: 'RefusingCodec',
    message: `The codec of this server cannot write the stored state back, so it leads only if no other voter can. Remove the cause of this error, deploy a codec that accepts the state, or send a command that mends the state. ${fit.why}`,
  }
}
