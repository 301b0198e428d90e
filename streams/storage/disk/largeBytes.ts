import { fstatSync, readSync } from 'node:fs'

/** Bytes that need not fit into the memory. */
export interface LargeBytes {
  readonly size: number
  /** Those from `start` to the one before `end`. Both must be within the size. */
  readonly read: (start: number, end: number) => Buffer
}

const pieceBytes = 1 << 20

export const inMemory = ({ buffer, byteOffset, length }: Uint8Array): LargeBytes => ({
  size: length,
  read: (start, end) => Buffer.from(buffer, byteOffset + start, end - start),
})

/** The bytes that an open file has now. */
export const inFile = (fd: number): LargeBytes => ({
  size: fstatSync(fd).size,
  read: (start, end) => {
    const bytes = Buffer.allocUnsafe(end - start)
    for (let read = 0; read < bytes.length;) {
      const count = readSync(fd, bytes, read, bytes.length - read, start + read)
      if (count === 0) throw new Error('the file became shorter while it was being read')
      read += count
    }
    return bytes
  },
})

export const rangeOf = ({ read }: LargeBytes, from: number, to: number): LargeBytes => ({
  size: to - from,
  read: (start, end) => read(from + start, from + end),
})

export function* inPieces({ size, read }: LargeBytes): Generator<Buffer, void> {
  for (let at = 0; at < size; at += pieceBytes) yield read(at, Math.min(size, at + pieceBytes))
}
