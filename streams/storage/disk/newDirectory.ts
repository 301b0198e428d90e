import { dirname } from 'node:path'
import { concat, concatMap, EMPTY, from, ignoreElements, map, mergeMap, type Observable } from 'rxjs'
import type { Configuration } from '../../../src/raft/state/configuration.js'
import { logIndex, term } from '../../../src/raft/ids.js'
import { refuse } from '../refuse.js'
import { storageError, whileReading, whileWriting } from './errors.js'
import { directoryMode, type Handles } from './handles.js'
import { encodeIdentity, encodeIdentityCopy, type Identity } from './identity.js'
import { identityCopy, identityFile, isBesideData, newIdentityFile, segmentFile, voteFile } from './layout.js'
import { replaceFile } from './replaceFile.js'
import { encodeSegment } from './segment.js'
import { encodeSlot, slotOffset, voteFileBytes } from './vote.js'

/* A data directory is made in three steps. The last one writes the identity file, and no server starts without it. */

/** Makes a directory and its parents, durably, unless it is there. */
export const makeParents = (handles: Handles, directory: string): Observable<never> =>
  handles
    .call<string | undefined>((fs, done) => fs.mkdir(directory, { recursive: true, mode: directoryMode }, done))
    .pipe(
      mergeMap((first) =>
        first === undefined ? EMPTY : from(parentsOf(directory, first)).pipe(concatMap((parent) => handles.fsyncDirectory(parent))),
      ),
      whileReading(directory),
    )

/** Step 1 makes the directory itself, which must be empty. */
export const makeEmpty = (handles: Handles, directory: string): Observable<never> => {
  const empty = handles
    .call<string[]>((fs, done) => fs.readdir(directory, done))
    .pipe(
      whileReading(directory),
      map((names) => names.filter((name) => !isBesideData(name))),
      mergeMap((names) =>
        names.length === 0
          ? EMPTY
          : refuse(
              storageError(
                'WrongIdentity',
                `${directory} is not empty (${names.slice(0, 3).join(', ')}${names.length > 3 ? ', …' : ''}). A server needs a new directory: ` +
                  'name an empty one, or stop what runs on this one, and then move it aside. If it holds the server that you want, start that instead.',
              ),
            ),
      ),
    )
  return concat(makeParents(handles, directory), empty)
}

/** The directories that got a new name when `first` and all directories below it down to `directory` were made. */
const parentsOf = (directory: string, first: string): ReadonlyArray<string> => {
  const parent = dirname(directory)
  return parent === directory || directory.length <= first.length ? [parent] : [parent, ...parentsOf(parent, first)]
}

/** Step 2 writes the state of a server that has never run: an empty log, no term and no vote. */
export const begin = (handles: Handles, directory: string, identity: Identity, configuration: Configuration): Observable<never> => {
  const hardState = { currentTerm: term(0), votedFor: null }
  const header = {
    ...hardState,
    base: { index: logIndex(0), term: term(0), configuration },
    snapshot: null,
    lastIndex: logIndex(0),
    commitIndex: logIndex(0),
  }
  const slots = Buffer.alloc(voteFileBytes)
  encodeSlot(identity, { number: 1, hardState, durable: 1 }).copy(slots, slotOffset(1))
  return concat(
    writeFile(handles, segmentFile(directory, 1), encodeSegment(identity, 1, 1, header)),
    writeFile(handles, voteFile(directory), slots),
  ).pipe(whileWriting(directory))
}

/** Step 3 writes the identity file, and its second copy. */
export const writeIdentity = (handles: Handles, directory: string, identity: Identity): Observable<never> => {
  const temporary = newIdentityFile(directory)
  return concat(
    writeFile(handles, temporary, encodeIdentity(identity)),
    // The names of the other files must be durable before this file.
    handles.fsyncDirectory(directory),
    handles.call((fs, done) => fs.rename(temporary, identityFile(directory), done)).pipe(ignoreElements()),
    handles.fsyncDirectory(directory),
    // From here on the directory is complete. The second copy says the same.
    replaceFile(handles, identityCopy(directory), encodeIdentityCopy(identity)),
  ).pipe(whileWriting(directory))
}

const writeFile = (handles: Handles, path: string, bytes: Uint8Array): Observable<never> =>
  handles.open(path, 'wx').pipe(mergeMap((fd) => concat(handles.write(fd, bytes, 0), handles.fsync(fd), handles.close(fd))))
