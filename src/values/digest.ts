import { crc32 } from '../crc32.js'
import { encodeUtf8 } from '../platform.js'
import type { TimeSliced } from '../timeSlices.js'
import { type State, tablesIn, withPartAt } from './state.js'
import { internals } from './tableInternals.js'
import { jsonPieces, toJson } from './json.js'

/* The hash by which replicas compare their states. A digest is taken at one index, and hashed later in time slices. */

/** The state with each table replaced by its size and hash, so that a pending check keeps no old rows in memory. */
export const digestOf = (state: State): State =>
  tablesIn(state).reduce((digest, { path, table }) => withPartAt(digest, path, [table.size, table[internals].contents.hash]), state)

const charactersPerSlice = 1 << 14
/** The levels of the state that are written piece by piece. */
const splitDepth = 4

/** A `Buffer` counts as its bytes: the snapshot of an older release does not say that it was one. */
export function* hashOfDigest(digest: State): TimeSliced<number> {
  let sum = 0
  let text = ''
  for (const piece of jsonPieces(digest, splitDepth, toJson)) {
    if ((text += piece).length < charactersPerSlice) continue
    sum = crc32(encodeUtf8(text), sum)
    text = ''
    yield
  }
  return crc32(encodeUtf8(text), sum)
}
