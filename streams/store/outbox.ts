import {
  type BehaviorSubject,
  concatMap,
  defer,
  EMPTY,
  exhaustMap,
  filter,
  ignoreElements,
  map,
  merge,
  type Observable,
  of,
  repeat,
  type SchedulerLike,
  Subject,
  subscribeOn,
  take,
  takeUntil,
  tap,
} from 'rxjs'
import { serial, type SessionId } from '../../src/kv/ids.js'
import type { LoggedCommand } from '../../src/store/entry.js'
import { aborted, type Signal } from '../base/abort.js'
import { Session } from '../kv/client/session.js'
import { stopped } from '../raft/sinks/stopped.js'
import { utf8 } from '../raft/wire/codec.js'
import { batchText, whyNoUsers, withUser } from './batch.js'
import type { Executed, Execute } from './executor.js'
import { Dispatched, type DispatchEvent, type DispatchFailure } from './dispatch.js'
import type { Checked, Reducing } from './reducing.js'
import type { StoreResult } from './replica.js'

export interface OutboxOptions<R> {
  readonly execute: Execute<StoreResult | Refused>
  readonly replica$: BehaviorSubject<R>
  /** True if the replica has the batch that begins with this serial. */
  readonly isReduced: (replica: R, session: SessionId, first: number) => boolean
  readonly reducing: Reducing
  readonly scheduler: SchedulerLike
  readonly maxPending: number
  readonly maxCommandBytes: () => number
}

/** A server does not take the command at this position in the batch. Nothing was proposed. */
export interface Refused {
  readonly _tag: 'Refused'
  readonly at: number
  readonly message: string
}

interface Pending {
  readonly command: LoggedCommand
  /** The command as the log will hold it, and its size. */
  readonly text: string
  readonly bytes: number
  readonly since: number
  readonly dispatched: Dispatched
}

/** The oldest pending commands, in flight together. Their serials begin with `first`. */
interface Batch {
  readonly session: Session
  readonly first: number
  readonly items: ReadonlyArray<Pending>
  /** False while no log can have it. */
  mayBeApplied: boolean
}

/** The bytes that a batch needs beside its commands. */
const envelopeBytes = 128

/**
 * The commands that were dispatched here and have not ended. It sends them in order, one batch at a time, under a
 * session (§8). A batch is sent again until it is answered, and every server reduces it once.
 *
 *   dispatch   --a-bc----------
 *   propose    ---A---B--B-----     B is sent twice: the leader was lost
 *   reduced    ------a-----(bc)
 */
export class Outbox<R extends { readonly version: number; readonly logFormat?: number }> {
  /** Emits when a command came, or went without an effect. */
  readonly changed$ = new Subject<void>()
  private readonly withdrawn$ = new Subject<void>()
  private pending: ReadonlyArray<Pending> = []
  private batch: Batch | null = null
  private session: Session | null = null
  /** Why nothing is taken any more; null while it is. */
  private over: DispatchFailure | null = null

  constructor(private readonly options: OutboxOptions<R>) {}

  /** Sends what is dispatched. Emits nothing. */
  readonly run$: Observable<never> = defer(() => merge(of(undefined), this.changed$)).pipe(exhaustMap(() => this.sendAll()))

  add(checked: Checked, signal?: Signal, user?: string): Dispatched {
    const { reducing, replica$, maxPending } = this.options
    const { text, command } = user === undefined ? checked : { text: withUser(checked.text, user), command: { ...checked.command, user } }
    const { since } = reducing.reducerOf(command.type)!
    const bytes = utf8.encode(text).length
    const dispatched = new Dispatched(() => this.withdraw(item))
    const item: Pending = { command, text, bytes, since, dispatched }
    if (this.over !== null) return dispatched.end(this.over)
    if (signal?.aborted === true) return dispatched.abortWith(signal)
    if (this.pending.length >= maxPending) return dispatched.end({ _tag: 'Overloaded', limit: 'maxPending' })
    const unfit = this.whyUnfit(item, replica$.value)
    if (unfit !== null) return dispatched.end(unfit)
    this.pending = [...this.pending, item]
    this.changed$.next()
    return dispatched.abortWith(signal)
  }

  /** The commands of which the replica has no effect yet, in order. */
  unsettled(replica: R): ReadonlyArray<LoggedCommand> {
    const { batch, pending } = this
    const settled = batch !== null && this.options.isReduced(replica, batch.session.id, batch.first) ? batch.items.length : 0
    return pending.slice(settled).map(({ command }) => command)
  }

  /** The server has stopped: nothing more will be known. `message` says why. */
  stop(message?: string): void {
    const over: DispatchFailure = message === undefined ? stopped : { ...stopped, message }
    this.over = over
    const unsure = this.batch?.items.length ?? 0
    const ended = this.pending
    this.pending = []
    this.batch = null
    ended.forEach(({ dispatched }, i) => dispatched.end(i < unsure ? { _tag: 'Indeterminate' } : over))
    this.changed$.complete()
  }

