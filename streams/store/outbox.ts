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
import { serial, type SessionId } from '../../src/service/ids.js'
import type { LoggedCommand } from '../../src/store/entry.js'
import { stateIsFull } from '../../src/store/size.js'
import { aborted, type Signal } from '../base/abort.js'
import { Session } from '../service/session.js'
import { stopped } from '../raft/sinks/stopped.js'
import { utf8 } from '../raft/wire/codec.js'
import { batchText, whyNoUsers, withUser } from './batch.js'
import type { Executed } from './executor.js'
import { Dispatched, type DispatchEvent, type DispatchFailure } from './dispatch.js'
import type { Checked, Reducing } from './reducing.js'
import type { StoreResult } from './replica.js'

export interface OutboxOptions<R> {
  readonly execute: Send
  /** Keeps the commands beyond the end of this outbox. */
  readonly journal?: Journal | undefined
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
  /** True if the command is in order, and only the batch has grown too long: a server adds users and runs schemas. */
  readonly isFull?: boolean
}

/** Names a batch, and shows a server that its session is the page's own. */
export interface BatchId {
  readonly session: SessionId
  readonly proof: string | null
  /** The serial of its first command. */
  readonly first: number
}

/** What a page needs to know about the batch that it sends. */
export interface Sending {
  readonly name: BatchId
  /** True if a page that is closed by now may have sent it. */
  readonly wasSent: boolean
  /** Stores the name of the batch with its commands. The batch may be sent when this emits. */
  readonly stored$: Observable<unknown>
}

/** An `Execute` that also learns about the batch. */
export type Send = (
  entry: string,
  track?: (mayBeApplied: boolean) => void,
  batch?: Sending,
) => Observable<Executed<(StoreResult & { readonly proof?: string }) | Refused>>

/** A command that has not ended. */
export interface Pending {
  /** As the optimistic state reduces it. Null: it is left out. */
  readonly command: LoggedCommand | null
  /** The command as it is sent, and its size. */
  readonly text: string
  readonly bytes: number
  readonly since: number
  readonly dispatched: Dispatched
  /** The batch that it is in. All commands of a batch have the same object. */
  batch: BatchId | null
}

/** Keeps pending commands for another outbox, which sends them if this one ends first. */
export interface Journal {
  added(item: Pending): void
  /** Stores the commands again, with their `batch`. Emits when no other outbox could send them in another batch. */
  store(items: ReadonlyArray<Pending>): Observable<unknown>
  /** Forgets the command, and ends it. */
  ended(item: Pending, event: DispatchEvent): void
}

/** The oldest pending commands, in flight together. */
interface Batch {
  readonly name: BatchId
  readonly items: ReadonlyArray<Pending>
  /** Null for a batch that another outbox has made. */
  readonly session: Session | null
  /** False while no log can have it. */
  mayBeApplied: boolean
}

/** The bytes that a batch needs beside its commands. */
const envelopeBytes = 128

