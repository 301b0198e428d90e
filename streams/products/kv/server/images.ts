import type { Observable, ObservableInput } from 'rxjs'
import type { KvStore } from '../../../../src/products/kv/store.js'

/** What a state does with images (src/products/kv/image.ts). */
export interface Images {
  /** The layout of the images that it makes and takes. */
  readonly layout: () => string
  /** For a state in memory: the time that a restart would replay, as a part of its bound. */
  readonly replay?: { readonly part: number }
  /** For a state on disk, whose own snapshots have no bytes. */
  readonly onDisk?: {
    /** Emits the pieces of an image. They can be read until the subscription ends. */
    readonly pieces$: Observable<Iterator<Uint8Array>>
    /** The same for the portable form. */
    readonly portable$: Observable<Iterator<Uint8Array>>
    /** Completes if a leader's snapshot of `index` is whole, in either form. Fails if not. */
    readonly check: (pieces: AsyncIterable<Uint8Array>, index: number) => ObservableInput<unknown>
    /** Removes what `check` has kept. */
    readonly discard: () => void
  }
}

/** The pieces of a leader's snapshot end with this when it is needed no more. */
export const discarded = new Error('the snapshot was discarded')

/** A smaller store is built key by key in some milliseconds. */
export const imagesFromBytes = 1 << 20

export const bytesOf = ({ liveBytes, history }: KvStore): number => liveBytes + history.bytes

/**
 * True if an image in memory cannot cause a disk alarm. It has the history twice, a quota counts two snapshots, and
 * the log needs space too.
 */
export const hasSpaceForImage = (store: KvStore, quotaBytes: number | null): boolean =>
  quotaBytes === null || (store.alarms.length === 0 && 4 * (bytesOf(store) + store.history.bytes) <= quotaBytes)
