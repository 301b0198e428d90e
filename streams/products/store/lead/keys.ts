import { combineLatest, exhaustMap, ignoreElements, map, type Observable, type SchedulerLike } from 'rxjs'
import type { KeyOptions } from '../../../../src/idempotency/limits.js'
import { hasKeys } from '../../../../src/idempotency/table.js'
import type { LeaderContext } from '../../../../src/products/store/lead/reduce.js'
import { encodeEntry } from '../../../../src/products/store/log/entry.js'
import { keyLimitsFor } from '../../../../src/products/store/log/keys.js'
import { changesOf } from '../../../base/rx/hotInternals.js'
import { wallNowOf } from '../../../base/time/clock.js'
import { keyTicks, LeaderKeys } from '../../../server/machine/leaderKeys.js'
import type { UpkeepOptions } from './upkeep.js'

export interface KeysOptions extends Pick<UpkeepOptions, 'store$' | 'isCurrent$' | 'onTrouble'> {
  readonly raft: Pick<UpkeepOptions['raft'], 'propose'>
  readonly idempotencyKeys: KeyOptions
  readonly scheduler: SchedulerLike
}

/** What the leader of one term does about idempotency keys. */
export interface KeysInTerm extends Required<Pick<LeaderContext, 'admit'>> {
  /** Logs the time of the keys. The next leader counts on from the last of these entries. Emits nothing. */
  readonly time$: Observable<never>
}

/** Call the returned function when this server begins to lead. */
export const keysOfLeader = (options: KeysOptions): ((term: number) => KeysInTerm) => {
  const { raft, store$, isCurrent$, idempotencyKeys, onTrouble, scheduler } = options
  const wallNow = wallNowOf(scheduler)
  const warned = new Set<string>()
  const warnOnce = (warning: string): void => {
    if (!warned.has(warning)) onTrouble(warning)
    warned.add(warning)
  }
  const hasKeys$ = combineLatest([isCurrent$, store$]).pipe(changesOf(([isCurrent]) => isCurrent && hasKeys(store$.value.keys)))
  return (term) => {
    const keys = new LeaderKeys(scheduler, warnOnce)
    return {
      admit: (speculative, request) => keys.admit(speculative.keys, request, keyLimitsFor(idempotencyKeys, speculative.maxStateBytes)),
      time$: keyTicks(hasKeys$, keyLimitsFor(idempotencyKeys, null), scheduler).pipe(
        map(() => encodeEntry({ _tag: 'Keys', term, at: keys.logTime(store$.value.keys), wallMs: Math.floor(wallNow()) })),
        exhaustMap((entry) => raft.propose(entry).progress$),
        ignoreElements(),
      ),
    }
  }
}
