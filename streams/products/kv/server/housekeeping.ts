import { EMPTY, filter, interval, map, merge, mergeMap, type Observable, scan } from 'rxjs'
import { anonymous, type KvCommand } from '../../../../src/products/kv/command.js'
import { revision } from '../../../../src/products/kv/ids.js'
import { encodeRequest } from '../../../../src/products/kv/requestCodec.js'
import type { KvResult } from '../../../../src/products/kv/result.js'
import type { Proposal, ProposalProgress } from '../../../sinks/proposal.js'
import { expiry } from '../../service/expiry.js'
import type { LeaderWork } from './leaderWork.js'
import { duringLead } from '../../../server/life/whileLeading.js'
import { present } from '../../../base/rx/present.js'

/**
 * How much history to keep: old revisions can be read and watched as long as one of the two numbers keeps them.
 *
 * @example
 * // At least the last hour, and at least the last 10,000 revisions.
 * const compaction: CompactionPolicy = { keepMs: 3_600_000, keepRevisions: 10_000, everyMs: 60_000 }
 * createKvServer({ id: 'n1', network, storage, compaction })
 */
export interface CompactionPolicy {
  /** The number of revisions before the present one. Default 0. */
  readonly keepRevisions?: number
  /** The time, at most 10,000 times `everyMs`. After a change of leader it counts anew. Default 0. */
  readonly keepMs?: number
  /** The interval at which the leader checks. */
  readonly everyMs: number
}

/** The commands with which a leader forgets old revisions. */
export const compaction = ({
  role$,
  store,
  scheduler,
  keepRevisions = 0,
  keepMs = 0,
  everyMs,
}: LeaderWork & CompactionPolicy): Observable<KvCommand> => {
  const looks = Math.ceil(keepMs / everyMs)
  return duringLead(
    role$,
    interval(everyMs, scheduler).pipe(
      scan((noted: ReadonlyArray<number>) => [...noted, store().revision].slice(-looks - 1), []),
      filter((noted) => noted.length > looks),
      map((noted) => Math.min(noted[0]!, store().revision - keepRevisions)),
      filter((oldest) => oldest > store().compactRevision),
      map((oldest): KvCommand => ({ _tag: 'Compact', revision: revision(oldest) })),
    ),
  )
}

export interface HousekeepingOptions extends LeaderWork {
  readonly propose: (command: Uint8Array) => Proposal<KvResult>
  readonly sessionTtlMs: number
  readonly compaction: CompactionPolicy | null
}

/** While a disk is nearly full, the history goes first: a deleted value takes space until it is forgotten. */
const whileAlarmed: CompactionPolicy = { everyMs: 5_000 }

/** Makes the leader end unused sessions and forget old revisions. Emits nothing. */
export const housekeeping = ({ propose, sessionTtlMs, compaction: policy, ...work }: HousekeepingOptions): Observable<never> => {
  /** Propose an `Expire` that reached its limit again: there may be more to end. */
  const execute = (command: KvCommand): Observable<never> =>
    propose(encodeRequest({ caller: anonymous, command })).progress$.pipe(
      filter((event) => reachedLimit(command, event) && present(work.role$) === 'Leader'),
      mergeMap(() => execute(command)),
    )
  return merge(
    expiry({ ...work, ttlMs: sessionTtlMs }),
    policy === null ? EMPTY : compaction({ ...work, ...policy }),
    compaction({ ...work, ...whileAlarmed }).pipe(filter(() => work.store().alarms.length > 0)),
  ).pipe(mergeMap(execute))
}

const reachedLimit = (command: KvCommand, event: ProposalProgress<KvResult>): boolean => {
  if (command._tag !== 'Expire' || event._tag !== 'Applied' || event.result._tag !== 'Expired') return false
  const { sessions, idempotencyKeys } = event.result
  return Math.max(sessions, idempotencyKeys) === command.limit
}
