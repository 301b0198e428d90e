import type { Observable } from 'rxjs'
import { ranks } from '../../src/raft/conditions.js'
import type { createRaft, Raft, StoreHooks } from '../raft/server/createRaft.js'
import { createHandOver, type HandOverOptions } from '../raft/server/handOver.js'
import type { ServerHooks } from '../raft/server/hooks.js'
import { linger } from '../raft/server/lingering.js'
import type { RaftOptions } from '../raft/server/options.js'
import type { HashChecks } from './hashCheck/hashChecks.js'
import { withholdingSnapshots } from './hashCheck/outvoted.js'
import { shrinking } from './shrinking.js'

/** The Raft server of a service, and the checks that compare its state with those of the other servers. */
export interface ReplicatedService<Result, Checks = HashChecks> {
  readonly raft: Raft<Uint8Array, Result>
  /** Replaces the log by a snapshot of the present state. Emits once when that is done. */
  readonly takeSnapshot: () => Observable<unknown>
  readonly checks: Checks
}

/** The parts in which the store and the key/value service differ. */
export interface ServiceParts<Result, Checks> extends HandOverOptions {
  readonly makeRaft: typeof createRaft<Uint8Array, Result>
  readonly snapshot: Parameters<typeof shrinking>[1]
  readonly checksOf: (service: Omit<ReplicatedService<Result>, 'checks'>) => Checks
}

/**
 * Wires a service to Raft. A follower forwards proposals, such as its hash. A server whose state was outvoted sends no
 * snapshot.
 */
export const replicatedService = <Result, Checks extends HashChecks>(
  options: RaftOptions<Uint8Array, Result> & StoreHooks & ServerHooks,
  { makeRaft, snapshot, checksOf, observedRank = () => ranks.wanted, ...forHandOver }: ServiceParts<Result, Checks>,
): ReplicatedService<Result, Checks> => {
  const network = withholdingSnapshots(options.network, () => checks.withholds())
  const handOver = createHandOver({ ...forHandOver, observedRank: (id) => Math.max(checks.rankOf(id), observedRank(id)) })
  // The groups of a host come and go by its plan, which must not wait.
  const hooks: ServerHooks = { handOver, linger: options.group === undefined ? linger : undefined }
  const raft = makeRaft({ ...options, ...hooks, network, forwardProposals: true })
  const takeSnapshot = (): Observable<unknown> => shrinking(raft, snapshot)
  const checks: Checks = checksOf({ raft, takeSnapshot })
  handOver.conditions.follow(checks.condition$)
  return { raft, takeSnapshot, checks }
}
