import { BrandedError } from '../../../src/brandedError.js'
import type { Revision } from '../../../src/products/kv/ids.js'
import { type Compacted, type KvRefusal, refusalMessage } from '../../../src/products/kv/result.js'

/** Why a watch ended. */
export type WatchEnd =
  /**
   * The store forgot revisions that the watch had not read yet, or one of them is too large for the memory. Read the
   * current state, and watch from there.
   */
  | Compacted
  /** The cluster was made anew or restored: the revisions that were seen mean nothing there. Read the current state. */
  | { readonly _tag: 'OtherHistory' }
  /** More than `maxBehind` revisions passed while the reader was paused. Resume from `nextRevision`. */
  | { readonly _tag: 'TooSlow'; readonly maxBehind: number; readonly nextRevision: Revision }
  /** A revision belongs to one shard, and the range has keys of several. Watch each shard by itself, or from now on. */
  | Extract<KvRefusal, { readonly _tag: 'CrossShard' }>
  /** The user of this client may not read. */
  | { readonly _tag: 'Denied'; readonly message: string }
  /** The connection to the server ended, or the server stopped. Resume at another server. */
  | { readonly _tag: 'Disconnected'; readonly message: string }

/**
 * The error of a stream of changes; `reason` says what to do.
 *
 * @example
 * const onError = (error: unknown) => error instanceof WatchError && alarm(`${error.reason._tag}: ${error.message}`)
 * kvServer.watch({ range: kv.everything, fromRevision: kv.revision(2) }).subscribe({ error: onError })
 */
export class WatchError extends BrandedError {
  /** @internal */
  static override readonly brand = 'rxraft.WatchError'
  override readonly name = 'WatchError'
  constructor(readonly reason: WatchEnd) {
    super(sentence(reason))
  }
}

const sentence = (reason: WatchEnd): string => {
  switch (reason._tag) {
    case 'Compacted':
    case 'OtherHistory':
    case 'CrossShard':
      return refusalMessage(reason)
    case 'TooSlow':
      return `The reader of this watch fell ${reason.maxBehind} revisions behind: resume from revision ${reason.nextRevision}, and read faster.`
    case 'Denied':
    case 'Disconnected':
      return reason.message
  }
}
