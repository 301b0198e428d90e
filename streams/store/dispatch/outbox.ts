import {
  type BehaviorSubject,
  filter,
  ignoreElements,
  map,
  type Observable,
  ReplaySubject,
  type SchedulerLike,
  Subject,
  subscribeOn,
  switchMap,
  take,
  tap,
} from 'rxjs'
import { type SessionId, sessionId } from '../../../src/service/ids.js'
import {
  type Answered,
  type Batch,
  type BatchId,
  type Conditions,
  emptyOutbox,
  type Endings,
  type OutboxEffect,
  type OutboxEvent,
  type OutboxRequest,
  type OutboxState,
  type QueuedCommand,
  type Restored,
  sizeOf,
  stepOutbox,
  unreduced,
} from '../../../src/store/dispatch/outbox.js'
import { aborted, type Signal } from '../../base/abort.js'
import { transitions } from '../../base/rx/transitions.js'
import { stopped } from '../../raft/sinks/stopped.js'
import { encodeUtf8 } from '../../../src/platform.js'
import { whyNoUsers } from '../../../src/store/format/users.js'
import { Dispatched } from './dispatch.js'
import type { Checked, Reducing } from '../../../src/store/reduce/rootReducer.js'
import { reduceEntry, type StoreEntry } from '../../../src/store/log/entry.js'
import { loggedCommand, type LoggedCommand } from '../../../src/store/format/command.js'
import { textOf } from '../../../src/store/values/json.js'

export interface OutboxOptions<R> {
  readonly execute: Send
  readonly journal?: Journal | undefined
  readonly replica$: BehaviorSubject<R>
  /** True if the replica has the batch that begins with this serial. */
  readonly isReduced: (replica: R, session: SessionId, first: number) => boolean
  readonly reducing: Reducing
  readonly scheduler: SchedulerLike
  readonly maxPending: number
  readonly maxCommandBytes: () => number
  readonly lingerMs?: number
}

/** An `Execute` that also learns about the batch. */
export type Send = (entry: StoreEntry, track?: (mayBeApplied: boolean) => void, batch?: Batch<Pending>) => Observable<Answered>

/** A command that has not ended. */
export interface Pending extends QueuedCommand {
  /** The command as it is sent, and its JSON. */
  readonly sent: LoggedCommand
  readonly text: string
  /** The version that it was made for. */
  readonly version?: number | undefined
  readonly dispatched: Dispatched
}

/** Keeps pending commands for another outbox, which sends them if this one ends first. */
export interface Journal {
  keep(command: Pending): void
  unbatch(commands: ReadonlyArray<Pending>): void
  /** Forgets the commands. It ends those that no log has, once no other outbox can send them. */
  end(endings: Endings<Pending>): void
  /** False if the replica surely lacks this batch of a closed page. */
  mayBeReduced(batch: BatchId): boolean
}

/**
 * Runs `stepOutbox`. A batch is sent again until it is answered, and every server reduces it once.
 *
 *   dispatch   --a-bc----------
 *   propose    ---A---B--B-----     B is sent twice: the leader was lost
 *   reduced    ------a-----(bc)
 */
export class Outbox<R extends { readonly version: number; readonly appliedIndex?: number; readonly logFormat?: number }> {
  /** Emits when commands came or went. */
  readonly changed$ = new Subject<void>()
  readonly event$ = new Subject<OutboxEvent<Pending>>()
  private readonly request$ = new ReplaySubject<OutboxRequest<Pending>>(1)
  private state: OutboxState<Pending> = emptyOutbox
  /** The program's callbacks wait until the effects are performed. So what they dispatch is pending at once. */
  private readonly callbacks: Array<() => void> = []

  /** Sends what is dispatched. Emits nothing. */
  readonly run$: Observable<never> = this.request$.pipe(
    switchMap((request) => this.ask(request)),
    tap((event) => this.event$.next(event)),
    ignoreElements(),
  )

  constructor(private readonly options: OutboxOptions<R>) {
    const callBack = (): void => {
      for (const call of this.callbacks.splice(0)) call()
    }
    this.event$.pipe(transitions(stepOutbox<Pending>, this.state, callBack)).subscribe(([state, effects]) => {
      this.state = state
      for (const effect of effects) this.perform(effect)
    })
  }

