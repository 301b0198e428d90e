import { BehaviorSubject, type SchedulerLike, type Subscription, takeUntil, tap, timer } from 'rxjs'
import { fingerprintOf } from '../../../src/idempotency/fingerprint.js'
import { optional, whole } from '../../../src/options/checks.js'
import { encodeUtf8 } from '../../../src/platform.js'
import { type DispatchKey, refusal } from '../../../src/products/store/dispatch/outbox.js'
import type { LoggedCommand } from '../../../src/products/store/format/command.js'
import { outdatedProblem } from '../../../src/products/store/format/problems.js'
import { checkUser } from '../../../src/products/store/format/users.js'
import { keyOfUser } from '../../../src/products/store/log/keys.js'
import { hasAppliedBatch } from '../../../src/products/store/log/replica.js'
import { isOutdated } from '../../../src/products/store/reduce/conversions.js'
import type { ValidatedCommand } from '../../../src/products/store/reduce/rootReducer.js'
import { toJson } from '../../../src/values/json.js'
import { aborted, type Signal, signalIn } from '../../base/abort.js'
import { signalBytes } from '../../base/calls/callHandle.js'
import { present } from '../../base/rx/present.js'
import { warn } from '../../base/warn.js'
import { idempotencyKeyIn, keyedNames } from '../../server/calls/idempotencyKey.js'
import type { LeaderWork } from '../../server/life/leaderWork.js'
import type { Raft } from '../../server/contract/raftServer.js'
import { stopped } from '../../sinks/stopped.js'
import type { Command } from './define/slice.js'
import { sendingBoundBatches } from './dispatch/boundBatches.js'
import { Dispatched, type DispatchOptions } from './dispatch/dispatch.js'
import type { Execute } from './dispatch/executor.js'
import { ServerOutbox, tooManyBytes } from './dispatch/serverOutbox.js'
import type { StoreInternals } from './internals.js'
import { defaultStateLimit } from './log/warnings.js'
import type { ResolvedStore } from './options.js'
import type { ReplicatedStore } from './replicated.js'
import type { StoreWiring } from './wiring.js'

/** The commands that are dispatched at one server. */
export interface Commands extends Pick<StoreInternals, 'dispatchFrom' | 'isClosing$' | 'awaitedByClose'> {
  readonly outbox: ServerOutbox
  /** True while a command is in flight. */
  readonly isBusy: () => boolean
  /** Call it when the store starts. */
  readonly onStart: () => void
}

/** Checks each command, and adds it to the outbox unless this server must refuse it. */
export const createCommands = (
  options: ResolvedStore,
  { raft, state$, code, machine, checks, work, runs, writes, origin: server }: ReplicatedStore,
  execute: Execute,
  { queueWatch }: StoreWiring,
): Commands => {
  const { maxPending, predictedCommands, lingerMs, maxCommandBytes, maxStateBytes, heap, scheduler } = options
  const { rootReducer } = code
  const { store$ } = machine
  const bounds = { maxPending, maxPredicted: predictedCommands, lingerMs, maxCommandBytes: () => maxCommandBytes }
  const onAbandoned = queueWatch?.onAbandoned
  const send = sendingBoundBatches(execute, state$, store$)
  const outbox = new ServerOutbox(
    { ...bounds, execute: send, rootReducer, scheduler, replica$: store$, hasAppliedBatch, onAbandoned },
    writes.longRoundTripMs,
  )
  queueWatch?.follow({ limit: 'maxPending', counts: () => ({ served: outbox.served, pending: outbox.size }) })
  raft.stopped$.subscribe((reason) => {
    outbox.stop('message' in reason ? reason.message : undefined)
    server.unreceived.stop()
  })
  const isClosing$ = new BehaviorSubject(false)
  let hasStarted = false
  let warning: Subscription | undefined

  const begin = (command: Command, callOptions: DispatchOptions | undefined, origin: LoggedCommand['origin']): Dispatched => {
    const { signal, user, version: madeFor, idempotencyKey, fingerprint } = checkDispatchOptions(callOptions)
    if (!hasStarted) warning ??= warnOfStart(raft, scheduler)
    if (checks.isStopped$.value) return new Dispatched().end({ _tag: 'Stopped', message: checks.alarm()!.message })
    // The repeat of a command that has become outdated still gets its outcome, so only the leader refuses it.
    if (idempotencyKey === undefined && isOutdated(code, madeFor, store$.value)) return new Dispatched().end(refusal(outdatedProblem))
    const valid: ValidatedCommand & { keyed?: DispatchKey } = rootReducer.validate(command, maxCommandBytes)
    if (isClosing$.value && !work.isTearingDown && present(raft.stopped$) === null) return refuse(work, signal)
    if (outbox.isFull(maxStateBytes ?? defaultStateLimit(heap), heap, server.heldBytes)) return new Dispatched().end(tooManyBytes)
    if (idempotencyKey !== undefined && valid.sent !== null)
      valid.keyed = {
        key: keyOfUser(idempotencyKey, user),
        fingerprint: fingerprintOf([command.type, command.payload], encodeUtf8(toJson(valid.command)), fingerprint),
        dispatchedAt: scheduler.now(),
      }
    // A command with an origin is not one of the work.
    if (origin) return outbox.add({ ...valid, sent: valid.sent && { ...valid.sent, origin } }, signal, user, madeFor)
    const term = work.termOfWork()
    const binding = runs.bindingOf(signal ?? command) ?? (term === null ? undefined : { term })
    return work.track(outbox.add(valid, signal, user, madeFor, binding), binding !== undefined)
  }
  const dispatchFrom: Commands['dispatchFrom'] =
    (origin) =>
    <V, E>(command: Command, callOptions?: DispatchOptions) =>
      begin(command, callOptions, origin)
        .madeAt(server)
        .holding(callOptions?.signal ? signalBytes : 0) as Dispatched<V, E>
  const onStart = (): void => {
    hasStarted = true
    warning?.unsubscribe()
  }
  let awaited = 0
  const awaitedByClose = tap<unknown>({ subscribe: () => awaited++, finalize: () => awaited-- })
  return { outbox, isClosing$, awaitedByClose, dispatchFrom, onStart, isBusy: () => awaited > 0 || (hasStarted && outbox.size > 0) }
}

/** A closing store refuses a command when the work in `whileLeading` has ended. */
const refuse = (work: LeaderWork, signal: Signal | undefined): Dispatched => {
  const dispatched: Dispatched = new Dispatched(() => void dispatched.end(aborted))
  work.refuse(() => void dispatched.end(stopped))
  dispatched.abortWith(signal)
  return dispatched
}

/** A command that has waited this long for `start()` causes a warning, and waits on. */
const startWaitMs = 10_000

const warnOfStart = ({ id, stopped$ }: Pick<Raft, 'id' | 'stopped$'>, scheduler: SchedulerLike): Subscription =>
  timer(startWaitMs, scheduler)
    .pipe(takeUntil(stopped$))
    .subscribe(() => warn(`A command waits at ${id}, and that store was never started: call \`start()\`.`))

/** Throws `InvalidOption`. */
const checkDispatchOptions = (options: DispatchOptions | undefined): DispatchOptions => {
  const signal = signalIn(options, dispatchNames)
  const { user, version, fingerprint } = options ?? {}
  optional(checkUser)('user', user)
  optional(checkMadeFor)('version', version)
  return { signal, user, version, idempotencyKey: idempotencyKeyIn(options), fingerprint }
}

const dispatchNames = [...keyedNames, 'user', 'version'] as const
const checkMadeFor = whole()
