import type { Observable, SchedulerLike } from 'rxjs'
import { type Condition, reasonAmong } from '../../src/raft/conditions.js'
import type { Rejected } from '../network/network.js'
import type { ReplicaHealth } from './health.js'

/** The others repeat their refusal sooner. */
const toldForMs = 25_000

/**
 * A replica that the others refuse as a copy would only say that it lacks a leader, or is catching up. The returned
 * function gives it their reason instead. A replica that serves stays ready, because its accuser may be the one that is
 * left out.
 */
export const explainingOwnCopy = (
  id: string,
  rejected$: Observable<Rejected>,
  scheduler: SchedulerLike,
): ((health: ReplicaHealth) => ReplicaHealth) => {
  let told = { at: -Infinity, message: '' }
  rejected$.subscribe(({ kind, reason }) => {
    if (kind === 'handshake' && reason.includes(`: ${id} runs from a copy`)) told = { at: scheduler.now(), message: reason }
  })
  return (health) => {
    if (health.isReady || !health.isLive || scheduler.now() - told.at > toldForMs) return health
    const conditions = (health.conditions as ReadonlyArray<Condition>).map((one) =>
      one._tag === 'Leaderless' || one._tag === 'Lagging' ? { ...one, message: told.message } : one,
    )
    return { ...health, conditions, reason: reasonAmong(conditions) }
  }
}
