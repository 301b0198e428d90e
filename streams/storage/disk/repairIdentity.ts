import { catchError, concat, defer, EMPTY, ignoreElements, mergeMap, type Observable, of, throwError } from 'rxjs'
import { NodeId } from '../../../src/raft/ids.js'
import { refuse } from '../refuse.js'
import { openWithoutIdentity } from './openDirectory.js'
import { corrupt, hasCode, whileReading, whileWriting } from './errors.js'
import { type FileSystem, nodeFileSystem } from './fileSystem.js'
import { type Handles, handlesOn, readWhole } from './handles.js'
import { type Identity, identityIn } from './identity.js'
import { lastly } from './lastly.js'
import { newIdentityFile, segmentFile, segmentsAmong } from './layout.js'
import { writeIdentity } from './newDirectory.js'
import { decodeSegmentHeader } from './payload.js'
import { readRecord } from './record.js'
import { headerOrigin } from './replay.js'

/**
 * Writes the identity file of a data directory again, with what the log says: each of its segments begins with the
 * server that it belongs to, under a checksum. First it reads and checks everything else as a start does, and nothing
 * is written if that is damaged too. So the server comes back with all its entries and votes.
 *
 * Errors: those of `diskStorage(directory).open()`. Without an identity file that is `NotBootstrapped`, because a crash
 * may have left the directory unfinished.
 */
export const repairIdentity = (directory: string, fileSystem: FileSystem = nodeFileSystem): Observable<Identity> =>
  defer(() => {
    const handles = handlesOn(fileSystem)
    const write = (identity: Identity): Observable<Identity> =>
      concat(forgetUnfinished(handles, directory), writeIdentity(handles, directory, identity), of(identity))
    return concat(mustBeThere(handles, directory), ownerOfLog(handles, directory)).pipe(
      mergeMap((identity) =>
        openWithoutIdentity(directory, identity, fileSystem).pipe(mergeMap((disk) => write(identity).pipe(lastly(() => disk.close())))),
      ),
      lastly(() => handles.release()),
    )
  })

/** The file may be damaged so that it seems to come from a later version. The log is not from a later one. */
const mustBeThere = (handles: Handles, directory: string): Observable<never> =>
  identityIn(handles, directory).pipe(
    ignoreElements(),
    catchError((error: unknown) => (isDamage(error) ? EMPTY : throwError(() => error))),
  )

const isDamage = (error: unknown): boolean =>
  typeof error === 'object' && error !== null && '_tag' in error && (error._tag === 'Corrupt' || error._tag === 'Unsupported')

/**
 * The server that a damaged data directory belongs to: by its log, or by its identity file if the log does not say it.
 * Errors: those of `readIdentity`.
 */
export const ownerOf = (directory: string, fileSystem: FileSystem = nodeFileSystem): Observable<Identity> =>
  defer(() => {
    const handles = handlesOn(fileSystem)
    return ownerOfLog(handles, directory).pipe(
      catchError(() => identityIn(handles, directory)),
      lastly(() => handles.release()),
    )
  })

const ownerOfLog = (handles: Handles, directory: string): Observable<Identity> =>
  handles
    .call<string[]>((fs, done) => fs.readdir(directory, done))
    .pipe(
      whileReading(directory),
      mergeMap((names) => ownerOfSegment(handles, segmentFile(directory, segmentsAmong(names)[0] ?? 1))),
    )

const ownerOfSegment = (handles: Handles, path: string): Observable<Identity> =>
  readWhole(handles, path).pipe(
    whileReading(path),
    mergeMap((bytes) => {
      const record = readRecord(bytes, 0, headerOrigin)
      const header = record?.kind === 'segment' ? decodeSegmentHeader(record.payload) : null
      if (header === null || !NodeId.is(header.clusterId)) return refuse(corrupt(path, 0, 'no header of a log stands there'))
      const { id, clusterId, incarnation } = header
      return of({ id, clusterId, incarnation })
    }),
  )

/** A crash may have left the new file of a former attempt. */
const forgetUnfinished = (handles: Handles, directory: string): Observable<never> =>
  handles
    .call((fs, done) => fs.unlink(newIdentityFile(directory), done))
    .pipe(
      ignoreElements(),
      catchError((error: unknown) => (hasCode(error, 'ENOENT') ? EMPTY : throwError(() => error))),
      whileWriting(directory),
    )
