import { defer, EMPTY, endWith, filter, ignoreElements, merge, mergeMap, type Observable, of, switchMap, take, timer } from 'rxjs'
import { anonymous, type KvCommand } from '../../../../src/products/kv/command.js'
import { historyId } from '../../../../src/products/kv/ids.js'
import type { Key } from '../../../../src/products/service/key.js'
import type { KvLimits } from '../../../../src/products/kv/limits.js'
import { encodeRequest } from '../../../../src/products/kv/requestCodec.js'
import type { KvResult } from '../../../../src/products/kv/result.js'
import type { KvStore } from '../../../../src/products/kv/store.js'
import { versionOf } from '../../../../src/products/kv/versions.js'
import { repeatWhile } from '../../../base/rx/repeating.js'
import type { Proposal } from '../../../sinks/proposal.js'
import { randomId } from '../../service/randomId.js'
import type { ReadEnding } from '../../../sinks/reading.js'
import type { LeaderWork } from './leaderWork.js'
import { duringLead } from '../../../server/life/whileLeading.js'

export interface BeginningOptions extends LeaderWork {
  readonly readIndex: () => Observable<ReadEnding<unknown>>
  readonly propose: (command: Uint8Array) => Proposal<KvResult>
  readonly random: () => number
  /** The version of commands that every server knows. */
  readonly version$: Observable<number>
  /** The limits that the log gets if it has none. Null: it gets none. */
  readonly firstLimits: Partial<KvLimits> | null
  /** Emits when the history of a shard may begin: the beginning of all its keys. Left out: it begins at once. */
  readonly prefix$?: Observable<Key | undefined>
}

/** Between two tries, where a bound was reached. */
const retryMs = 100
/** The limits need a word of every server. The history waits only this long for them, because a server may be down. */
const limitsWaitMs = 2_000

/**
 * Has the first leader begin the limits of the store, and then its history. A store takes no write before it has a
 * history, so its first write has those limits. A later leader finds both there: it reads first, and the store then has
 * all that was committed before. Emits nothing.
 *
 *   role       --L-----------
 *   readIndex  --?--1--------     1: everything is applied, and the store has no history
 *   propose    -----B--|-----     B: BeginHistory
 */
export const beginning = ({
  role$,
  version$,
  firstLimits: limits,
  prefix$ = of(undefined),
  random,
  ...work
}: BeginningOptions): Observable<never> => {
  const history$ = prefix$.pipe(
    take(1),
    switchMap((prefix) =>
      beginOnce(
        work,
        ({ historyId }) => historyId === null,
        () => ({ _tag: 'BeginHistory', id: historyId(randomId(random)), anew: false, ...(prefix !== undefined && { prefix }) }),
      ),
    ),
  )
  if (limits === null) return duringLead(role$, history$)
  const beginLimits: KvCommand = { _tag: 'BeginLimits', limits }
  const limits$ = version$.pipe(
    filter((version) => version >= versionOf(beginLimits)),
    take(1),
    switchMap(() =>
      beginOnce(
        work,
        ({ areLimitsSet }) => !areLimitsSet,
        () => beginLimits,
      ),
    ),
  )
  const waited$ = merge(limits$.pipe(endWith(null)), timer(limitsWaitMs, work.scheduler))
  return duringLead(role$, waited$.pipe(mergeMap((_, i) => (i === 0 ? history$ : EMPTY))))
}

/** Proposes a command until the store has what it brings. */
const beginOnce = (
  { store, scheduler, readIndex, propose }: Pick<BeginningOptions, 'store' | 'scheduler' | 'readIndex' | 'propose'>,
  lacks: (store: KvStore) => boolean,
  command: () => KvCommand,
): Observable<never> =>
  defer(readIndex).pipe(
    filter(({ _tag }) => _tag === 'Read' && lacks(store())),
    mergeMap(() => propose(encodeRequest({ caller: anonymous, command: command() })).progress$),
    ignoreElements(),
    repeatWhile(() => lacks(store()), retryMs, scheduler),
  )
