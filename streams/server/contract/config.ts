import type { NodeId } from '../../../src/raft/ids.js'
import { checkedStep } from '../../../src/raft/invariants.js'
import { type CallOrigin, callOrigin } from '../../base/calls/unreceived.js'
import { clockOf, defaultClock } from '../../base/time/defaultClock.js'
import type { SnapshotOptions } from '../../sinks/snapshotPolicy.js'
import { bytes, type Codec } from '../../wire/codec.js'
import { Conditions } from '../life/conditions.js'
import { Observed } from '../life/observed.js'
import { checkedId, checkParts, type RaftOptions, tuningIn } from '../options/options.js'
import { consoleOf } from '../life/warnings.js'
import type { ServerContext, Wiring } from './wiring.js'

/** All parts of a server share its checked options with their defaults, its wiring, and its present state. */
export interface ServerConfig<C, R> extends ServerContext, Required<Pick<RaftOptions<C, R>, 'codec' | 'random' | 'step'>> {
  readonly id: NodeId
  /** The options that have no default. */
  readonly options: { readonly [Name in 'network' | 'storage' | 'stateMachine' | 'group' | 'answer' | 'lost']: RaftOptions<C, R>[Name] }
  readonly snapshots: SnapshotOptions | undefined
  /** The longest time that a proposal waits while no leader is known. `openRaft` sets it. */
  readonly leaderWaitMs: number | undefined
  readonly wiring: Wiring
  readonly observed: Observed
  /** The calls of this server report to it. Its lifecycle notes a failure here. */
  readonly origin: CallOrigin
}

/** Throws `InvalidOption`. */
export const configOf = <C, R>(options: RaftOptions<C, R> & { readonly leaderWaitMs?: number }, wiring: Wiring): ServerConfig<C, R> => {
  const scheduler = clockOf(options.scheduler ?? defaultClock)
  const tuning = tuningIn(options)
  checkParts(options)
  const id = checkedId(options.id)
  const { network, storage, stateMachine, group, answer, lost } = options
  const warn = wiring.warn ?? consoleOf(id)
  const observed = new Observed(scheduler, group, wiring.state$, wiring.work)
  return {
    id,
    options: { network, storage, stateMachine, group, answer, lost },
    tuning,
    scheduler,
    codec: options.codec ?? (bytes as unknown as Codec<C>), // `commandBytes` checks each command.
    random: options.random ?? Math.random,
    step: options.step ?? checkedStep,
    snapshots: options.snapshots,
    leaderWaitMs: options.leaderWaitMs,
    wiring,
    conditions: wiring.conditions ?? new Conditions(),
    warn,
    observed,
    origin: wiring.origin ?? callOrigin(scheduler, warn),
    state$: observed.state$,
    server: () => observed.state$.current,
  }
}
