import { randomBytes } from 'node:crypto'
import { concatMap, filter, map, type Observable, take } from 'rxjs'
import type { StoreInternals } from '../internals.js'

/** The key that signs the sessions of pages. The log has it, so it is the same on all servers. */
export interface PagesKey {
  /** Gives the log a key, if this is the first server that serves pages. */
  readonly give$: Observable<unknown>
  /** Emits once, when the replica has a key. A recovery replaces it, so it is final only after `catchUp`. */
  readonly key$: Observable<string>
}

export const pagesKey = ({ replica$, execute }: StoreInternals): PagesKey => {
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
    key$: keyOrNull$.pipe(
      filter((key) => key !== null),
      take(1),
    ),
  }
}
