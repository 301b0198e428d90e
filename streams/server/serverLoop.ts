import { distinctUntilChanged, map, type Observable, skipWhile, tap } from 'rxjs'
import { maxFirstMessage } from '../../src/raft/ids.js'
import { frozen } from '../../src/raft/immerStep.js'
import { checkedStep } from '../../src/raft/invariants.js'
import { settingsOf } from '../../src/raft/settings.js'
import { type Recovered, restart, type Server } from '../../src/raft/state/server.js'
import { committedAtStart } from '../../src/raft/storedCommit.js'
import { givenAway } from '../base/givenAway.js'
import { raft } from '../loop/raft.js'
import type { Protocol } from '../loop/router.js'
import { type Sink, sinkOf } from '../loop/sink.js'
import { electionTimer } from '../sinks/electionTimer.js'
import { heartbeat } from '../sinks/heartbeat.js'
import type { ClientSinks } from './calls/clientSinks.js'
import type { ServerConfig } from './contract/config.js'
import { ElectionWaiting } from './life/electionWaiting.js'
import type { LifecycleOptions } from './life/lifecycle.js'
import type { MachineSinks } from './machine/machineSinks.js'

interface LoopParts<C, R> {
  readonly clients: ClientSinks<R>
  readonly machine: MachineSinks<C, R>
  /** The protocols beside Raft. The loop adds the wait with an election. */
  readonly protocols: ReadonlyArray<Protocol | undefined>
  readonly step: typeof checkedStep
}

/** The loop of a server with all its sinks. It begins with what the storage has recovered. */
export const serverLoop =
  <C, R>(config: ServerConfig<C, R>, { clients, machine, protocols, step }: LoopParts<C, R>): LifecycleOptions['loop'] =>
  (recovered, storage) => {
    const { options, snapshots, tuning, wiring, observed, server, scheduler, warn } = config
    const initial = firstState(config, recovered)
    const waiting = wiring.electionWaiting ?? new ElectionWaiting(server, scheduler)
    observed.state$.next(initial)
    return raft(givenAway(initial), {
      step,
      timers: timersOf(config, waiting),
      sinks: clients.sinks,
      stateMachine: machine.sinks,
      storage: { ...storage, maxWaitingSends: tuning.maxWaitingSends, checkSnapshot: snapshots?.check, snapshotSink: snapshots?.sink },
      network: options.network,
      user: observed.user(initial, clients.constants, options.answer !== undefined),
      protocols: [...protocols.filter((protocol) => protocol !== undefined), waiting],
      rejected: observed.onRejected,
      maxEffectsPerTurn: tuning.maxEffectsPerTurn,
      scheduler,
    }).pipe(tap((stepped) => waiting.follow(stepped, warn)))
  }

const firstState = <C, R>({ id, options, tuning, wiring, step, random }: ServerConfig<C, R>, recovered: Recovered): Server => {
  const settings = {
    ...settingsOf(tuning),
    ...(wiring.store?.holdsVersion === true && { holdsVersion: true }),
    ...(wiring.standsAtOnce === true && { standsAtOnce: true }),
    ...((recovered.incarnation ?? null) !== null && wiring.countsTerms !== true && { drawsTerms: true }),
  }
  const known = { ...recovered, commitIndex: committedAtStart(id, recovered) }
  const restarted = restart(id, settings, known, { firstMessage: Math.floor(random() * maxFirstMessage), lost: options.lost })
  return step === checkedStep ? restarted : frozen(restarted)
}

const timersOf = <C, R>(config: ServerConfig<C, R>, waiting: ElectionWaiting): ReadonlyArray<Sink> => {
  const { options, tuning, wiring, random, scheduler } = config
  const { electionTimeoutMs: timeoutMs, electionPriority: priority, heartbeatMs } = tuning
  const { lags, isHeld$ } = wiring
  return [
    electionTimer({ timeoutMs, priority, random, scheduler, isPatient: waiting.waits, lagMs: lags?.lagMs }),
    heartbeat({ heartbeatMs, scheduler, isTogether: options.group !== undefined, isPatient: waiting.isInGrace, beforeBeat: lags?.look }),
    ...(lags === undefined ? [] : [lags.sink]),
    ...(isHeld$ === undefined ? [] : [holds(isHeld$)]),
  ]
}

/** A server begins without a hold. */
const holds = (isHeld$: Observable<boolean>): Sink =>
  sinkOf([], () =>
    isHeld$.pipe(
      skipWhile((isHeld) => !isHeld),
      distinctUntilChanged(),
      map((isHeld) => ({ _tag: 'HoldChanged', isHeld }) as const),
    ),
  )
