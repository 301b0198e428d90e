import {
  type BehaviorSubject,
  delay,
  filter,
  ignoreElements,
  type Observable,
  ReplaySubject,
  type SchedulerLike,
  Subject,
  switchMap,
  take,
  tap,
  timer,
} from 'rxjs'
import { type SessionId, sessionId } from '../../../../src/products/service/ids.js'
import {
  type OutboxBatch,
  type BatchId,
  countPending,
  emptyOutbox,
  listUnapplied,
  type OutboxContext,
  type OutboxEffect,
  type OutboxEvent,
  type OutboxRequest,
  type OutboxState,
  type Outcomes,
  type QueuedCommand,
  type Response,
  type RestoredCommands,
  stepOutbox,
} from '../../../../src/products/store/dispatch/outbox.js'
import { aborted, type Signal } from '../../../base/abort.js'
import { outsideRequests, within } from '../../../base/asyncContext.js'
import { transitions } from '../../../base/rx/transitions.js'
import { endTimeSlice } from '../../../base/time/clock.js'
import { stopped } from '../../../sinks/stopped.js'
import { utf8Length } from '../../../../src/platform.js'
import { Dispatched } from './dispatch.js'
import type { RootReducer, ValidatedCommand } from '../../../../src/products/store/reduce/rootReducer.js'
import { type LoggedReduce, reduceEntry, type StoreEntry } from '../../../../src/products/store/log/entry.js'
import { type LoggedCommand, normalizeCommand } from '../../../../src/products/store/format/command.js'
import type { Precondition } from '../../../../src/products/store/lead/inflight.js'
import { toJson } from '../../../../src/values/json.js'

export interface OutboxOptions<R> {
  readonly execute: Send
  readonly journal?: Journal | undefined
  readonly replica$: BehaviorSubject<R>
  /** True if the replica has the batch that begins with this serial. */
  readonly hasAppliedBatch: (replica: R, session: SessionId, first: number) => boolean
  readonly rootReducer: RootReducer
  readonly scheduler: SchedulerLike
  readonly maxPending: number
  /** The optimistic state reduces its commands again at each change, so it shows only this many. Default: all. */
  readonly maxPredicted?: number
  readonly maxCommandBytes: () => number
  readonly tooLong?: () => OutboxContext['tooLong']
  readonly lingerMs?: number
  /** Is called when the signal of a pending command is aborted, with the time that it has waited. */
  readonly onAbandoned?: ((waitedMs: number) => void) | undefined
}

/** An `Execute` that also learns about the batch. */
export type Send = (
  entry: StoreEntry,
  onAttempt?: (mayBeApplied: boolean) => void,
  batch?: OutboxBatch<PendingCommand>,
) => Observable<Response>

/** A command that has not ended. */
export interface PendingCommand extends QueuedCommand {
  /** The outbox sets it when it takes the command. */
  place: number
  /** The command as it is sent. */
  readonly sent: LoggedCommand
  /** The version that it was made for. */
  readonly version?: number | undefined
  readonly precondition?: Precondition | undefined
  readonly dispatched: Dispatched
}

/** A bound command commits only in its term. So only its own server reduces it, and can ask its precondition. */
export interface Binding {
  readonly term: number
  readonly precondition?: Precondition | undefined
}

/** Offline storage for pending commands. If this page closes, another one restores and sends them. */
export interface Journal {
  keep(command: PendingCommand): void
  unbatch(commands: ReadonlyArray<PendingCommand>): void
  /** Deletes the commands. The caller of one that was not applied is notified only when no other page can send it. */
  end(outcomes: Outcomes<PendingCommand>): void
  /** False if the replica surely lacks this batch of a closed page. */
  mayBeReduced(batch: BatchId): boolean
}

/**
 * Runs `stepOutbox`. A batch is sent again until it is answered, and takes effect once.
 *
 *   dispatch   --a-bc----------
 *   propose    ---A---B--B-----     B is sent twice: the leader was lost
 *   reduced    ------a-----(bc)
 */
export class Outbox<R extends { readonly version: number; readonly appliedIndex?: number }> {
  /** Emits when commands came or went. */
  readonly changed$ = new Subject<void>()
  readonly event$ = new Subject<OutboxEvent<PendingCommand>>()
  readonly #request$ = new ReplaySubject<OutboxRequest<PendingCommand>>(1)
  #state: OutboxState<PendingCommand> = emptyOutbox
  #nextPlace = 0
  /** The program's callbacks wait until the effects are performed. So what they dispatch is pending at once. */
  readonly #callbacks: Array<() => void> = []

  /** Sends what is dispatched. Emits nothing. */
  readonly run$: Observable<never> = this.#request$.pipe(
    switchMap((request) => this.#performRequest(request)),
    tap((response) => {
      const context = this.context()
      this.event$.next(
        response === 0
          ? { _tag: 'Gathered', context }
          : { _tag: 'Answered', context, result: response.result, mayBeApplied: response.mayBeApplied },
      )
    }),
    ignoreElements(),
  )

