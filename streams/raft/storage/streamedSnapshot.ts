import { encodeUtf8 } from '../../../src/platform.js'

import type { Observable } from 'rxjs'

/** The bytes of a large state, which are made while they are stored. So the state is never in the memory twice. */
export interface StreamedSnapshot {
  /** Emits the next piece, and whether it is the last. */
  readonly next$: Observable<{ readonly data: Uint8Array; readonly last: boolean }>
  /** Emits all bytes at once. */
  readonly whole$: Observable<Uint8Array>
}

const streams = new WeakMap<Uint8Array, StreamedSnapshot>()

const placeholderText = 'rxraft: the bytes of this snapshot are made while they are being stored'

/** Bytes that stand for this snapshot. The core passes them on without a look. */
export const placeholderOf = (snapshot: StreamedSnapshot): Uint8Array => {
  const placeholder = encodeUtf8(placeholderText)
  streams.set(placeholder, snapshot)
  return placeholder
}

export const streamBehind = (data: Uint8Array): StreamedSnapshot | undefined => streams.get(data)

/** The same, for the storage. A recorder may keep the placeholder, and that must not keep the state. */
export const takeStream = (data: Uint8Array): StreamedSnapshot | undefined => {
  const snapshot = streams.get(data)
  streams.delete(data)
  return snapshot
}
