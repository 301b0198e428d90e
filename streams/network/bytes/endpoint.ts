import {
  catchError,
  concat,
  defer,
  EMPTY,
  exhaustMap,
  finalize,
  ignoreElements,
  interval,
  map,
  merge,
  mergeMap,
  type Observable,
  observeOn,
  Subject,
  takeWhile,
  tap,
  throwError,
} from 'rxjs'
import type { NodeId } from '../../../src/raft/ids.js'
import type { Message } from '../../../src/raft/messages.js'
import { members } from '../../../src/raft/state/configuration.js'
import { isCopy, type LastRun, lastRunOf } from '../../../src/raft/state/runs.js'
import { messageOf, unlessThrown } from '../../../src/thrown.js'
import { encodeMessage } from '../../wire/message.js'
import { Backlog } from '../backlog.js'
import { differingConstant } from '../constants.js'
import { admit } from '../inbound.js'
import { LostMessages } from '../lostMessages.js'
import type { NetworkError, NetworkEvent, NetworkUser, Rejected } from '../network.js'
import { refusalBy } from '../tcp/refusal.js'
import { isDispensable, unsendable } from '../unsendable.js'
import { Challenges } from './challenges.js'
import { type Arrival, Inbox, type Sender } from './inbox.js'
import type { EndpointSettings } from './options.js'
import { Outbox } from './outbox.js'
import { encodeByteMessage, type Envelope, newestProtocol, type ByteMessage, byteMessageIn, unbundled } from './byteMessage.js'
import { firstWaitMs, Missing } from './reassembly.js'
import { Recent } from './recent.js'

/** Each kind of trouble is reported once in this time, because it would repeat with every heartbeat. */
const reportEveryMs = 10_000

/** A message that is not for Raft. */
export interface Letter extends ByteMessage {
  readonly from: NodeId
}

/** One run of a server on a network that carries only bytes. */
export class Endpoint {
  /** The steps of probes that arrive. */
  readonly letter$ = new Subject<Letter>()
  /** Only messages of this founding are heard. */
  private founding: string | null = null
  private readonly outbox: Outbox
  private readonly challenges: Challenges
  private readonly lostMessages: LostMessages
  private readonly trouble$ = new Subject<Rejected>()
  private readonly reportedAt = new Map<Rejected['kind'], number>()
  /** The protocol that each server has named last. A rollback lowers it. */
  private readonly protocols = new Recent<number>()
  private lastRuns: ReadonlyArray<LastRun> = []
  /** When each run that is a copy was last told so. */
  private readonly toldAt = new WeakMap<Sender, number>()
  /** The last envelope of each sender, since the fragments of a long message have none before its end. */
  private readonly heard = new WeakMap<Sender, { readonly envelope: Envelope; readonly backlog: Backlog }>()

  constructor(
    private readonly settings: EndpointSettings,
    private readonly user: NetworkUser,
  ) {
    this.lostMessages = new LostMessages(settings.scheduler)
    this.challenges = new Challenges(settings.maxMessageBytes, (to, kind, content) => this.post(to, kind, content))
    this.outbox = new Outbox(settings, {
      hasNewestProtocol: (id) => this.hasNewestProtocol(id),
      failed: (to, error) => this.report(null, 'limit', `Bytes for ${to} are lost, because \`send\` failed: ${messageOf(error)}`),
      lost: (to) => this.lostMessages.to(to),
    })
  }

