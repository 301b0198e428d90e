import { createHash } from 'node:crypto'
import { inPieces, type LargeBytes, rangeOf } from '../../../storage/disk/largeBytes.js'

/*
 * A backup as `etcdctl snapshot save` keeps it. That command wants the SHA-256 of the file at its end, and a length
 * that is a multiple of 512 without it:
 *
 *   the backup  |  zeros  |  the length of the backup, 8 bytes  |  SHA-256 of all this
 */

const blockBytes = 512
const lengthBytes = 8
const hashBytes = 32

/** The bytes of a file with the backup in `pieces`. */
export function* snapshotFile(pieces: Iterable<Uint8Array>): Generator<Uint8Array, void> {
  const hash = createHash('sha256')
  let length = 0
  for (const piece of pieces) {
    hash.update(piece)
    length += piece.length
    yield piece
  }
  const blocks = Math.ceil((length + lengthBytes) / blockBytes)
  const end = Buffer.alloc(blocks * blockBytes - length)
  end.writeBigUInt64BE(BigInt(length), end.length - lengthBytes)
  yield end
  yield hash.update(end).digest()
}

/** The backup in such a file. Any other file is taken for a backup itself. */
export const backupIn = (file: LargeBytes): LargeBytes => {
  const end = file.size - hashBytes
  if (end <= 0 || end % blockBytes > 0) return file
  const hash = createHash('sha256')
  for (const piece of inPieces(rangeOf(file, 0, end))) hash.update(piece)
  if (!hash.digest().equals(file.read(end, file.size))) return file
  return rangeOf(file, 0, Math.min(end, Number(file.read(end - lengthBytes, end).readBigUInt64BE())))
}
