import { concatMap, defer, EMPTY, ignoreElements, type SchedulerLike, skip, throttleTime } from 'rxjs'
import type { Sink } from '../loop/sink.js'
import { changesOf } from '../base/rx/hotInternals.js'
import type { OpenStorage } from '../storage/storage.js'

export interface LastRunsOptions {
  /** The storage, which is open when the server starts. */
  readonly storage: () => Pick<OpenStorage, 'remember'>
  readonly scheduler: SchedulerLike
  /** While the others write all the time, their last runs are written down so often. Default 10,000. */
  readonly everyMs?: number
}

/**
 * Has the storage remember the last runs of the other servers, so that a restart of this one lets in no copy of them
 * (docs/inside/design.md). The first change is written at once, later ones together.
 *
 *   state     i-a-bc--------d--     each with other runs
 *   written   --a----c------d--     everyMs 5
 */
export const lastRuns =
  ({ storage, scheduler, everyMs = 10_000 }: LastRunsOptions): Sink =>
  (_, state$) =>
    defer(() => {
      const open = storage()
      if (open.remember === undefined) return EMPTY
      return state$.pipe(
        changesOf((server) => server.lastRuns),
        skip(1),
        throttleTime(everyMs, scheduler, { leading: true, trailing: true }),
        concatMap((runs) => open.remember!(runs)),
        ignoreElements(),
      )
    })
