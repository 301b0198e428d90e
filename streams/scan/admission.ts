import { filter, Observable, Subject, type Subscriber, type Subscription } from 'rxjs'
import { hasKey } from '../../src/raft/annotated.js'
import { isMember } from '../../src/raft/beside/senders.js'
import type { RaftEvent, RequestId } from '../../src/raft/event.js'
import type { Message } from '../../src/raft/messages.js'
import { leaderOf, type Server } from '../../src/raft/state/server.js'
import { isResent, type Proposed, upkeep } from '../../src/scan/batch.js'
import { withMarks } from '../../src/scan/marks.js'
import { type ClientAnswer, copyOfResent, firstMessageOf, noResend, type ResendEvent, stepResend } from '../../src/scan/resend.js'
import { isWorkDone } from '../../src/scan/slowWork.js'
import type { Arrived, Protocol, Screens } from '../loop/router.js'
import { type Sink, sinkOf } from '../loop/sink.js'
import { ElectionWaiting } from '../server/life/electionWaiting.js'
import { keyTicks } from '../server/machine/leaderKeys.js'
import { Leading, type LeadingOptions, type LeadingPorts } from './leading.js'
import { SlowNotices } from './slowNotices.js'

/**
 * Stands between the commands and the loop, for which it is an ordinary sink. At a leader, commands go on as entries
 * with their outcomes. At a follower they pass on to the leader, and are resent if they have blocked a leader.
 *
 *   clients ── Proposed ──┐
 *                         ├──▶ admission ── the same events, with entries ──▶ step
 *   network ── Propose ───┘
 */
export class ScanAdmission implements Protocol {
  readonly message$ = new Subject<Message>()
  /** This protocol, and the protocols behind it. */
  readonly protocols: ReadonlyArray<Protocol>
  readonly electionWaiting: ElectionWaiting
  /** Null unless the server runs. */
  server: Server | null = null
  private readonly answer$ = new Subject<ClientAnswer>()
  private readonly notices: SlowNotices
  private readonly leading: Leading
  private resend = noResend
  /** The number of commands from the clients' batch that Raft has got. */
  private submitted = 0
  /** The last batch with an idempotency key that may have blocked a leader. */
  private suspect: RequestId | null = null
  private out: Subscriber<RaftEvent> | null = null
  private turn: Subscription | undefined
  private timer: Subscription | undefined

  constructor(private readonly options: LeadingOptions) {
    const { submit, wake, giveBack } = this
    const server = (): Server | null => this.server
    const send = (message: Message): void => this.message$.next(message)
    this.electionWaiting = new ElectionWaiting(server, options.scheduler)
    this.notices = new SlowNotices({ server, scheduler: options.scheduler }, this.electionWaiting)
    this.leading = new Leading(options, { server, send, submit, wake, giveBack }, this.notices)
    this.protocols = [this, this.notices]
  }

  /** The sink of the clients, behind the admission. */
  around(clients: Sink): Sink {
    return sinkOf(
      ['Appended', 'Refused', 'Unanswered'],
      (effect$, state$) =>
        new Observable<RaftEvent>((subscriber) => {
          this.out = subscriber
          subscriber.add(() => this.stop())
          subscriber.add(state$.subscribe((server) => this.moved(server)))
          const { scan, keyLimits, scheduler } = this.options
          subscriber.add(keyTicks(scan.hasKeys$, keyLimits, scheduler).subscribe(() => this.attempt(() => this.leading.expireKeys())))
          subscriber.add(effect$.subscribe((answer) => this.answered(answer)))
          const batch$ = clients(this.answer$, state$).pipe(filter((event) => event._tag === 'Proposed'))
          subscriber.add(batch$.subscribe((batch) => this.attempt(() => this.propose(batch))))
        }),
    )
  }

  readonly screens: Screens = {
    Propose: (batch) => {
      if (!this.leading.isLeader) return batch
      this.attempt(() => this.leading.offer(batch))
      return null
    },
  }

  readonly watch = (arrived: Arrived): void => {
    if (arrived._tag === 'Ended') this.stepResend(arrived)
    if (arrived._tag !== 'Received' || this.resend._tag !== 'Awaited' || this.server === null) return
    const { message, incarnation = null } = arrived
    if (message._tag === 'ProposeReply' && isMember(this.server, message.from, incarnation)) this.stepResend(message)
  }