  /** The endpoint runs while this is subscribed to. Events come in a later turn, also if `send` delivers at once. */
  readonly event$: Observable<NetworkEvent> = defer(() => {
    const { id, arrived$, scheduler } = this.settings
    const inbox = new Inbox(this.settings)
    const taken$ = concat(
      defer(() => arrived$).pipe(catchError((error: unknown) => deaf(`has failed (${messageOf(error)})`))),
      deaf('has completed'),
    ).pipe(
      map((bytes) => inbox.take(bytes)),
      mergeMap((taken) => ('_tag' in taken ? this.report(taken.from, taken.kind, taken.reason) : taken)),
    )
    const unfinished$ = new Subject<void>()
    const released$ = unfinished$.pipe(exhaustMap(() => this.whileWaiting(inbox)))
    return merge(
      (this.user.lastRuns$ ?? EMPTY).pipe(
        tap((lastRuns) => (this.lastRuns = lastRuns)),
        ignoreElements(),
      ),
      this.trouble$.pipe(observeOn(scheduler)),
      this.lostMessages.unreachable$,
      merge(released$, taken$).pipe(
        observeOn(scheduler),
        tap(({ message }) => message === null && unfinished$.next()),
        mergeMap((arrival) => this.eventsOf(arrival)),
      ),
      // Followers may have nothing to say to each other before an election, which must not wait for their proofs.
      this.user.configuration$.pipe(
        mergeMap((configuration) => members(configuration).filter((member) => member !== id)),
        tap((member) => this.challenges.greet(member)),
        ignoreElements(),
      ),
    ).pipe(
      finalize(() => {
        this.outbox.end()
        this.lostMessages.end()
      }),
    )
  })

  /** Sends and hears the messages of that founding, while it is subscribed to. */
  carry(founding: string, message$: Observable<Message>): Observable<never> {
    return defer(() => {
      this.founding = founding
      return message$.pipe(
        mergeMap((message) => this.send(message)),
        finalize(() => (this.founding = null)),
      )
    })
  }

  post(to: NodeId, kind: Envelope['kind'], content: Uint8Array): void {
    const { incarnation, run, constants = {} } = this.user
    const envelope = { kind, founding: this.founding, incarnation, run: run?.() ?? null, constants, protocol: newestProtocol }
    this.outbox.post(to, encodeByteMessage({ envelope, content }))
  }

  private hasNewestProtocol(id: NodeId): boolean {
    return (this.protocols.get(id) ?? 1) >= newestProtocol
  }

  /** Asks for missing fragments, and emits the messages that no longer wait. Completes when none lacks any. */
  private whileWaiting(inbox: Inbox): Observable<Arrival> {
    return interval(firstWaitMs, this.settings.scheduler).pipe(
      map(() => inbox.isWaiting),
      takeWhile(Boolean),
      mergeMap(() => {
        for (const [{ id }, missing] of inbox.missing())
          if (this.hasNewestProtocol(id)) this.post(id, 'Missing', Buffer.from(JSON.stringify(missing)))
        return inbox.release()
      }),
    )
  }

  private send(message: Message): Observable<never> {
    const error = unsendable(message)
    if (error !== null) return fail(error)
    const { maxMessageBytes } = this.settings
    const content = encodeMessage(message)
    if (content.length <= maxMessageBytes) this.post(message.to, 'Message', content)
    else if (isDispensable(message)) this.lostMessages.to(message.to)
    else return fail(tooLong(message.to, content.length, maxMessageBytes))
    return EMPTY
  }

  private eventsOf({ sender, message: bytes, length }: Arrival): ReadonlyArray<NetworkEvent> {
    const { id: from } = sender
    const last = this.heard.get(sender)
    if (bytes === null) return last?.backlog.partArrived(length) === true ? this.runHeard(from, last.envelope, { isArriving: true }) : []
    return unbundled(bytes).flatMap((one) => this.take(sender, byteMessageIn(one)))
  }

  private take(sender: Sender, message: ByteMessage | null): ReadonlyArray<NetworkEvent> {
    if (message === null)
      return this.report(sender.id, 'frame', 'its bytes are not understood: run versions of rxraft that understand each other.')
    const { protocol = 1 } = message.envelope
    if (protocol < newestProtocol) this.protocols.set(sender.id, protocol)
    const proved = this.challenges.take(sender, message)
    // A recording of a former run must not raise it.
    if (this.challenges.isProved(sender)) this.protocols.set(sender.id, protocol)
    return proved.flatMap((one) => this.hear(sender, one))
  }