  /** The number of pending commands. */
  get size(): number {
    return sizeOf(this.state)
  }

  add({ sent: given, command }: Checked, signal?: Signal, user?: string, version?: number): Dispatched {
    if (signal?.aborted === true && this.state.phase._tag !== 'Stopped') return abortedWith(signal)
    const sent = loggedCommand({ ...(given ?? command), user, version })
    const text = textOf(sent)
    const pending: Pending = {
      command: user === undefined ? command : { ...command, user },
      version,
      sent,
      text,
      bytes: given === null ? Infinity : encodeUtf8(text).length,
      since: Math.max(this.options.reducing.reducerOf(command.type)!.since, version ?? 1),
      dispatched: new Dispatched(() => this.event$.next({ _tag: 'Withdrawn', commands: [pending], ending: aborted })),
    }
    this.event$.next({ _tag: 'Dispatched', command: pending, conditions: this.conditions() })
    return pending.dispatched.abortWith(signal)
  }

  restore(restored: Restored<Pending>, goesFirst: boolean): void {
    this.event$.next({ _tag: 'Restored', ...restored, goesFirst })
    this.changed$.next()
  }

  /** The commands of which the replica has no effect yet, in order, without the first `skipped` of them. */
  unsettled(replica: R, skipped = 0): ReadonlyArray<Pending> {
    const { isReduced, journal } = this.options
    const has = ({ id, isRestored }: Batch<Pending>): boolean =>
      isRestored ? journal!.mayBeReduced(id) : isReduced(replica, sessionId(id.session), id.first)
    return unreduced(this.state, has, skipped)
  }

  /** The server has stopped: nothing more will be known. `message` says why. */
  stop(message?: string): void {
    this.event$.next({ _tag: 'Stopped', ending: message === undefined ? stopped : { ...stopped, message } })
    this.changed$.complete()
  }

  private perform(effect: OutboxEffect<Pending>): void {
    const { journal } = this.options
    const later = (call: () => void): void => void this.callbacks.push(call)
    switch (effect._tag) {
      case 'Keep':
        journal?.keep(effect.command)
        return later(() => this.changed$.next())
      case 'Unbatch':
        return journal?.unbatch(effect.commands)
      case 'End':
        later(() => this.changed$.next())
        later(() => endWaits(journal === undefined ? effect.endings : effect.endings.filter(([, ending]) => 'index' in ending)))
        return journal?.end(effect.endings)
      case 'Reject':
        return later(() => endWaits(effect.endings))
      default:
        return this.request$.next(effect)
    }
  }

  private ask(request: OutboxRequest<Pending>): Observable<OutboxEvent<Pending>> {
    const { replica$, execute, scheduler } = this.options
    if (request._tag === 'Gather')
      return replica$.pipe(
        filter(({ version }) => version > 0),
        take(1),
        subscribeOn(scheduler, request.afterMs),
        map(() => ({ _tag: 'Gathered', conditions: this.conditions() })),
      )
    const track = (mayBeApplied: boolean): void => this.event$.next({ _tag: 'Tried', mayBeApplied })
    const answer$ = request._tag === 'Register' ? execute({ _tag: 'Register' }) : execute(entryOf(request.batch), track, request.batch)
    return answer$.pipe(map((answer) => ({ ...answer, _tag: 'Answered', conditions: this.conditions() })))
  }

  private conditions(): Conditions {
    const { replica$, maxPending, maxCommandBytes, lingerMs } = this.options
    const { version, appliedIndex = 0 } = replica$.value
    return { version, appliedIndex, maxPending, lingerMs, maxCommandBytes: maxCommandBytes(), whyNoUsers: whyNoUsers(replica$.value) }
  }
}

const entryOf = ({ id, commands }: Batch<Pending>): StoreEntry =>
  reduceEntry({ session: id.session, serial: id.first, commands: commands.map(({ sent }) => sent) })

const endWaits = (endings: Endings<Pending>): void => {
  for (const [{ dispatched }, ending] of endings) dispatched.end(ending)
}

const abortedWith = (signal: Signal): Dispatched => {
  const dispatched: Dispatched = new Dispatched(() => dispatched.end(aborted))
  return dispatched.abortWith(signal)
}
