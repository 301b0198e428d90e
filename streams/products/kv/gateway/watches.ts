import { either } from 'fp-ts'
import { defer, finalize, type Observable } from 'rxjs'
import type { Revision } from '../../../../src/products/kv/ids.js'
import type { KeyRange } from '../../../../src/products/service/key.js'
import type { Compacted } from '../../../../src/products/kv/result.js'
import type { KvServer } from '../server/kvServer.js'
import type { Changes, WatchOptions } from '../server/watch.js'
import type { Overloaded } from './outcome.js'

export interface WatchesOptions {
  readonly server: Pick<KvServer, 'store'> & { watch(options: WatchOptions): Observable<Changes> }
  /** The most watches at a time; the next one is `Overloaded`. */
  readonly maxWatches: number
  /** The most revisions that may pass while a watch is paused; the next one ends it with `TooSlow`. */
  readonly maxWatchBehind: number
  /** The time between two keep-alives. */
  readonly watchHeartbeatMs: number
}

export interface WatchRequest {
  readonly range: KeyRange
  /** The first revision to send; null: the one after the present one. */
  readonly fromRevision: Revision | null
  /** When this emits, the watch reports its position. Default: never. */
  readonly asked$?: Observable<unknown>
  /** As in `WatchOptions`. */
  readonly joinBytes?: number
}

/** Why a watch did not begin. */
export type WatchRefusal = Overloaded | Compacted

/**
 * A watch that can begin. While the last value of `paused$` is true, the watch reads no further in the history. So the
 * client's connection is the only buffer. Fails with a `WatchError`.
 */
export type BeginWatch = (paused$: Observable<boolean>) => Observable<Changes>

/** Watches of the store of this server. Any server can be watched, so a watch is not brought to the leader. */
export class Watches {
  private watching = 0

  constructor(private readonly options: WatchesOptions) {}

  /** The watches that are open. */
  get size(): number {
    return this.watching
  }

  watch({ range, fromRevision, asked$, joinBytes }: WatchRequest): either.Either<WatchRefusal, BeginWatch> {
    const { server, maxWatches, maxWatchBehind: maxBehind, watchHeartbeatMs: progressMs } = this.options
    if (this.watching >= maxWatches) return either.left({ _tag: 'Overloaded', limit: 'maxWatches' })
    const { compactRevision } = server.store()
    if (fromRevision !== null && fromRevision < compactRevision) return either.left({ _tag: 'Compacted', compactRevision })
    return either.right((paused$) =>
      defer(() => {
        this.watching++
        return server.watch({
          range,
          paused$,
          maxBehind,
          progressMs,
          ...(fromRevision !== null && { fromRevision }),
          ...(asked$ && { asked$ }),
          ...(joinBytes !== undefined && { joinBytes }),
        })
      }).pipe(finalize(() => this.watching--)),
    )
  }
}
