import {
  BehaviorSubject,
  distinctUntilChanged,
  EMPTY,
  filter,
  interval,
  map,
  type Observable,
  pairwise,
  type SchedulerLike,
  type Subscription,
  switchMap,
  timer,
} from 'rxjs'
import type { BesideOf } from '../../../src/raft/beside/messages.js'
import type { Condition } from '../../../src/raft/conditions.js'
import { noticeTo } from '../../../src/raft/notices.js'
import type { Message } from '../../../src/raft/messages.js'
import { voterSets } from '../../../src/raft/state/configuration.js'
import { endOfFormerTerms, endOfPast } from '../../../src/raft/state/past.js'
import { leaderOf, leads, type Server } from '../../../src/raft/state/server.js'
import { type CodecFit, codecFitOf, lossOf } from '../../../src/scan/codecFit.js'
import { noPoll, type PollContext, type PollEvent, type PollResult, reachableVoters, resultOf, stepPoll } from '../../../src/scan/poll.js'
import { dataOf, type Replica } from '../../../src/scan/replica.js'
import { printable } from '../../base/text/printable.js'
import type { Protocol } from '../loop/router.js'
import type { Conditions } from '../server/conditions.js'
import type { RunningScan } from './runningScan.js'

export interface CodecWatchOptions {
  readonly scan: RunningScan
  readonly scheduler: SchedulerLike
  /** A clock that also moves within a turn. */
  readonly now: () => number
  readonly heartbeatMs: number
  /** Only a replica has them. A server of `createRaft` reports no conditions. */
  readonly conditions: Conditions | undefined
  /** Lets a leader without `leaderNoop` append a no-op, as a read does. */
  readonly openTerm: () => void
}

interface CodecWatchPorts {
  readonly server: () => Server | null
  readonly send: (message: Message) => void
  /** Lets the leader look at its held commands again. */
  readonly wake: () => void
}

/** A follower reports its condition, so that leaders avoid it. It looks rarely, because that encodes the state. */
const heartbeatsPerLook = 40
/**
 * A follower cannot announce slow work. If it blocked for long, a leader that needs its answers would step down. So the
 * check of this many bytes must take far less than an election timeout (docs/scan-reference.md).
 */
const maxUnaskedBytes = 128 * 1024

/** Knows how this server's codec fits the state. While it does not fit, it runs `stepPoll` and has a condition. */
export class CodecWatch implements Protocol {
  private readonly present$ = new BehaviorSubject<Condition | null>(null)
  readonly condition$: Observable<Condition | null> = this.present$.pipe(
    distinctUntilChanged((a, b) => JSON.stringify(a) === JSON.stringify(b)),
  )
  private seen: { readonly value: Replica['value']; readonly fit: CodecFit; readonly tookMs: number } | null = null
  private poll = noPoll
  /** True if a leader that would erase fields has asked since the last verdict. */
  private isAwaited = false
  /** A follower that catches up has a lower `commitIndex` of its own. */
  private leaderCommit = Infinity

  constructor(
    private readonly options: CodecWatchOptions,
    private readonly ports: CodecWatchPorts,
  ) {}

  /** A server of `createRaft` has a timer only while it has the condition. */
  run(): Subscription {
    const { heartbeatMs, scheduler, scan, conditions } = this.options
    const tick$ = this.present$.pipe(
      map((condition) => condition !== null),
      distinctUntilChanged(),
      switchMap((isUnfit) => (isUnfit ? timer(0, heartbeatMs, scheduler) : EMPTY)),
    )
    const running = tick$.subscribe((count) => this.tick(count))
    if (conditions !== undefined && !scan.code.isJson) running.add(this.whileUpToDate().subscribe(() => this.lookUnasked(scan.replica)))
    return running
  }

  /** Keeps the verdict on a state that it has seen, because a default of a schema may be random. */
  look(replica: Replica): CodecFit {
    return this.seen?.value === replica.value ? this.seen.fit : this.judge(replica)
  }

  /** True while the leader must not write on the last state that it has looked at. */
  holdsCommands(server: Server): boolean {
    return this.present$.value !== null && this.result(server).holdsCommands
  }

  /**
   * The leader calls this before it writes. An `encode` that has recovered would let the write succeed, although no
   * check has seen which fields it erases.
   */
  repeatRefusedCheck(replica: Replica): void {
    if (this.look(replica)._tag === 'Refuses') this.judge(replica)
  }

  dispatch(event: PollEvent, server: Server): void {
    if (this.present$.value === null) return
    this.poll = stepPoll(this.poll, event, this.contextOf(server))
    this.publish()
  }

  readonly watch: NonNullable<Protocol['watch']> = (arrived) => {
    if (arrived._tag === 'Received' && arrived.message._tag === 'AppendEntries') this.leaderCommit = arrived.message.leaderCommit
  }