  private hear(sender: Sender, message: ByteMessage): ReadonlyArray<NetworkEvent> {
    const { id, scheduler } = this.settings
    const { id: from } = sender
    const { envelope, content } = message
    const different = differingConstant(id, this.user.constants ?? {}, from, envelope.constants)
    if (different !== null) return this.report(from, 'handshake', different)
    const backlog = this.heard.get(sender)?.backlog ?? new Backlog(scheduler)
    this.heard.set(sender, { envelope, backlog })
    if (envelope.kind !== 'Message') {
      this.read({ from, ...message })
      return this.runHeard(from, envelope)
    }
    if (!this.isOfFounding(envelope)) return []
    this.tellIfCopy(sender, envelope)
    const event = admit(content, { from, to: id, incarnation: envelope.incarnation, run: envelope.run })
    if (event._tag === 'Rejected') return this.report(from, event.kind, event.reason)
    return backlog.messageArrived(event.message, content.length) ? [...this.runHeard(from, envelope, { isArriving: true }), event] : [event]
  }

  private read(letter: Letter): void {
    const { from, envelope } = letter
    const text = (): string => Buffer.from(letter.content).toString()
    if (envelope.kind === 'Missing') {
      const missing = unlessThrown((): unknown => JSON.parse(text()))
      // A nudge overtakes the last fragments if they are lost, and so proves that.
      if (Missing.is(missing) && (this.outbox.resend(from, missing) || missing.isStuck)) this.post(from, 'Nudge', new Uint8Array(0))
    } else if (envelope.kind !== 'Copy') this.letter$.next(letter)
    else if (text() === this.user.run?.().nonce) {
      const { kind, reason } = refusalBy(from, 'copy', this.settings.id, 'refuses this server')
      this.report(null, kind, reason)
    }
  }

  /** Raft ignores a copy in silence, and only the copy's own operator can mend it. */
  private tellIfCopy(sender: Sender, { incarnation, run }: Envelope): void {
    const last = lastRunOf(this.lastRuns, sender.id, incarnation)
    if (run === null || last === null || !isCopy(run, last) || !this.hasNewestProtocol(sender.id)) return
    const now = this.settings.scheduler.now()
    if (now - (this.toldAt.get(sender) ?? -Infinity) < reportEveryMs) return
    this.toldAt.set(sender, now)
    this.post(sender.id, 'Copy', Buffer.from(run.nonce))
  }

  private isOfFounding({ founding }: Envelope): boolean {
    return founding !== null && founding === this.founding
  }

  private runHeard(id: NodeId, envelope: Envelope, sign?: { readonly isArriving: true }): ReadonlyArray<NetworkEvent> {
    const { incarnation, run } = envelope
    return incarnation === null || run === null || !this.isOfFounding(envelope)
      ? []
      : [{ _tag: 'RunHeard', heard: { id, incarnation, run }, ...sign }]
  }

  /** Returns no event, because the report comes in a later turn. */
  private report(from: string | null, kind: Rejected['kind'], reason: string): readonly [] {
    const now = this.settings.scheduler.now()
    if (now - (this.reportedAt.get(kind) ?? -Infinity) < reportEveryMs) return []
    this.reportedAt.set(kind, now)
    this.trouble$.next({ _tag: 'Rejected', from, kind, reason })
    return []
  }
}

const fail = (error: NetworkError): Observable<never> => throwError((): unknown => error)

const deaf = (what: string): Observable<never> =>
  fail({
    _tag: 'NetworkFailed',
    message: `\`arrived$\` ${what}, so this server would hear nothing more. Let its client reconnect for ever.`,
  })

const tooLong = (peer: NodeId, length: number, maxMessageBytes: number): NetworkError => ({
  _tag: 'NetworkFailed',
  peer,
  message: `A message of ${length} bytes to ${peer} is longer than maxMessageBytes (${maxMessageBytes}): raise that on every server, or lower maxCommandBytes and maxBytesPerMessage.`,
})
