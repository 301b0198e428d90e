import { concatMap, range } from 'rxjs'
import type { SnapshotStorage } from '../storage.js'

export const maxPieceBytes = 1 << 20

/**
 * A server stores its own snapshot as one piece. Databases limit their values, and the log would wait behind a long
 * one. So each part of such a piece gets a row and a batch of its own.
 */
export const withShortPieces = (snapshots: SnapshotStorage): SnapshotStorage => ({
  ...snapshots,
  store: (piece) => {
    const count = Math.max(1, Math.ceil(piece.data.length / maxPieceBytes))
    return range(count).pipe(
      concatMap((i) => {
        const data = piece.data.subarray(i * maxPieceBytes, (i + 1) * maxPieceBytes)
        return snapshots.store({ ...piece, offset: piece.offset + i * maxPieceBytes, data, last: piece.last && i === count - 1 })
      }),
    )
  },
})