  constructor(
    protected readonly options: OutboxOptions<R>,
    step: typeof stepOutbox = stepOutbox,
  ) {
    const callBack = (): void => {
      if (this.#callbacks.length > 0) for (const call of this.#callbacks.splice(0)) call()
    }
    this.event$.pipe(within(outsideRequests), transitions(step<PendingCommand>, this.#state, callBack)).subscribe(([state, effects]) => {
      this.#state = state
      for (const effect of effects) this.perform(effect)
    })
  }

  protected get state(): OutboxState<PendingCommand> {
    return this.#state
  }

  /** The number of pending commands. */
  get size(): number {
    return countPending(this.#state)
  }

  add(
    { sent: given, command, keyed }: ValidatedCommand & Pick<QueuedCommand, 'keyed'>,
    signal?: Signal,
    user?: string,
    version?: number,
    binding?: Binding,
  ): Dispatched {
    if (signal?.aborted === true && this.#state.phase._tag !== 'Stopped') return abortedWith(signal)
    const sent = normalizeCommand({ user, version, ...(given ?? command) })
    const { scheduler, onAbandoned } = this.options
    const addedAt = signal === undefined ? 0 : scheduler.now()
    const withdraw = (): void => {
      if (signal?.aborted === true) onAbandoned?.(scheduler.now() - addedAt)
      this.event$.next({ _tag: 'Withdrawn', commands: [pending], outcome: aborted })
    }
    const pending: PendingCommand = {
      place: this.#nextPlace++,
      // The optimistic state would show a repeat as a second command.
      command: keyed !== undefined ? null : user === undefined ? command : { ...command, user },
      version,
      term: binding?.term,
      precondition: binding?.precondition,
      keyed,
      sent,
      bytes: given === null ? Infinity : utf8Length(toJson(keyed === undefined ? sent : [sent, { keys: keyed }])),
      since: Math.max(this.options.rootReducer.reducerOf(command.type)!.since, version ?? 1),
      dispatched: new Dispatched(withdraw, keyed !== undefined),
    }
    this.event$.next({ _tag: 'Dispatched', command: pending, context: this.context() })
    pending.dispatched.abortWith(signal)
    return pending.dispatched
  }

  /** The batches of closed pages go before all that waits here. `order` has all pending commands, with theirs. */
  restore({ batches, waiting }: RestoredCommands<PendingCommand>, order: ReadonlyArray<PendingCommand>): void {
    for (const command of order) command.place = this.#nextPlace++
    this.event$.next({ _tag: 'Restored', batches, waiting })
    this.changed$.next()
  }

  /** The commands of which the replica has no effect yet, in order, without the first `skipped` of them. */
  unapplied(replica: R, skipped = 0): ReadonlyArray<PendingCommand> {
    const { hasAppliedBatch, journal, maxPredicted = Infinity } = this.options
    const has = ({ id, isRestored }: OutboxBatch<PendingCommand>): boolean =>
      isRestored ? journal!.mayBeReduced(id) : hasAppliedBatch(replica, sessionId(id.session), id.first)
    return listUnapplied(this.#state, has, skipped, maxPredicted - skipped)
  }

  /** The server has stopped: nothing more will be known. `message` says why. */
  stop(message?: string): void {
    this.event$.next({ _tag: 'Stopped', outcome: message === undefined ? stopped : { ...stopped, message } })
    this.changed$.complete()
  }

  protected perform(effect: OutboxEffect<PendingCommand>): void {
    const { journal } = this.options
    switch (effect._tag) {
      case 'Keep':
        journal?.keep(effect.command)
        return this.#announceChange()
      case 'Unbatch':
        return journal?.unbatch(effect.commands)
      case 'End':
        this.announceEnd()
        this.#notifyCallers(journal === undefined ? effect.outcomes : effect.outcomes.filter(([, outcome]) => 'index' in outcome))
        return journal?.end(effect.outcomes)
      case 'Reject':
        return this.#notifyCallers(effect.outcomes)
      case 'SendAhead':
        return // A server's outbox does that.
      default:
        return this.#request$.next(effect)
    }
  }

  protected announceEnd(): void {
    this.#announceChange()
  }

  #announceChange(): void {
    if (this.changed$.observed) this.#callbacks.push(() => this.changed$.next())
  }

  /** Also ends the time slice, so that the callers' promises resolve before other work. */
  #notifyCallers(outcomes: Outcomes<PendingCommand>): void {
    endTimeSlice(this.options.scheduler)
    this.#callbacks.push(() => outcomes.forEach(([{ dispatched }, outcome]) => void dispatched.end(outcome)))
  }

  /** Emits the response, or the 0 of a timer when the commands are gathered. */
  #performRequest(request: OutboxRequest<PendingCommand>): Observable<Response | 0> {
    const { replica$, execute, scheduler } = this.options
    if (request._tag === 'Gather') {
      const turn$ = timer(0, scheduler)
      // A linger begins after the callers' callbacks, because under load they take longer than the whole wait.
      const gathered$ = request.afterMs === undefined ? turn$ : turn$.pipe(delay(request.afterMs, scheduler))
      return hasBegun(replica$.value)
        ? gathered$
        : replica$.pipe(
            filter(hasBegun),
            take(1),
            switchMap(() => gathered$),
          )
    }
    return request._tag === 'Register' ? execute({ _tag: 'Register' }) : this.send(request.batch)
  }

  protected send(batch: OutboxBatch<PendingCommand>): Observable<Response> {
    return this.options.execute(this.entryOf(batch), (mayBeApplied) => this.event$.next({ _tag: 'Tried', mayBeApplied }), batch)
  }

  protected entryOf({ id, commands }: OutboxBatch<PendingCommand>): LoggedReduce {
    return reduceEntry({ session: id.session, serial: id.first, commands: commands.map(({ sent }) => sent) })
  }

  protected context(): OutboxContext {
    const { replica$, maxPending, maxCommandBytes, tooLong, lingerMs } = this.options
    const { version, appliedIndex = 0 } = replica$.value
    return {
      version,
      appliedIndex,
      maxPending,
      lingerMs,
      maxCommandBytes: maxCommandBytes(),
      tooLong: tooLong?.(),
    }
  }
}

const hasBegun = ({ version }: { readonly version: number }): boolean => version > 0

const abortedWith = (signal: Signal): Dispatched => {
  const dispatched: Dispatched = new Dispatched(() => void dispatched.end(aborted))
  dispatched.abortWith(signal)
  return dispatched
}
