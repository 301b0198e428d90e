import { combineLatest, distinctUntilChanged, EMPTY, filter, map, type Observable, switchMap } from 'rxjs'
import { rootGroup } from '../../src/products/kv/part.js'
import type { KvServer } from '../../streams/products/kv/server/kvServer.js'
import { defaultTuning } from '../../streams/server/options/options.js'
import type { ShardedServer } from '../../streams/products/kv/shards/shardedServer.js'
import { fitInMap } from '../../streams/products/kv/shards/users.js'
import { tooLittleMemory } from './firstLimits.js'
import type { Memory } from './memory.js'
import type { ServerTuning } from './tuning.js'

/** Emits a sentence whenever the logs of these servers come to allow more than this memory holds. */
export const memoryWarnings = (
  servers$: Observable<ReadonlyArray<Pick<KvServer, 'store$'>>>,
  memory: Memory,
  { state }: Pick<ServerTuning, 'state'>,
): Observable<string> => {
  const limitsOf = ({ store$ }: Pick<KvServer, 'store$'>) =>
    store$.pipe(
      map(({ areLimitsSet, limits }) => (areLimitsSet ? limits : null)),
      distinctUntilChanged(),
    )
  return (state === undefined ? servers$ : EMPTY).pipe(
    switchMap((servers) => combineLatest(servers.map(limitsOf))),
    map((limits) =>
      tooLittleMemory(
        memory,
        limits.filter((one) => one !== null),
      ),
    ),
    distinctUntilChanged(),
    filter((sentence) => sentence !== null),
  )
}

/** Emits a sentence whenever the users of group 0 come to be larger than the map takes. */
export const usersWarnings = ({ servers$ }: Pick<ShardedServer, 'servers$'>): Observable<string> =>
  servers$.pipe(
    switchMap((servers) => servers.get(rootGroup)?.store$ ?? EMPTY),
    map(({ auth }) => fitInMap(auth, defaultTuning.maxCommandBytes)),
    distinctUntilChanged(),
    filter((fit) => !fit),
    map(
      () => 'The users and roles are too large for shards, so the largest of them allow nothing there: delete some users or permissions.',
    ),
  )
