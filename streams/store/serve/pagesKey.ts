import { randomBytes } from 'node:crypto'
import { concatMap, filter, map, type Observable, take } from 'rxjs'
import type { Server } from '../../../src/raft/state/server.js'
import { isInFormerHistory } from '../../raft/storage/recoveredTerm.js'
import type { StoreInternals } from '../internals.js'

/** The key that signs the sessions of pages. The log has it, so it is the same on all servers. */
export interface PagesKey {
  /** Gives the log a key, if this is the first server that serves pages. */
  readonly give$: Observable<unknown>
  /** Emits once. A recovery replaces the key, so a server that still replays the log before it has none. */
  readonly key$: Observable<string>
}

export const pagesKey = ({ replica$, execute }: StoreInternals, server$: Observable<Server>): PagesKey => {
  const keyOrNull$ = replica$.pipe(
    filter(({ version }) => version > 0),
    map((replica) => replica.pagesKey),
  )
  return {
    give$: keyOrNull$.pipe(
      take(1),
      filter((key) => key === null),
      concatMap(() => execute({ _tag: 'PagesKey', key: randomBytes(32).toString('base64url') })),
    ),
    key$: server$.pipe(
      filter((server) => !isInFormerHistory(server)),
      take(1),
      concatMap(() => keyOrNull$),
      filter((key) => key !== null),
      take(1),
    ),
  }
}