  private propose(batch: Proposed): void {
    const { server } = this
    if (server === null) return
    if (batch.isResent === true) this.noteSuspect(batch)
    if (this.leading.isLeader) return this.leading.offer(batch)
    const sent = batch.isResent === true ? firstMessageOf(batch, server) : batch
    this.submit(withMarks(sent, this.options.code.runAgain))
    this.stepResend({ _tag: 'Forwarded', batch })
  }

  private readonly submit = (event: RaftEvent): void => {
    if (event._tag === 'Proposed' && event.request !== upkeep.request) this.submitted = event.commands.length
    this.out?.next(event)
  }

  private readonly giveBack: LeadingPorts['giveBack'] = (batch, { hasBlocked, mayResend }) => {
    if (hasBlocked) this.noteSuspect(batch)
    const refusal = { _tag: 'NotLeader', leader: this.server && leaderOf(this.server) } as const
    this.stepResend(mayResend ? { _tag: 'Returned', batch } : { _tag: 'Refused', request: batch.request, appended: 0, refusal })
  }

  private answered(answer: ClientAnswer): void {
    if (answer.request === upkeep.request) return
    this.stepResend(answer._tag === 'Appended' && answer.count === this.submitted ? { ...answer, returnsRest: true } : answer)
  }

  private stepResend(event: ResendEvent): void {
    const { server } = this
    if (server === null) return
    const isPatient = this.electionWaiting.isInGrace
    const [resend, effects] = stepResend(this.resend, event, { server, now: this.options.scheduler.now(), isPatient })
    this.resend = resend
    for (const effect of effects)
      if (effect._tag === 'Proposed') this.propose(effect)
      else this.answer$.next(this.forClients(effect))
    if (event._tag !== 'Woken' && this.isResending) this.wake()
  }

  private noteSuspect({ request, commands }: Proposed): void {
    if (commands.some(hasKey)) this.suspect = request
  }

  /** After a refusal, a call with a key would take its command to a further leader. Without an answer, it only asks. */
  private forClients(answer: ClientAnswer): ClientAnswer {
    return answer._tag === 'Refused' && answer.request === this.suspect ? { _tag: 'Unanswered', request: answer.request } : answer
  }

  private get isResending(): boolean {
    const { resend } = this
    return resend._tag === 'Forwarded' ? isResent(resend.sent.batch) : resend._tag !== 'Idle'
  }

  /** The loop would put off an event that a new state causes. So the admission acts in a turn of its own. */
  private moved(server: Server): void {
    this.server = server
    if (isWorkDone(this.notices.work, server)) this.notices.dispatch({ _tag: 'WorkDone' })
    this.leading.moved(server)
    if (this.leading.isBusy || this.isResending) this.wake()
  }

  private readonly wake = (): void => {
    if (this.server === null) return
    this.turn ??= this.options.scheduler.schedule(() => {
      this.turn = undefined
      this.attempt(() => {
        this.leading.woken()
        this.stepResend({ _tag: 'Woken' })
      })
    })
  }

  /** A failure of the work stops the server. While anything waits afterwards, a timer runs. */
  private attempt(work: () => void): void {
    try {
      work()
    } catch (error) {
      this.out?.error(error)
    }
    if (this.server === null || !(this.leading.isBusy || this.isResending || this.notices.work.repeatsLeft > 0)) return
    this.timer ??= this.options.scheduler.schedule(() => {
      this.timer = undefined
      this.beat(this.server!)
    }, this.options.heartbeatMs)
  }

  private beat(server: Server): void {
    const copy = this.electionWaiting.isInGrace() ? null : copyOfResent(this.resend, server)
    if (copy !== null) this.message$.next(withMarks(copy, this.options.code.runAgain))
    this.notices.dispatch({ _tag: 'HeartbeatDue' })
    this.leading.beat(server)
    this.wake()
  }

  private stop(): void {
    this.server = null
    this.out = null
    this.turn?.unsubscribe()
    this.timer?.unsubscribe()
  }
}
