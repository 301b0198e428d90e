import { defer, EMPTY, ignoreElements, merge, mergeMap, type Observable, type SchedulerLike, switchMap } from 'rxjs'
import { newestLogFormat as logFormat, type StoreEntry } from '../../src/store/entry.js'
import { repeatWhile } from '../base/rx/repeating.js'
import { textOf } from './text.js'
import { expiry } from '../kv/server/expiry.js'
import { whileLeading } from '../kv/server/leaderWork.js'
import type { Raft } from '../raft/server/raftServer.js'
import { utf8 } from '../raft/wire/codec.js'
import type { Replica, Rules, StoreResult } from './replica.js'

export interface UpkeepOptions extends Pick<Rules, 'reducing' | 'version'> {
  readonly raft: Pick<Raft<Uint8Array, StoreResult>, 'role$' | 'propose' | 'stateMachineVersion$'>
  readonly replica: () => Replica
  readonly scheduler: SchedulerLike
  readonly sessionTtlMs: number
}

/** Between two tries. */
const retryMs = 100

/** The leader's background work: it begins the state, raises its version and ends unused sessions. Emits nothing. */
export const upkeep = ({ raft, replica, reducing, version, scheduler, sessionTtlMs }: UpkeepOptions): Observable<never> => {
  const { role$, stateMachineVersion$ } = raft
  /** The entry with which the state reaches the version that every member knows; null if it is there. */
  const missing = (known: number): StoreEntry | null => {
    const { initial } = reducing
    const inForce = replica().version
    if (inForce === 0) return { _tag: 'Begin', version, initial, logFormat }
    const next = Math.min(known, version)
    return next > inForce ? { _tag: 'Raise', version: next, initial, logFormat } : null
  }
  const propose = (entry: StoreEntry | null): Observable<unknown> => (entry === null ? EMPTY : raft.propose(utf8.encode(textOf(entry))))
  const versions$ = stateMachineVersion$.pipe(
    switchMap((known) => defer(() => propose(missing(known))).pipe(repeatWhile(() => missing(known) !== null, retryMs, scheduler))),
  )
  return merge(
    whileLeading(role$, versions$),
    expiry({ role$, store: replica, scheduler, ttlMs: sessionTtlMs }).pipe(mergeMap(propose)),
  ).pipe(ignoreElements())
}