  /**
   * A command that a log may have stays in its batch, so that the others in it are reduced once. Only its wait ends.
   */
  private withdraw(item: Pending): void {
    const batch = this.batch?.items.includes(item) === true ? this.batch : null
    if (batch?.mayBeApplied === true) return void item.dispatched.end({ _tag: 'Indeterminate' })
    if (batch !== null) this.release(batch)
    this.pending = this.pending.filter((other) => other !== item)
    if (batch !== null) this.withdrawn$.next()
    this.changed$.next()
    item.dispatched.end(aborted)
  }

  /** The serials of the batch are not used again. */
  private release({ session, first, items }: Batch): void {
    this.batch = null
    items.forEach((_, i) => session.release(serial(first + i)))
  }

  private sendAll(): Observable<never> {
    return defer(() => (this.pending.length > 0 ? this.sendNext() : EMPTY)).pipe(
      repeat({ delay: () => (this.pending.length > 0 ? of(undefined) : EMPTY) }),
    )
  }

  /** In a turn of its own, so that all commands of this turn go together. */
  private sendNext(): Observable<never> {
    const { replica$, scheduler } = this.options
    return replica$.pipe(
      filter(({ version }) => version > 0),
      take(1),
      subscribeOn(scheduler),
      tap((replica) => this.refuse((item) => this.whyUnfit(item, replica))),
      concatMap(() => this.openSession()),
      concatMap((session) => this.sendBatch(session)),
      ignoreElements(),
    )
  }

  /** Why a command cannot go out; null if it can. Before the state has begun, its version is not known. */
  private whyUnfit({ bytes, since, command }: Pending, replica: R): DispatchFailure | null {
    const { version } = replica
    if (bytes + envelopeBytes > this.options.maxCommandBytes()) return { _tag: 'Overloaded', limit: 'maxCommandBytes' }
    if (version === 0) return null
    if (since > version) return { _tag: 'NotInForce', since }
    const message = command.user === undefined ? null : whyNoUsers(replica)
    return message === null ? null : { _tag: 'Refused', message }
  }

  /** Ends the commands for which there is a reason. */
  private refuse(reasonFor: (item: Pending) => DispatchFailure | null): void {
    const refused = this.pending.flatMap((item) => {
      const reason = reasonFor(item)
      return reason === null ? [] : [{ item, reason }]
    })
    if (refused.length === 0) return
    const items = new Set(refused.map(({ item }) => item))
    this.pending = this.pending.filter((item) => !items.has(item))
    this.changed$.next()
    for (const { item, reason } of refused) item.dispatched.end(reason)
  }

  private openSession(): Observable<Session> {
    if (this.session !== null) return of(this.session)
    return this.options.execute('{"_tag":"Register"}').pipe(
      map(({ result }) => (result._tag === 'Registered' ? (this.session = new Session(result.session)) : null)),
      filter((session) => session !== null),
    )
  }

  private sendBatch(session: Session): Observable<unknown> {
    const batch = this.nextBatch(session)
    if (batch.items.length === 0) return EMPTY
    this.batch = batch
    const hasUsers = batch.items.some(({ command }) => command.user !== undefined)
    const entry = batchText({ session: session.id, serial: batch.first, commands: batch.items.map(({ text }) => text), hasUsers })
    return this.options
      .execute(entry, (mayBeApplied) => (batch.mayBeApplied = mayBeApplied))
      .pipe(
        tap((executed) => this.settle(batch, executed)),
        takeUntil(this.withdrawn$),
      )
  }

  private nextBatch(session: Session): Batch {
    const items: Pending[] = []
    let first = 0
    let bytes = envelopeBytes
    for (const item of this.pending) {
      bytes += item.bytes + 1
      if (items.length > 0 && bytes > this.options.maxCommandBytes()) break
      const ticket = session.take()
      if (ticket === null) break
      if (items.length === 0) first = ticket.serial
      items.push(item)
    }
    return { session, first, items, mayBeApplied: true }
  }

  /**
   * A lost session cannot say whether a batch was reduced. Only if the batch was proposed once is it sure: the log
   * refused it. Then it goes out again in a new session. If a server refused one command, the others go out again in
   * the same session.
   */
  private settle(batch: Batch, { result, isUnsure }: Executed<StoreResult | Refused>): void {
    const { items } = batch
    this.batch = null
    const isRefused = result._tag === 'Refused' && !isUnsure
    if (result._tag === 'Reduced' || isRefused) this.release(batch)
    else this.session = null
    if (isRefused) return this.refuse((item) => (item === items[result.at] ? { _tag: 'Refused', message: result.message } : null))
    if (result._tag === 'UnknownSession' && !isUnsure) return
    this.pending = this.pending.slice(items.length)
    if (result._tag !== 'Reduced') this.changed$.next()
    items.forEach(({ dispatched }, i) => dispatched.end(endOf(result, i)))
  }
}

const endOf = (result: StoreResult | Refused, i: number): DispatchEvent => {
  if (result._tag !== 'Reduced') return { _tag: 'Indeterminate' }
  const { index, problems, replies } = result
  const reply = replies?.[i] ?? null
  if (reply !== null)
    return reply.isDeclined ? { _tag: 'Declined', index, reason: reply.value } : { _tag: 'Reduced', index, answer: reply.value }
  const message = problems[i] ?? null
  return message === null ? { _tag: 'Reduced', index } : { _tag: 'Threw', index, message }
}