  private readonly receive = (notice: BesideOf<'LossWanted' | 'Loss'>): void => {
    const { scan } = this.options
    const { from, term } = notice
    const server = this.ports.server()
    if (server?.currentTerm !== term) return
    if (notice._tag === 'LossWanted') {
      this.isAwaited = notice.erases === true
      const loss = scan.index < notice.index ? null : lossOf(this.look(scan.replica))
      this.ports.send(noticeTo(server, from, { _tag: 'Loss', loss }))
    } else {
      this.dispatch({ _tag: 'Answered', from, loss: notice.loss }, server)
      this.ports.wake()
    }
  }

  readonly owns = { LossWanted: this.receive, Loss: this.receive }

  /**
   * Emits at intervals while this voter follows, and has applied what its leader had committed an interval ago. A
   * follower that replays or catches up may pass states of a former shape.
   */
  private whileUpToDate(): Observable<unknown> {
    const { heartbeatMs, scheduler } = this.options
    return interval(heartbeatsPerLook * heartbeatMs, scheduler).pipe(
      map(() => this.leaderCommit),
      pairwise(),
      filter(([committed]) => {
        const server = this.ports.server()
        return server !== null && followsAsVoter(server) && server.lastApplied >= committed
      }),
    )
  }

  /** A follower only decodes. Without this look, it would count as a spare leader whatever its codec writes. */
  private lookUnasked(replica: Replica): void {
    if (this.isSmall(replica)) this.look(replica)
  }

  /** A server with a condition looks at a new state of any size, because the condition could not end otherwise. */
  private lookAgain(server: Server, isDue: boolean): void {
    const { scan } = this.options
    const isAtRest = server.commitIndex === server.log.lastIndex && scan.index >= endOfPast(server)
    if (isDue && this.doubtsRefusal(scan.replica)) this.judge(scan.replica)
    else if (leads(server) ? isAtRest : isDue) this.look(scan.replica)
  }

  /**
   * `encode` may have thrown only for a while. Each repetition of a slow refusal of a large state could cost an
   * election, so that refusal stands unless it keeps an erasing leader from handing over.
   */
  private doubtsRefusal(replica: Replica): boolean {
    if (this.seen?.value !== replica.value || this.seen.fit._tag !== 'Refuses') return false
    return this.isAwaited || this.seen.tookMs < this.options.heartbeatMs || this.isSmall(replica)
  }

  private isSmall(replica: Replica): boolean {
    return replica.stored !== undefined && dataOf(this.options.scan.code, replica).length <= maxUnaskedBytes
  }

  private judge(replica: Replica): CodecFit {
    const { scan, now } = this.options
    const begunAt = now()
    const fit = codecFitOf(scan.code, replica)
    if (this.seen?.value !== replica.value || lossOf(this.seen.fit) !== lossOf(fit)) this.poll = noPoll
    this.isAwaited = false
    this.seen = { value: replica.value, fit, tookMs: now() - begunAt }
    this.publish()
    return fit
  }

  private tick(count: number): void {
    const server = this.ports.server()
    if (server === null) return
    this.lookAgain(server, count > 0 && count % heartbeatsPerLook === 0)
    const voters = reachableVoters(this.contextOf(server))
    // Voters judge the state that they have applied, so the entries of former terms must commit first.
    if (voters.length > 0 && !server.settings.leaderNoop && server.commitIndex < server.log.firstIndexOf(server.currentTerm) - 1)
      return server.log.lastTerm < server.currentTerm ? this.options.openTerm() : undefined
    this.dispatch({ _tag: 'Asked' }, server)
    const erases = this.seen?.fit._tag === 'Erases'
    for (const to of voters) this.ports.send(noticeTo(server, to, { _tag: 'LossWanted', index: endOfFormerTerms(server), erases }))
  }

  private publish(): void {
    const server = this.ports.server()
    const condition = this.seen && conditionOf(this.seen.fit)
    if (condition !== null) this.options.scan.code.warnOnce(condition.message, condition._tag)
    this.present$.next(condition && server && { ...condition, ...this.result(server) })
  }

  private result(server: Server): PollResult {
    return resultOf(this.poll, this.seen === null ? 0 : lossOf(this.seen.fit), this.contextOf(server))
  }

  private contextOf(server: Server): PollContext {
    return { server, now: this.options.scheduler.now(), heartbeatMs: this.options.heartbeatMs }
  }
}

/** A learner never writes the state, so it may have a narrower codec on purpose. */
const followsAsVoter = (server: Server): boolean =>
  !leads(server) && leaderOf(server) !== null && voterSets(server.log.configuration).flat().includes(server.id)

/** A server that cannot even decode the state has the condition `Unreadable` instead. */
const conditionOf = (fit: CodecFit): Condition | null => {
  if (fit._tag === 'Keeps' || fit._tag === 'Unreadable') return null
  if (fit._tag === 'Erases')
    return {
      _tag: 'ErasingCodec',
      message: printable(
        `The codec of this server would erase stored fields (${fit.lost.paths.join(', ')}), so it leads only if no voter keeps more of them. If you need the fields, deploy a codec that keeps them.`,
      ),
    }
  return {
    _tag: 'RefusingCodec',
    message: `The codec of this server cannot write the stored state back, so it leads only if no other voter can. Deploy a codec that accepts the state, or send a command that mends it. ${fit.why}`,
  }
}