const tooLong: DispatchFailure = { _tag: 'Overloaded', limit: 'maxCommandBytes' }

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
  private pending: Pending[] = []
  private batch: Batch | null = null
  private session: Session | null = null
  private proof: string | null = null
  /** The most commands of the next batch. */
  private maxItems = Infinity
  /** Why nothing is taken any more; null while it is. */
  private over: DispatchFailure | null = null

  constructor(private readonly options: OutboxOptions<R>) {}

  /** Sends what is dispatched. Emits nothing. */
  readonly run$: Observable<never> = defer(() => merge(of(undefined), this.changed$)).pipe(exhaustMap(() => this.sendAll()))

  /** The number of pending commands. */
  get size(): number {
    return this.pending.length
  }

  add(checked: Checked, signal?: Signal, user?: string): Dispatched {
    const { reducing, replica$, maxPending } = this.options
    if (checked.text === null) return new Dispatched().end(this.over ?? tooLong)
    const [text, command] =
      user === undefined ? [checked.text, checked.command] : [withUser(checked.text, user), { ...checked.command, user }]
    const { since } = reducing.reducerOf(command.type)!
    const bytes = utf8.encode(text).length
    const dispatched = new Dispatched(() => this.withdraw(item))
    const item: Pending = { command, text, bytes, since, dispatched, batch: null }
    if (this.over !== null) return dispatched.end(this.over)
    if (signal?.aborted === true) return abortedWith(signal)
    if (this.pending.length >= maxPending) return dispatched.end({ _tag: 'Overloaded', limit: 'maxPending' })
    const unfit = this.whyUnfit(item, replica$.value)
    if (unfit !== null) return dispatched.end(unfit)
    this.pending.push(item)
    this.options.journal?.added(item)
    this.changed$.next()
    return dispatched.abortWith(signal)
  }

  /** Takes the commands that another outbox has left. They go before its own only if it does not run yet. */
  adopt(items: ReadonlyArray<Pending>, isFirst: boolean): void {
    this.pending = isFirst ? [...items, ...this.pending] : [...this.pending, ...items]
    this.changed$.next()
  }

  /** The commands of which the replica has no effect yet, in order, without the first `skipped` of them. */
  unsettled(replica: R, skipped = 0): ReadonlyArray<Pending> {
    const name = this.pending[0]?.batch ?? null
    const settled = name !== null && this.options.isReduced(replica, name.session, name.first) ? this.inBatch(name).length : 0
    return this.pending.slice(settled + skipped)
  }

  /** The server has stopped: nothing more will be known. `message` says why. */
  stop(message?: string): void {
    const over: DispatchFailure = message === undefined ? stopped : { ...stopped, message }
    this.over = over
    const ended = this.pending
    this.pending = []
    this.batch = null
    for (const { dispatched, batch } of ended) dispatched.end(batch === null ? over : { _tag: 'Indeterminate' })
    this.changed$.complete()
  }

  /** Ends all commands, and leaves the session: they belong to a user who has gone. */
  abandon(message: string): void {
    const unsure = new Set(this.batch?.mayBeApplied === true ? this.batch.items : [])
    this.batch = null
    this.session = null
    this.refuse((item) => (unsure.has(item) ? { _tag: 'Indeterminate' } : { _tag: 'Refused', message }))
    this.withdrawn$.next()
  }

  /**
   * A command that a log may have stays in its batch, so that the others in it are reduced once. Only its wait ends.
   */
  private withdraw(item: Pending): void {
    const batch = this.batch?.items.includes(item) === true ? this.batch : null
    if (batch?.mayBeApplied === true) return void item.dispatched.end({ _tag: 'Indeterminate' })
    if (batch !== null) this.release(batch)
    this.refuse((other) => (other === item ? aborted : null))
    if (batch !== null) this.withdrawn$.next()
  }

  /** The serials of the batch are not used again, and its commands are in no batch. */
  private release({ session, name, items }: Batch): void {
    this.batch = null
    items.forEach((item, i) => {
      item.batch = null
      session?.release(serial(name.first + i))
    })
  }

  private inBatch(name: BatchId): ReadonlyArray<Pending> {
    const end = this.pending.findIndex(({ batch }) => batch !== name)
    return this.pending.slice(0, end === -1 ? undefined : end)
  }

  private end(item: Pending, event: DispatchEvent): void {
    if (this.options.journal === undefined) item.dispatched.end(event)
    else this.options.journal.ended(item, event)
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
      tap((replica) => this.refuse((item) => (item.batch === null ? this.whyUnfit(item, replica) : null))),
      concatMap(() => {
        const name = this.pending[0]?.batch ?? null
        if (name !== null) return of({ name, items: this.inBatch(name), session: null, mayBeApplied: true })
        return this.openSession().pipe(map((session) => this.nextBatch(session)))
      }),
      concatMap((batch) => this.sendBatch(batch)),
      ignoreElements(),
    )
  }

  /** Why a command cannot go out; null if it can. Before the state has begun, its version is not known. */
  private whyUnfit({ bytes, since, command }: Pending, replica: R): DispatchFailure | null {
    const { version } = replica
    if (bytes + envelopeBytes > this.options.maxCommandBytes()) return tooLong
    if (version === 0) return null
    if (since > version) return { _tag: 'NotInForce', since }
    const message = command?.user === undefined ? null : whyNoUsers(replica)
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
    for (const { item, reason } of refused) this.end(item, reason)
  }

  private openSession(): Observable<Session> {
    if (this.session !== null) return of(this.session)
    return this.options.execute('{"_tag":"Register"}').pipe(
      map(({ result }) => {
        if (result._tag !== 'Registered') return null
        this.proof = result.proof ?? null
        return (this.session = new Session(result.session))
      }),
      filter((session) => session !== null),
    )
  }

  private sendBatch(batch: Batch): Observable<unknown> {
    const { name, items, session } = batch
    if (items.length === 0) return EMPTY
    this.batch = batch
    const hasUsers = items.some(({ command }) => command?.user !== undefined)
    const entry = batchText({ session: name.session, serial: name.first, commands: items.map(({ text }) => text), hasUsers })
    const stored$ = defer(() => this.options.journal?.store(items) ?? of(null))
    return this.options
      .execute(entry, (mayBeApplied) => (batch.mayBeApplied = mayBeApplied), { name, wasSent: session === null, stored$ })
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
      if (item.batch !== null || items.length === this.maxItems) break
      if (items.length > 0 && bytes > this.options.maxCommandBytes()) break
      const ticket = session.take()
      if (ticket === null) break
      if (items.length === 0) first = ticket.serial
      items.push(item)
    }
    const name = { session: session.id, proof: this.proof, first }
    for (const item of items) item.batch = name
    return { name, items, session, mayBeApplied: true }
  }

  /**
   * A lost session cannot say whether a batch was reduced. Only if the batch was proposed once is it sure: the log
   * refused it. Then it goes out again in a new session. If a server refused one command, the others go out again in
   * the same session. A batch that was too long goes out in parts.
   */
  private settle(batch: Batch, { result, isUnsure }: Executed<StoreResult | Refused>): void {
    const { items } = batch
    const isRefused = result._tag === 'Refused' && !isUnsure
    this.release(batch)
    if (result._tag !== 'Reduced' && !isRefused && batch.session !== null) this.session = null
    this.maxItems = isRefused && result.isFull === true ? result.at : Infinity
    if (this.maxItems !== Infinity) return
    if (isRefused) return this.refuse((item) => (item === items[result.at] ? { _tag: 'Refused', message: result.message } : null))
    if (result._tag === 'UnknownSession' && !isUnsure) return
    this.pending = this.pending.slice(items.length)
    this.changed$.next()
    items.forEach((item, i) => this.end(item, endOf(result, i)))
  }
}

const abortedWith = (signal: Signal): Dispatched => {
  const dispatched: Dispatched = new Dispatched(() => dispatched.end(aborted))
  return dispatched.abortWith(signal)
}

const endOf = (result: StoreResult | Refused, i: number): DispatchEvent => {
  if (result._tag !== 'Reduced') return { _tag: 'Indeterminate' }
  const { index, problems, replies } = result
  const reply = replies?.[i] ?? null
  if (reply !== null)
    return reply.isDeclined ? { _tag: 'Declined', index, reason: reply.value } : { _tag: 'Reduced', index, answer: reply.value }
  const message = problems[i] ?? null
  if (message === stateIsFull) return { _tag: 'Overloaded', limit: 'maxStateBytes' }
  return message === null ? { _tag: 'Reduced', index } : { _tag: 'Threw', index, message }
}
