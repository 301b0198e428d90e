import { catchError, defer, EMPTY, filter, Observable, type ObservableInput, type Subscriber, take } from 'rxjs'
import type { Answer, Ask } from '../../../src/raft/askMessages.js'
import { type MessageSeq, messageSeq, type NodeId } from '../../../src/raft/ids.js'
import type { Message } from '../../../src/raft/messages.js'
import { memberOf, stateMachineVersionOf } from '../../../src/raft/state/configuration.js'
import { lastRunOf } from '../../../src/raft/state/runs.js'
import type { Server } from '../../../src/raft/state/server.js'
import type { Arrived, Protocol } from '../../loop/router.js'
import type { Received } from '../../network/inbound.js'
import { isBytes } from '../../../src/options/kind.js'
import { Hot } from '../../base/rx/hotInternals.js'

/**
 * Answers a question that another member has sent with `raft.ask`. The stream emits one `Uint8Array`. If it fails, is
 * empty or emits anything else, the other member gets no answer.
 *
 * @example
 * createRaft({ id: 'n1', network, storage, answer: (question) => of(question) }) // says what it hears
 */
export type Answering = (question: Uint8Array) => ObservableInput<Uint8Array>

export interface AsksOptions {
  readonly id: NodeId
  readonly server: () => Server | null
  readonly answer: Answering
  /** The most questions of others without an answer. The next one gets none. */
  readonly maxAsked: number
  /** True if every member answers, so that its run need not say so. */
  readonly allAnswer: boolean
  /** True for a group of a host. */
  readonly isOfHost: boolean
}

interface Waiting {
  readonly to: NodeId
  readonly subscriber: Subscriber<Uint8Array>
}

/** The requests that the servers of a group send each other over the connections of the log, beside Raft. */
export class Asks implements Protocol {
  /** Questions and answers to send. */
  readonly message$ = new Hot<Message>()
  readonly #waiting = new Map<MessageSeq, Waiting>()
  /**
   * The last answers of learners whose data directory the configuration did not name yet. The core keeps their runs
   * only from their next message on.
   */
  #unnamed: ReadonlyArray<Received> = []
  #asked = 0
  #last = 0

  constructor(private readonly options: AsksOptions) {}

  /**
   * Asks a member, or this server itself. Emits the answer, or completes without one if that was probably lost. Null if
   * the member is not known to answer.
   */
  ask(to: NodeId, data: Uint8Array): Observable<Uint8Array> | null {
    const { id, server, allAnswer } = this.options
    const now = server()
    if (now === null) return null
    if (to === id) return this.#answerTo(data)
    if (!allAnswer && !this.#answers(now, to)) return null
    return new Observable((subscriber) => {
      // A former process of this server may have asked too, so the numbers go on from its own.
      this.#last = Math.max(this.#last, now.counters.messages) + 1
      const seq = messageSeq(this.#last)
      this.#waiting.set(seq, { to, subscriber })
      subscriber.add(() => this.#waiting.delete(seq))
      this.message$.next({ _tag: 'Ask', from: id, to, seq, term: now.currentTerm, data })
    })
  }

  readonly owns = {
    Ask: (question: Ask): void => this.#answer(question),
    Answer: (answer: Answer): void => this.#answered(answer),
  }

  readonly watch = (arrived: Arrived): void => {
    if (arrived._tag === 'Received' && arrived.message._tag === 'AppendEntriesReply') this.#hear(arrived)
    if (arrived._tag === 'Unreachable')
      for (const { to, subscriber } of [...this.#waiting.values()]) if (to === arrived.peer) subscriber.complete()
  }

  #hear(received: Received): void {
    const configuration = this.options.server()?.log.configuration
    const { from } = received.message
    if (configuration === undefined || memberOf(configuration, from)?.incarnation !== null) return
    const isKept = ({ message }: Received): boolean => message.from !== from && memberOf(configuration, message.from) !== undefined
    this.#unnamed = [...this.#unnamed.filter(isKept), received]
  }

  /**
   * True if the last run of the member says that it answers. Storages without incarnations have no runs to report: then
   * all servers count as this build.
   */
  #answers({ incarnation, log, lastRuns }: Server, to: NodeId): boolean {
    const member = memberOf(log.configuration, to)
    const isOfMember = (one: Received): boolean => one.message.from === to && (member?.incarnation ?? one.incarnation) === one.incarnation
    const run = member && (lastRunOf(lastRuns, to, member.incarnation) ?? this.#unnamed.find(isOfMember)?.run)
    // Followers do not hear each other. So the run may be unknown, or one from before an upgrade.
    const isOutdated = (run?.stateMachineVersion ?? 1) < stateMachineVersionOf(log.configuration)
    return incarnation === null || run?.answers === true || (this.options.isOfHost && isOutdated)
  }

  #answered({ from: sender, re, data }: Answer): void {
    const one = this.#waiting.get(re)
    if (one?.to !== sender) return
    one.subscriber.next(data)
    one.subscriber.complete()
  }

  #answer({ from: to, seq: re, term, data }: Ask): void {
    const { id, maxAsked } = this.options
    if (this.#asked >= maxAsked) return
    this.#asked++
    this.#answerTo(data)
      .subscribe((answered) => this.message$.next({ _tag: 'Answer', from: id, to, re, term, data: answered }))
      .add(() => this.#asked--)
  }

  #answerTo(question: Uint8Array): Observable<Uint8Array> {
    return defer(() => this.options.answer(question)).pipe(
      take(1),
      filter(isBytes),
      catchError(() => EMPTY),
    )
  }
}
