import type { Observable } from 'rxjs'
import { ranks } from '../../../src/raft/conditions.js'
import { Conditions } from '../../server/life/conditions.js'
import { linger } from '../../server/lead/lingering.js'
import { ServerStates } from '../../server/life/majorChanges.js'
import type { RaftOptions } from '../../server/options/options.js'
import type { Raft } from '../../server/contract/raftServer.js'
import type { HandOverParts, MakeRaft, Wiring } from '../../server/contract/wiring.js'
import type { HashChecks } from './hashCheck/hashChecks.js'
import { rankByHash, type Verdicts, withholdingSnapshots } from './hashCheck/outvoted.js'
import { shrinking } from './shrinking.js'

/** The Raft server of a service, and the checks that compare its state with those of the other servers. */
export interface ReplicatedService<Result, Checks = HashChecks> {
  readonly raft: Raft<Uint8Array, Result>
  /** Replaces the log by a snapshot of the present state. Emits once when that is done. */
  readonly takeSnapshot: () => Observable<unknown>
  readonly checks: Checks
}

/** The parts in which the store and the key/value service differ. */
export interface ServiceParts<Result, Checks> extends HandOverParts, Omit<Verdicts, 'state$'> {
  readonly makeRaft: MakeRaft<Uint8Array, Result>
  readonly snapshot: Parameters<typeof shrinking>[1]
  readonly checksOf: (service: Omit<ReplicatedService<Result>, 'checks'>) => Checks
}

/**
 * Wires a service to Raft. A follower forwards proposals, such as its hash. A server whose state was outvoted sends no
 * snapshot.
 */
export const replicatedService = <Result, Checks extends HashChecks>(
  options: RaftOptions<Uint8Array, Result>,
  { state$ = new ServerStates(), conditions = new Conditions(), ...wiring }: Wiring,
  parts: ServiceParts<Result, Checks>,
): ReplicatedService<Result, Checks> => {
  const { makeRaft, store$, snapshot, checksOf, observedRank = () => ranks.wanted } = parts
  const verdicts = { store$, state$ }
  const protocols = [...(wiring.protocols ?? []), withholdingSnapshots(verdicts, () => checks.isStopped$.value)]
  const handOver: HandOverParts = { ...parts, observedRank: (id) => Math.max(rankByHash(verdicts, id), observedRank(id)) }
  const raft = makeRaft(
    { ...options, forwardProposals: true },
    // The groups of a host come and go by its plan, which must not wait for one that lingers.
    { ...wiring, state$, conditions, handOver, protocols, hasSessions: true, linger: options.group === undefined ? linger : undefined },
  )
  const takeSnapshot = (): Observable<unknown> => shrinking(raft, snapshot)
  const checks = checksOf({ raft, takeSnapshot })
  conditions.follow(checks.condition$)
  return { raft, takeSnapshot, checks }
}
