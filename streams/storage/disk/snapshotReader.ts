import { isDeepStrictEqual } from 'node:util'
import {
  catchError,
  concat,
  concatMap,
  defer,
  EMPTY,
  ignoreElements,
  map,
  merge,
  mergeMap,
  type Observable,
  of,
  range,
  tap,
  throwError,
} from 'rxjs'
import type { LogBase } from '../../../src/raft/state/log.js'
import type { StoredSnapshot } from '../../../src/raft/state/snapshots.js'
import { freeBytes } from '../../base/freeBytes.js'
import { refuse } from '../refuse.js'
import { corrupt, hasCode, whileReading } from './errors.js'
import { unsupported } from './formats.js'
import { type Handles, sizeOf } from './handles.js'
import type { Identity } from './identity.js'
import { snapshotFile } from './layout.js'
import { recordHeaderBytes } from './record.js'
import {
  blockBytes,
  blockOffset,
  blockOrigin,
  blocksAtOnce,
  blocksOf,
  fileBytes,
  readBlock,
  readHeader,
  snapshotMadeLater,
} from './snapshotFormat.js'

/** The open file of a complete snapshot. */
export interface SnapshotFile extends StoredSnapshot {
  readonly path: string
  readonly fd: number
  readonly origin: number
  readonly headerBytes: number
}

/** Gets the bytes of a block, which are valid during the call, and their offset in the snapshot. */
type OnBlock = (bytes: Buffer, offset: number) => void

/** `length` bytes of `file` from `offset` on. Only the blocks that hold them are read and checked, some at a time. */
export const readRange = (handles: Handles, file: SnapshotFile, offset: number, length: number): Observable<Uint8Array> => {
  const target = new Uint8Array(Math.max(0, Math.min(length, file.size - offset)))
  if (target.length === 0) return of(target)
  const end = offset + target.length
  const copy: OnBlock = (bytes, at) => void bytes.copy(target, Math.max(0, at - offset), Math.max(0, offset - at))
  return concat(readBlocks(handles, file, Math.floor(offset / blockBytes) + 1, blocksOf(end), copy), of(target))
}

/**
 * Opens the snapshot that `pointer` names and the log continues, and checks all of it. A missing part makes it
 * `Corrupt`; a file of a later build is `Unsupported`.
 */
export const openSnapshot = (
  handles: Handles,
  directory: string,
  identity: Identity,
  { ref, size }: StoredSnapshot,
  base: LogBase,
): Observable<SnapshotFile> => {
  const path = snapshotFile(directory, ref)
  const damaged = (what: string): Observable<never> => refuse(corrupt(path, 0, `${what}, and the log begins after it`))
  return handles.open(path, 'r').pipe(
    mergeMap((fd) =>
      sizeOf(handles, fd).pipe(
        mergeMap((bytes) => readHead(handles, fd, bytes).pipe(map((head) => ({ bytes, head })))),
        mergeMap(({ bytes, head }) => {
          const later = snapshotMadeLater(head)
          if (later !== null) return refuse(unsupported(path, later))
          const found = readHeader(head)
          if (found === null) return damaged('it does not open with the header of a snapshot')
          const { header, end: headerBytes } = found
          const { group, id, clusterId, incarnation } = header
          if (id !== identity.id || clusterId !== identity.clusterId || incarnation !== identity.incarnation)
            return damaged(`it belongs to server ${id} of cluster ${clusterId}, incarnation ${incarnation}`)
          if (group !== (identity.group ?? 0)) return damaged(`it belongs to group ${group}`)
          if (header.ref !== ref) return damaged(`it is snapshot ${header.ref} under another name`)
          if (!isDeepStrictEqual(header.base, { index: base.index, term: base.term, configuration: base.configuration }))
            return damaged(`it is of entry ${header.base.index} of term ${header.base.term}, not of ${base.index} of term ${base.term}`)
          if (bytes !== fileBytes(headerBytes, size)) return damaged(`it has not the length of a snapshot of ${size} bytes`)
          const file: SnapshotFile = { ref, size, path, fd, origin: blockOrigin(identity, ref), headerBytes }
          return concat(readBlocks(handles, file, 1, blocksOf(size)), of(file))
        }),
      ),
    ),
    catchError((error: unknown) => (hasCode(error, 'ENOENT') ? damaged('the file is missing') : throwError(() => error))),
    whileReading(path),
  )
}

/**
 * The start of the file, long enough for the header. The header's length may be damaged, so this reads a fixed maximum.
 */
const readHead = (handles: Handles, fd: number, bytes: number): Observable<Buffer> => {
  const read = (length: number): Observable<Buffer> => {
    const target = Buffer.alloc(Math.min(length, bytes))
    return concat(handles.read(fd, target).pipe(ignoreElements()), of(target))
  }
  return read(recordHeaderBytes).pipe(
    mergeMap((start) =>
      start.length < recordHeaderBytes ? of(start) : read(recordHeaderBytes + Math.min(start.readUInt32LE(4), maxHeaderBytes)),
    ),
  )
}

/** More than any configuration needs. */
const maxHeaderBytes = 1 << 24

/**
 * Reads and checks the blocks from `first` to `last` in runs, so that other work gets a turn. The disk reads the next
 * run while this one is checked. The runs take two buffers in turn, since new memory costs more than a read.
 */
const readBlocks = (handles: Handles, file: SnapshotFile, first: number, last: number, onBlock?: OnBlock): Observable<never> =>
  defer(() => {
    const { path, fd, origin, headerBytes, size } = file
    const startOf = (number: number): number => Math.min(blockOffset(headerBytes, number), fileBytes(headerBytes, size))
    const firstOf = (run: number): number => Math.min(first + run * blocksAtOnce, last + 1)
    const runs = Math.ceil((last + 1 - first) / blocksAtOnce)
    const buffers: Buffer[] = []
    const bytesOf = (run: number): Buffer => {
      const length = startOf(firstOf(run + 1)) - startOf(firstOf(run))
      // Only the last run is shorter, so a used buffer is always long enough.
      return (buffers[run % 2] ??= Buffer.allocUnsafeSlow(length)).subarray(0, length)
    }
    const read = (run: number): Observable<never> =>
      run < runs ? handles.read(fd, bytesOf(run), startOf(firstOf(run))).pipe(ignoreElements()) : EMPTY
    const check = (run: number): Observable<never> =>
      defer(() => {
        const bytes = bytesOf(run)
        const runAt = startOf(firstOf(run))
        for (let number = firstOf(run); number < firstOf(run + 1); number++) {
          const [fileAt, offset] = [startOf(number), (number - 1) * blockBytes]
          const position = { origin, number, last: number === blocksOf(size), fileAt }
          const block = readBlock(bytes, fileAt - runAt, Math.min(blockBytes, size - offset), position)
          if (block === null) return refuse(corrupt(path, fileAt, `block ${number} of the snapshot is not what was written`))
          onBlock?.(block, offset)
        }
        return EMPTY
      })
    return concat(read(0), range(0, runs).pipe(concatMap((run) => merge(read(run + 1), check(run))))).pipe(
      tap({ complete: () => buffers.forEach(freeBytes) }),
      whileReading(path),
    )
  })
